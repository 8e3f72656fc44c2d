using Google.Protobuf.WellKnownTypes;
using Microsoft.AspNetCore.Http;
using Sched.Sdk;
using Sched.V1;

namespace Sched.Dashboard;

/// <summary>Handles the API token forms.</summary>
internal static class AccessCommands
{
    /// <summary>Creates a token. This is the only time its secret is available.</summary>
    public static Task<IssuedToken> CreateAsync(PageContext view, IFormCollection form)
    {
        var (space, queues) = (form["in"].ToString(), form["queues"].ToString().Split(
            ',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries));
        RoleBinding[] grants =
        [
            .. form["may"].Select(static word => System.Enum.TryParse<Role>(word, out var role) ? role : default)
                .Select(role => new RoleBinding
                {
                    Role = role,
                    Namespace = role.IsOfCluster() ? "" : space,
                    Queues = { role.HasQueues() ? queues : [] },
                }),
        ];
        var ends = form["ends"].ToString();
        return grants.Length == 0 ? throw Wrong("Choose at least one role.")
            : queues.Length > 0 && !grants.Any(static grant => grant.Role.HasQueues())
                ? throw Wrong("Queues apply only to the roles 'work' and 'app'. This token would have all queues.")
            : ends.Length > 0 && InputParser.Span(ends) is null
                ? throw Wrong($"'{ends}' is not a valid duration. Enter a value like 30d or 1h.")
            : IssuedToken.CreateAsync(hash => view.Tokens.CreateTokenAsync(new()
            {
                Name = form["name"].ToString().Trim(),
                Grants = { grants },
                Lifetime = InputParser.Span(ends)?.ToDuration(),
                Hash = hash,
            }));
    }

    /// <summary>Revokes one token.</summary>
    /// <returns>The URL to redirect to.</returns>
    public static async Task<string> OfOneAsync(PageContext view, IFormCollection form)
    {
        if (form["do"] == "revoke" && InputParser.Number(form["number"].ToString()) is { } number)
        {
            await view.Tokens.RevokeTokensAsync(new() { Name = view.Request.Name, Id = number });
        }

        return view.Links.Access();
    }

    private static SchedException Wrong(string whatToDo) =>
        new(ErrorCode.InvalidArgument, ErrorReasons.InvalidField, whatToDo);
}
