using System.CommandLine;
using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Sched.V1;

namespace Sched.Cli.Access;

/// <summary><c>token create|list|revoke|generate</c>.</summary>
internal sealed class TokenCommands
{
    private static readonly Column[] Columns =
    [
        new("TOKEN"), new("ID"), new("ROLES", MayBeCut: true), new("EXPIRES"), new("CREATED"),
        new("BY", MayBeCut: true),
    ];

    private readonly GlobalOptions _globals;
    private readonly CliEnvironment _environment;
    private readonly Argument<string> _name = new("name") { Description = "The name of the user or application." };
    private readonly Option<Role[]> _may = CheckedOption.Choices(
        "--role",
        "ROLE",
        $"The role to grant: {string.Join(", ", TokenText.Roles.Select(static right => right.Word))}. Can be "
            + "repeated. See docs/operate/authentication.md for details.",
        TokenText.Roles);

    private readonly Option<bool> _everywhere = new("--all-namespaces")
    {
        Description = "Grant the roles in all namespaces, not only the one given by -n.",
    };

    private readonly Option<string[]> _queues = new("--queue", "-q")
    {
        Description = "For the roles 'work' and 'app': take jobs only from this queue. Can be repeated.",
        HelpName = "NAME",
    };

    private readonly Option<TimeSpan?> _expires = CheckedOption.Span(
        "--expires", "How long the token is valid. Default: until it is revoked.", TimeSpan.FromSeconds(1));

    private readonly Option<FileInfo?> _certificate = new("--certificate")
    {
        Description =
            "Authenticate with this client certificate (PEM) instead of a secret. The nodes need "
            + "--client-certificates.",
        HelpName = "FILE",
    };

