using System.CommandLine;
using Sched.Engine;
using Sched.Server.Auth;
using Sched.Server.Settings;
using Sched.Server.Storage;
using Command = System.CommandLine.Command;

namespace Sched.Server.Commands;

/// <summary><c>schedd restore</c>: creates a new node's data directory from a backup.</summary>
internal static class RestoreCommand
{
    public static Command CreateCommand(Terminal terminal)
    {
        var path = new Argument<string>("BACKUP") { Description = "A backup file, or a repository's directory." };
        var command = new Command("restore", "Restores a backup into a new data directory, or opens it for inspection.")
        {
            path,
            Arguments.CreateOption(SettingKeys.DataDir, "DIR", "A new or empty directory. Required without --dev."),
            Arguments.CreateSwitch(SettingKeys.Dev, "Opens the backup in a temporary node that runs no jobs."),
            Arguments.CreateOption(
                SettingKeys.ApiListener, "HOST:PORT", "With --dev: the listener for clients. Default: on loopback."),
            Arguments.CreateSwitch(SettingKeys.ExitOnStdinClose, "With --dev: stops when standard input closes."),
        };
        Array.ForEach(RestoreOptions.Create(), command.Add);
        command.SetAction(async (parsed, _) =>
        {
            var flags = Arguments.GetOptionValues(parsed);
            if (RestoreOptions.Take(parsed.GetRequiredValue(path), flags, out var error) is not { } target)
            {
                await terminal.Error.WriteLineAsync($"schedd: {error}");
                return ExitCode.UsageError;
            }

            return Arguments.GetLastValue(parsed, SettingKeys.Dev) is "true"
                ? await NodeCommand.RunAsync(flags, Arguments.GetUsageErrors(parsed), terminal, target)
                : await RunAsync(target, flags, terminal);
        });
        return command;
    }

    private static async Task<int> RunAsync(RestoreTarget target, Dictionary<string, string[]> flags, Terminal terminal)
    {
        if (flags.Count != 1 || flags.GetValueOrDefault(SettingKeys.DataDir) is not [.., var directory])
        {
            await terminal.Error.WriteLineAsync(
                "schedd: usage: schedd restore BACKUP --data-dir DIR, with a new or empty directory. To inspect the "
                + "backup: schedd restore BACKUP --dev.");
            return ExitCode.UsageError;
        }

        var code = await DirectoryOwner.RunPreservingOwnerAsync(
            directory,
            terminal.Error,
            () => RestoreAsync(target, directory, terminal));
        if (code != 0)
        {
            return code;
        }

        await terminal.Output.WriteLineAsync(
            "Continue only if the old cluster has no quorum left; otherwise jobs will run in both. (For one lost "
            + "node: schedctl cluster replace.) Start this node with its usual settings. It "
            + "starts a new cluster that is paused. Inspect it, run 'schedctl cluster resume', and add the "
            + "other nodes with empty directories.");
        return 0;
    }

    /// <summary>Restores a backup into an empty directory, or reports the error.</summary>
    /// <param name="target">The backup.</param>
    /// <param name="directory">The new directory.</param>
    /// <param name="terminal">Receives the summary or the error message.</param>
    /// <param name="isInspection">Whether the backup is only opened for inspection, in a development node.</param>
    /// <returns>The exit code.</returns>
    public static async Task<int> RestoreAsync(
        RestoreTarget target, string directory, Terminal terminal, bool isInspection = false)
    {
        try
        {
            var now = TimeProvider.System.GetUtcNow();
            var (secrets, requiresTokens) = ((string?)null, false);
            using IRestoreSource source = Directory.Exists(target.Path)
                ? new RepositorySource(target, warning => terminal.Error.WriteLine($"schedd: warning: {warning}"))
                : new FileSource(target.Path);
            var (summary, tokens) = Restorer.Restore(
                source, directory, now,
                engine => (secrets, requiresTokens) = (
                    RequiredSecrets.DescribeSecretsInUse(EncryptedSettings.ListEncrypted(engine)),
                    engine.RequiresApiTokens),
                isInspection);
            await terminal.Output.WriteLineAsync(summary);
            await terminal.Output.WriteAsync(secrets is null || isInspection ? "" : $"{secrets}\n");
            await terminal.Output.WriteAsync(RestoredTokens.FormatValidTokensWarning(tokens, now));
            if (isInspection && requiresTokens)
            {
                GeneratedSecret.CreateIfMissing(directory);
                await terminal.Output.WriteLineAsync("Requests require one of the backup's API tokens, or the admin "
                    + $"socket: schedctl --socket {DevSettings.GetAdminSocketPath(directory)}");
            }

            return 0;
        }
        catch (Exception e) when (e is InvalidDataException or IOException or UnauthorizedAccessException
            or DataDirectoryException or UnsupportedFormatException)
        {
            await terminal.Error.WriteLineAsync($"schedd: {e.Message} Nothing was restored.");
            return ExitCode.Of(e);
        }
    }
}
