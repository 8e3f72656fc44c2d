using System.CommandLine;
using System.Net;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Raft;
using Sched.Server.Peers;
using Sched.Server.Platform;
using Sched.Server.Settings;
using Sched.Server.Storage;
using Sched.Store;
using Command = System.CommandLine.Command;

namespace Sched.Server.Commands;

/// <summary>
/// Offline commands for a stopped node's data directory. <c>schedd verify</c> checks its files for corruption.
/// <c>schedd lower-term</c> resets an implausibly high Raft term.
/// </summary>
internal static class StoppedNodeCommand
{
    private static readonly IPEndPoint PlaceholderEndPoint = new(IPAddress.Loopback, 0);

    public static Command CreateVerifyCommand(Terminal terminal) => CreateCommand(
        "verify", "Checks a stopped node's files for corruption.", terminal,
        (directory, _) => VerifyFilesAsync(directory, terminal.Output));

    public static Command CreateLowerTermCommand(Terminal terminal) => CreateCommand(
        "lower-term", "Repairs a stopped node whose Raft term is invalid.", terminal,
        (directory, _) => LowerTermAsync(directory, terminal.Output));

    /// <summary>Creates a command that works on a stopped node's directory, or reports why it cannot be used.</summary>
    public static Command CreateCommand(
        string name, string description, Terminal terminal, Func<DataDirectory, ParseResult, Task<int>> work)
    {
        var command = new Command(name, description)
        {
            Arguments.CreateOption(
                SettingKeys.DataDir, "DIR", "The data directory of a stopped node.", isRequired: true),
            Arguments.CreateOption(SettingKeys.WrittenBy, "rc.1|rc.2", "The release that wrote it, if asked for."),
        };
        command.SetAction(
            (parsed, _) => RunOnDataDirectoryAsync(parsed, directory => work(directory, parsed), terminal.Error));
        return command;
    }

    private static async Task<int> RunOnDataDirectoryAsync(
        ParseResult parsed, Func<DataDirectory, Task<int>> work, TextWriter error)
    {
        string? mistake = null;
        var path = Arguments.GetLastValue(parsed, SettingKeys.DataDir)!;
        var writtenBy =
            WrittenBySetting.Parse(Arguments.GetLastValue(parsed, SettingKeys.WrittenBy), text => mistake = text);
        if (mistake is not null)
        {
            await error.WriteLineAsync($"schedd: {mistake}");
            return ExitCode.UsageError;
        }

        try
        {
            return await DirectoryOwner.RunPreservingOwnerAsync(path, error, async () =>
            {
                using var directory = DataDirectory.OpenOffline(path);
                FormatCheck.Run(directory, writtenBy);
                return await work(directory);
            });
        }
        catch (Exception e) when (e is DataDirectoryException or UnsupportedFormatException
            or InvalidDataException or IOException or UnauthorizedAccessException)
        {
            await error.WriteLineAsync($"schedd: {e.Message}");
            return ExitCode.Of(e);
        }
    }

    // Succeeds only if everything is intact. Exits with 1 if the node would refuse to start, or serve corrupt data.
    private static async Task<int> VerifyFilesAsync(DataDirectory directory, TextWriter output)
    {
        directory.ThrowIfRetired();
        GeneratedSecret.ValidateFile(directory.Path);
        using var host = new EngineHost(new UnopenedStore());
        using var store = new StoreCheckpointPart(directory.Path, new JobStoreOptions(), host, static _ => { });
        DataDirFault[] faults =
        [
            .. DataDirVerifier.FindFaults(
                CreateRaftOptions(directory, host, [store, new EngineCheckpointPart(directory, host)])),
            .. AuxiliaryFile.FindUnreadableFiles(directory.Path)
                .Select(static path => new DataDirFault($"'{path}' cannot be read.", IsFatal: false)),
        ];
        foreach (var fault in faults)
        {
            await output.WriteLineAsync(fault.Message);
        }

        var isFatal = faults.Any(static fault => fault.IsFatal);
        await output.WriteLineAsync(faults.Length == 0 ? $"'{directory.Path}' is intact."
            : !isFatal ? "The node recovers from this when it starts. If files were corrupt, check the disk."
            : "If the other nodes have a leader, replace this one: schedctl cluster replace. If there are no others, "
                + "restore a backup: schedd restore.");
        return isFatal ? ExitCode.Failed : faults.Length > 0 ? ExitCode.Recoverable : 0;
    }

    private static async Task<int> LowerTermAsync(DataDirectory directory, TextWriter output)
    {
        using var host = new EngineHost(new UnopenedStore());
        var (term, isNew) = OfflineLog.LowerImplausibleTerm(CreateRaftOptions(directory, host, []));
        await output.WriteLineAsync(isNew
            ? $"The node in '{directory.Path}' is now at term {term}. Do the same for all nodes, then start them."
            : $"The node in '{directory.Path}' has term {term}, which is valid. Nothing was changed.");
        return 0;
    }

    /// <summary>The options for running a node standalone.</summary>
    public static RaftOptions CreateRaftOptions(DataDirectory directory, EngineHost host, ICheckpointPart[] parts) =>
        new()
        {
            DataDirectory = directory.Path,
            Self = new ClusterMember("alone", directory.NodeId, PlaceholderEndPoint, PlaceholderEndPoint),
            Applier = host,
            CheckpointParts = parts,
            CheckpointSource = new PeerCheckpointSource(tls: null),
        };
}
