using Sched.Server.Auth;

namespace Sched.Server.Commands;

/// <summary>Tells the operator which API tokens a cluster accepts after it has returned to an older state.</summary>
internal static class RestoredTokens
{
    /// <summary>Returns a warning and one line for each token that has not expired; empty if there is none.</summary>
    public static string FormatValidTokensWarning(IReadOnlyList<Engine.Token> tokens, DateTimeOffset now)
    {
        string[] lines =
        [
            .. tokens.Select(TokenIndex.ToApiToken).Where(token => !(token.ExpiresAt?.ToDateTimeOffset() <= now))
                .Select(static token => $"  {token.Id,5}  {token.Name}  ({FormatRoles(token)})\n"),
        ];
        return lines.Length == 0 ? "" : "Dashboard logins have ended. These API tokens are valid, even if they were "
            + "revoked later. Revoke such a token again: schedctl token revoke NAME --id ID\n" + string.Concat(lines);
    }

    private static string FormatRoles(V1.Token token) => string.Join(", ", token.Grants.Select(static grant =>
        AuthErrors.GetRoleName(grant.Role) + (grant.Namespace.Length == 0 ? "" : $" in {grant.Namespace}")));
}
