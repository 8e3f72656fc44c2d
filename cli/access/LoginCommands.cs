using System.CommandLine;

namespace Sched.Cli.Access;

/// <summary><c>login</c>, <c>logout</c> and <c>whoami</c>.</summary>
internal static class LoginCommands
{
    public static Command NewLogin(GlobalOptions globals, CliEnvironment environment)
    {
        var address = new Argument<string[]>("address")
        {
            Description = "URLs of the cluster's nodes, such as https://sched.example.org:7070.",
            Arity = ArgumentArity.OneOrMore,
        };
        var login = new Command(
            "login",
            "Stores the cluster URL, your API token and a namespace (-n) for later commands. Prompts for the token, "
            + "or reads it from standard input or SCHED_TOKEN. With several clusters, the latest login is the default "
            + "and --endpoint selects another.")
        {
            address,
        };
        var authority = new TrustOnFirstUse();
        login.AddOptions(authority.Options);
        login.SetAction(async (parsed, stop) =>
        {
            var endpoints = GlobalOptions.SplitEndpoints(parsed.GetValue(address)!);

            // Verify the server's certificate before sending it the API token.
            using (var first = new CommandContext(parsed, globals, environment, new Login(endpoints, null, "default")))
            {
                if (!await authority.MeetAsync(first, stop))
                {
                    return ExitCodes.Rejected;
                }
            }

            var secret = await ReadAsync(environment, stop);
            using var context = new CommandContext(
                parsed, globals, environment, new Login(endpoints, secret, "default"));
            var token = await context.CallAsync(context.Tokens.GetCurrentTokenAsync(new(), cancellationToken: stop));
            var space = globals.NamespaceOf(parsed, environment) ?? TokenText.OnlyNamespaceOf(token) ?? "default";
            var path = new Login(endpoints, secret, space).Write(environment);
            await environment.Out.WriteLineAsync(
                $"{TokenText.Of(token)} Commands use namespace '{space}', unless you pass -n. Stored in {path}.");
            return ExitCodes.Ok;
        });
        return login;
    }

    public static Command NewLogout(CliEnvironment environment)
    {
        var logout = new Command(
            "logout", "Deletes the stored logins and CAs of all clusters. The API tokens remain valid.");
        logout.SetAction(_ =>
        {
            environment.Out.WriteLine(Login.Delete(environment) ? "Logged out." : "You were not logged in.");
            return ExitCodes.Ok;
        });
        return logout;
    }

    public static Command NewWhoAmI(GlobalOptions globals, CliEnvironment environment)
    {
        var who = new Command("whoami", "Shows the current cluster, namespace and roles.");
        who.SetAction(globals, environment, async (context, _, stop) =>
        {
            var token = await context.CallAsync(context.Tokens.GetCurrentTokenAsync(new(), cancellationToken: stop));
            if (context.Printer.IsJson)
            {
                context.Printer.Json(token);
                return ExitCodes.Ok;
            }

            await context.ResolveNamespaceAsync(stop);
            context.Printer.Facts(
                ("cluster", string.Join(", ", context.Endpoints)),
                ("namespace", context.Namespace),
                ("token", TokenText.Of(token)));
            return ExitCodes.Ok;
        });
        return who;
    }

    private static async Task<string?> ReadAsync(CliEnvironment environment, CancellationToken stop)
    {
        if (environment.IsInputTerminal)
        {
            await environment.Error.WriteAsync("Token (empty if the cluster needs none): ");
            var typed = environment.ReadSecret().Trim();
            await environment.Error.WriteLineAsync();
            return typed.Length == 0 ? null : typed;
        }

        using var input = new StreamReader(environment.In, leaveOpen: true);
        var piped = (await input.ReadLineAsync(stop))?.Trim();
        return piped is { Length: > 0 } ? piped : environment.Variable("SCHED_TOKEN");
    }
}
