using Sched.Engine;
using Sched.Server.Platform;
using Sched.Server.Settings;
using Sched.Server.Storage;
using Command = System.CommandLine.Command;

namespace Sched.Server.Commands;

/// <summary><c>schedd</c> without a subcommand: checks the settings and runs a node.</summary>
internal static class NodeCommand
{
    public const string VersionOptionName = "version";

    private const string HelpText = """
        Runs a node of Sched, a replicated job scheduler. To try it, run: schedd --dev

        Flags override environment variables, which override the file given with --config.
        In the file, "member" is a list. In SCHED_MEMBER, the members are separated by commas.

        The first of three nodes on one machine:
          schedd --name n1 --data-dir /var/lib/sched/n1 --api 127.0.0.1:7070 \
            --member n1=127.0.0.1:7071:7072 \
            --member n2=127.0.0.1:7081:7082 --member n3=127.0.0.1:7091:7092 \
            --no-auth --bootstrap

        Exit codes: 0 clean shutdown, 1 could not start, 2 invalid settings, 70 disk or log failed,
        71 this directory must not be used again, 72 another version is required.
        """;

    public static Command CreateCommand(Terminal terminal)
    {
        var command = new Command("schedd", HelpText)
        {
            Arguments.CreateSwitch(SettingKeys.Dev, "Runs one node without authentication, on loopback and in a "
                + $"temporary directory. --api HOST:PORT ({DevSettings.ApiVariable}) sets its address, and --data-dir "
                + "DIR keeps its data."),
            Arguments.CreateSwitch(SettingKeys.ExitOnStdinClose, "Stops the node when standard input closes."),
            Arguments.CreateOption(
                SettingKeys.ConfigFile, "FILE", "A JSON file with settings, named like these options."),
            Arguments.CreateSwitch(
                SettingKeys.CheckConfig,
                "Checks the settings and the files that they name, and exits with 0 or 2. It changes nothing, "
                    + "so the node may be running."),
        };
        foreach (var key in SettingKeys.All)
        {
            var advanced = SettingKeys.AdvancedSettings.Contains(key) ? "Advanced: " : "";
            var defaultText = key.Default is null ? "" : $" Default {key.Default}.";
            var text = $"{advanced}{key.Description}{defaultText} ({key.EnvironmentVariable})";
            command.Add(key.IsSwitch
                ? Arguments.CreateSwitch(key.Name, text)
                : Arguments.CreateOption(key.Name, key.ValuePlaceholder, text));
        }

        command.Add(Arguments.CreateSwitch(VersionOptionName, "Prints the version and the commit."));
        command.SetAction((parsed, _) =>
            RunAsync(Arguments.GetOptionValues(parsed), Arguments.GetUsageErrors(parsed), terminal, backup: null));
        return command;
    }

    /// <summary>Runs a node. If a backup is given, it is first restored, for inspection.</summary>
    public static async Task<int> RunAsync(
        Dictionary<string, string[]> flags, List<string> usageErrors, Terminal terminal, RestoreTarget? backup)
    {
        if (flags.GetValueOrDefault(VersionOptionName) is [.., "true"])
        {
            await terminal.Output.WriteLineAsync(BuildInfo.Version);
            return 0;
        }

        var environment = Environment.GetEnvironmentVariables();
        if (backup is not null)
        {
            // A backup contains production data, so only an explicit --api serves it beyond loopback.
            environment.Remove(DevSettings.ApiVariable);
        }

        var raw = RawSettings.Read(flags, usageErrors, environment);
        if (ValidateSettings(raw) is not { } settings)
        {
            await terminal.Error.WriteLineAsync(ServiceManager.AddJournalErrorPriority(
                $"schedd: invalid settings:{string.Concat(raw.Errors.Select(static error => $"\n  - {error}"))}\n"
                + "See schedd --help, or run schedd --dev to try Sched."));
            return ExitCode.UsageError;
        }

        if (raw.IsSwitchOn(SettingKeys.CheckConfig))
        {
            await terminal.Output.WriteLineAsync($"The settings of node '{settings.Name}' are valid.");
            return 0;
        }

        var parentEnded = raw.ExitsWithParent ? ParentProcessMonitor.Start() : CancellationToken.None;
        try
        {
            if (backup is null)
            {
                return await NodeRunner.RunAsync(settings, raw, parentEnded);
            }

            var code = await RestoreCommand.RestoreAsync(backup, settings.DataDirectory, terminal, isInspection: true);
            return code != 0
                ? code
                : await NodeRunner.RunAsync(DevSettings.ForOpenedBackup(settings), raw, parentEnded);
        }
        finally
        {
            if (settings.IsDataTemporary)
            {
                Directory.Delete(settings.DataDirectory, recursive: true);
            }
        }
    }

    private static NodeSettings? ValidateSettings(RawSettings raw)
    {
        if (!raw.IsDev)
        {
            var settings = new SettingsValidator(raw).Validate();
            return settings is null || !raw.IsSwitchOn(SettingKeys.CheckConfig)
                || ValidateDataDirectoryOwner(settings, raw.Errors)
                ? settings
                : null;
        }

        var api = DevSettings.ReadApiEndPoint(raw);
        return raw.Errors.Count == 0
            ? DevSettings.CreateWithDefaultPorts(LogLevel.Warning, api, raw.DevDataDirectory)
            : null;
    }

    // A node that starts checks this itself, when it opens the directory.
    private static bool ValidateDataDirectoryOwner(NodeSettings settings, IList<string> errors)
    {
        try
        {
            DataDirectory.EnsureOwnedByNode(settings.DataDirectory, settings.ClusterName, settings.Name);
            return true;
        }
        catch (Exception e) when (e is DataDirectoryException or UnsupportedFormatException or IOException
            or UnauthorizedAccessException)
        {
            errors.Add(e.Message);
            return false;
        }
    }
}
