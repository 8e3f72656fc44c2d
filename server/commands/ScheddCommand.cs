using System.CommandLine;
using System.CommandLine.Help;
using Sched.Platform;
using Sched.Server.Settings;

namespace Sched.Server.Commands;

/// <summary>The root of the command line: builds the commands, reports usage errors, and runs one command.</summary>
internal static class ScheddCommand
{
    public static async Task<int> RunAsync(string[] args, Terminal terminal)
    {
        using var errorOutput = new RedactingWriter(terminal.Error);
        terminal = terminal with { Error = errorOutput };
        var parsed = Parse(args, terminal);

        // The root command reports its usage errors itself, together with the errors in its settings.
        var errors = SetupCommand.CheckNoSecretInArguments(parsed) is { } secret
            ? [secret]
            : Arguments.GetUsageErrors(parsed);
        var isSubcommand = parsed.CommandResult != parsed.RootCommandResult;
        if (parsed.Action is not HelpAction && errors.Count > 0 && (isSubcommand || parsed.Errors.Count > 0))
        {
            var name = isSubcommand ? $"schedd {parsed.CommandResult.Command.Name}" : "schedd";
            await terminal.Error.WriteLineAsync($"schedd: {string.Join(' ', errors)} See {name} --help.");
            return ExitCode.UsageError;
        }

        if (!HostSystem.Current.SupportsProduction && !IsSupportedOnAllPlatforms(parsed))
        {
            await terminal.Error.WriteLineAsync(
                $"schedd: {HostSystem.Current.Name} supports only development nodes. Run schedd --dev, or run this "
                + "command on Linux.");
            return ExitCode.UsageError;
        }

        // A node handles signals itself, and an unexpected exception must crash the process.
        return await parsed.InvokeAsync(new InvocationConfiguration
        {
            Output = terminal.Output,
            Error = terminal.Error,
            EnableDefaultExceptionHandler = false,
            ProcessTerminationTimeout = null,
        });
    }

    public static ParseResult Parse(string[] args, Terminal terminal)
    {
        var root = NodeCommand.CreateCommand(terminal);
        root.Add(new HelpOption());
        root.Add(SetupCommand.CreateCommand(terminal));
        root.Add(StoppedNodeCommand.CreateVerifyCommand(terminal));
        root.Add(RestoreCommand.CreateCommand(terminal));
        root.Add(ForceQuorum.CreateCommand(terminal));
        root.Add(StoppedNodeCommand.CreateLowerTermCommand(terminal));
        return Arguments.Parse(root, args);
    }

    /// <summary>Whether a command line is supported on macOS and Windows.</summary>
    public static bool IsSupportedOnAllPlatforms(ParseResult parsed) => parsed.Action is HelpAction
        || Arguments.GetLastValue(parsed, SettingKeys.Dev) is "true"
        || Arguments.GetLastValue(parsed, NodeCommand.VersionOptionName) is "true";
}