    private TokenCommands(GlobalOptions globals, CliEnvironment environment)
    {
        (_globals, _environment) = (globals, environment);
        _may.Required = true;
    }

    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var commands = new TokenCommands(globals, environment);
        return new Command("token", "Creates, lists and revokes API tokens.")
        {
            commands.NewCreate(), commands.NewList(), commands.NewRevoke(), commands.NewGenerate(),
        };
    }

    private Command NewGenerate()
    {
        var generate = new Command(
            "generate",
            "Generates the first admin token of a new cluster, for schedd's --bootstrap-token-file. Works offline.");
        generate.SetAction(parsed =>
        {
            using var context = new CommandContext(parsed, _globals, _environment);
            var secret = IssuedToken.NewSecret();
            context.Printer.Result(new JsonObject { ["secret"] = secret }, secret);
            return ExitCodes.Ok;
        });
        return generate;
    }

    private Command NewCreate()
    {
        var create = new Command(
            "create",
            "Creates an API token and prints its secret, which is shown only once. A name can have two tokens, to "
            + "allow rotation.")
        {
            _name, _may, _everywhere, _queues, _expires, _certificate,
        };
        create.SetAction(_globals, _environment, async (context, parsed, stop) =>
        {
            var request = new CreateTokenRequest
            {
                Name = parsed.GetValue(_name),
                Grants = { GrantsOf(context) },
                Lifetime = parsed.GetValue(_expires)?.ToDuration(),
            };
            var made = await context.CallAsync(_ => parsed.GetValue(_certificate) is { } file
                ? CreateAsync(context, request, file, stop)
                : IssuedToken.CreateAsync(hash =>
                {
                    request.Hash = hash;
                    return context.Tokens.CreateTokenAsync(request, cancellationToken: stop);
                }));
            Print(context, made.Token, made.Secret);
            return ExitCodes.Ok;
        });
        return create;
    }

    private static async Task<IssuedToken> CreateAsync(
        CommandContext context, CreateTokenRequest request, FileInfo file, CancellationToken stop)
    {
        try
        {
            using var certificate = X509Certificate2.CreateFromPem(await File.ReadAllTextAsync(file.FullName, stop));
            request.IsCertificate = true;
            request.Hash = ByteString.CopyFrom(SHA256.HashData(certificate.RawData));
            var lifetime = certificate.NotAfter - context.Environment.Time.GetUtcNow();
            request.Lifetime = request.Lifetime?.ToTimeSpan() < lifetime ? request.Lifetime : lifetime.ToDuration();
            return new IssuedToken(await context.Tokens.CreateTokenAsync(request, cancellationToken: stop), "");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new UsageException($"--certificate: '{file}' is not a certificate in PEM format: {e.Message}", e);
        }
    }

    private Command NewList()
    {
        var list = new Command("list", "Lists all tokens, oldest first, without their secrets.");
        list.SetAction(_globals, _environment, async (context, _, stop) =>
        {
            var answer = await context.CallAsync(context.Tokens.ListTokensAsync(new(), cancellationToken: stop));
            var tokens = answer.Tokens.ToList();
            if (context.Printer.IsJson)
            {
                tokens.ForEach(context.Printer.Json);
            }
            else if (tokens.Count == 0)
            {
                await _environment.Out.WriteLineAsync("No tokens. Create one: schedctl token create NAME --role ROLE");
            }
            else
            {
                context.Printer.Rows(Columns, tokens.Select(RowOf));
            }
        });
        return list;
    }

    private Command NewRevoke()
    {
        var number = new Option<long?>("--id")
        {
            Description = "Revoke only the token with this number, from 'token list'. Default: all with this name.",
            HelpName = "N",
        };
        var yes = ConfirmationPrompt.NewYes();
        var revoke = new Command(
            "revoke", "Revokes tokens by name. Takes effect within 5 s on nodes that can reach the leader.")
        {
            _name, number, yes,
        };
        revoke.SetAction(_globals, _environment, async (context, parsed, stop) =>
        {
            var name = parsed.GetValue(_name)!;

            // Prompt only on a terminal, so that a script that revokes a stolen token does not fail for lack of --yes.
            if (_environment.IsInputTerminal && ConfirmationPrompt.IsNeeded(context, yes, "the revocation")
                && !await AskAsync(context, name, stop))
            {
                return ExitCodes.Rejected;
            }

            var request = new RevokeTokensRequest { Name = name, Id = parsed.GetValue(number) ?? 0 };
            var answer = await context.CallAsync(context.Tokens.RevokeTokensAsync(request, cancellationToken: stop));
            if (context.Printer.IsJson)
            {
                context.Printer.Json(answer);
            }
            else
            {
                await PrintAsync(context, name, answer);
            }

            return ExitCodes.Ok;
        });
        return revoke;
    }

    private static async Task PrintAsync(CommandContext context, string name, RevokeTokensResponse answer)
    {
        await context.Environment.Out.WriteLineAsync(answer.Revoked switch
        {
            0 => $"'{name}' has no tokens or logins left.",
            1 => $"Revoked the token of '{name}'.",
            var count => $"Revoked {count} tokens and logins of '{name}'.",
        });
        foreach (var made in answer.DerivedTokens)
        {
            context.Printer.Hint(
                $"A {(made.IsLogin ? "login" : "token")} of '{made.Name}' derives from '{name}' and is still valid. "
                + $"If '{name}' was compromised: schedctl token revoke {ShellCommand.Quote(made.Name)} --id {made.Id}");
        }

        if (answer.DerivedSingleSignOn)
        {
            context.Printer.Hint(
                $"A change to single sign-on derives from '{name}'. If '{name}' was compromised, check the issuer and "
                + "the rules: schedctl dashboard settings");
        }
    }

    private static async Task<bool> AskAsync(CommandContext context, string name, CancellationToken stop)
    {
        var own = await context.CallAsync(context.Tokens.GetCurrentTokenAsync(new(), cancellationToken: stop));
        await context.Environment.Error.WriteLineAsync(own.Name == name
            ? "This is your own token. Without another token you will be locked out."
            : $"Applications that use a revoked token of '{name}' will stop working.");
        return await ConfirmationPrompt.AskAsync(context, stop);
    }

    private IEnumerable<RoleBinding> GrantsOf(CommandContext context)
    {
        var space = context.Parsed.GetValue(_everywhere) ? "" : context.Namespace;
        var (roles, queues) = (context.Parsed.GetValue(_may)!, context.Parsed.GetValue(_queues) ?? []);
        if (queues.Length > 0 && !roles.Any(RoleHierarchy.HasQueues))
        {
            throw new UsageException("--queue only applies to the roles 'work' and 'app'. Remove it.");
        }

        if ((context.HasNamespace || space.Length == 0) && roles.All(RoleHierarchy.IsOfCluster))
        {
            throw new UsageException(
                "The roles 'admin' and 'backup' apply to the whole cluster. Remove the namespace.");
        }

        return roles.Distinct().Select(role => new RoleBinding
        {
            Role = role,
            Namespace = role.IsOfCluster() ? "" : space,
            Queues = { role.HasQueues() ? queues : [] },
        });
    }

    // Only the secret goes to standard output, so that it can be redirected to a file.
    private void Print(CommandContext context, Token token, string secret)
    {
        if (context.Printer.IsJson)
        {
            var json = JsonFields.Of(token);
            json["secret"] = secret;
            context.Printer.Json(json);
            return;
        }

        _environment.Error.WriteLine(TokenText.Of(token));
        if (secret.Length > 0)
        {
            _environment.Error.WriteLine("Save this secret now. It will not be shown again:");
            _environment.Out.WriteLine(secret);
        }
    }

    private string[] RowOf(Token token) =>
    [
        token.IsLogin ? $"{token.Name} (dashboard)" : token.Name,
        token.Id.ToString(CultureInfo.InvariantCulture),
        string.Join(", ", token.Grants.Select(TokenText.Of)),
        token.ExpiresAt?.ToDateTimeOffset() is not { } end ? ""
            : TimeText.Show(end) + (end < _environment.Time.GetUtcNow() ? " (expired)" : ""),
        TimeText.Show(token.CreatedAt?.ToDateTimeOffset()),
        token.CreatedBy,
    ];
}
