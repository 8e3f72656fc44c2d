using System.CommandLine;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Raft;
using Sched.Server.Storage;
using Sched.Store;
using Sched.Wire.Format;
using Command = System.CommandLine.Command;

namespace Sched.Server.Commands;

/// <summary>
/// <c>schedd force-quorum</c>: the last resort after quorum loss. One stopped node bootstraps a new cluster from all of
/// its data.
/// </summary>
internal static class ForceQuorum
{
    private const string Name = "force-quorum";
    private const string AcceptLoss = "--accept-loss";
    private static readonly TimeSpan Look = TimeSpan.FromSeconds(1);

    public static Command New(Terminal terminal)
    {
        var acceptLoss = new Option<bool>(AcceptLoss)
        {
            Description = "Confirms that jobs may be lost. Without it, the command only explains the risk.",
            Arity = ArgumentArity.Zero,
        };
        var command = StoppedNodeCommand.New(
            Name, "Recovers one node after permanent quorum loss.", terminal,
            (directory, parsed) => directory.ClusterId is null ? throw NoData(directory)
                : parsed.GetValue(acceptLoss) ? BeginAsync(directory, terminal.Output)
                : AnnounceAsync(directory, terminal.Output));
        command.Add(acceptLoss);
        return command;
    }

    // Success would tell the operator to empty the directories of all other nodes, including the real survivor's.
    private static DataDirectoryException NoData(DataDirectory directory) => new(
        $"The node in '{directory.Path}' has no data of a cluster. Run 'schedd {Name}' on a member that has kept its "
        + "data directory. If there is none, restore a backup: schedd restore.");

    private static async Task<int> AnnounceAsync(DataDirectory directory, TextWriter output)
    {
        using var host = new EngineHost(new UnopenedStore());
        var (index, term) = OfflineLog.LastOf(StoppedNodeCommand.OptionsOf(directory, host, []));
        await output.WriteLineAsync(
            $"""
            THIS MAY LOSE JOBS. Use it only if a majority of the nodes is permanently lost.
              This node has the log up to entry {index} of term {term}. Everything acknowledged later is lost.
              If several nodes are left, use the one with the highest term, then with the highest entry.
              Jobs that ran after that entry run again, and jobs that are currently leased may run twice.
              First empty the directories of all other nodes. If most of them came back, there would be two clusters.
            Nothing was changed. To continue with this node alone, add {AcceptLoss}.
            """);
        return ExitCode.Failed;
    }

    private static async Task<int> BeginAsync(DataDirectory directory, TextWriter output)
    {
        // When the command is repeated, the cluster from the first run has never started.
        if (!directory.IsRestored)
        {
            directory.RecordPreviousCluster(directory.ClusterId!.Value);
        }

        // Mark the directory as retired until this command completes, so that after an interruption the node cannot
        // start as a member of the old cluster.
        directory.Retire($"'schedd {Name}' was interrupted here. Run it again.");
        OfflineLog.CancelStateRemoval(directory.Path);
        var (manifest, last) = await SaveAllAsync(directory);
        var id = Guid.NewGuid();
        var now = TimeProvider.System.GetUtcNow();
        IReadOnlyList<Token> tokens = [];
        ClusterSeeder.Begin(directory.Path, manifest, part => EngineCheckpointPart.Change(
            directory.Path, part, engine =>
            {
                engine.RestoreAsNewCluster(id, now.ToUnixTimeMilliseconds(), engine.IsPaused);
                tokens = engine.NeedsTokens ? engine.Cluster.Tokens : [];
            }));
        directory.Restored(id);
        await output.WriteLineAsync(
            $"This node has everything up to {last:yyyy-MM-dd HH:mm:ss}Z. Start it with its usual settings: "
            + "it then leads a new cluster, and jobs run immediately, unless the cluster is "
            + "waiting for 'schedctl cluster resume' after a restore. Add the other nodes with empty "
            + "directories: schedctl cluster add.");
        await output.WriteAsync(RestoredTokens.Describe(tokens, now));
        return 0;
    }

    // Starts the node standalone so that it applies its whole log, then takes a checkpoint.
    private static async Task<(byte[] Manifest, DateTimeOffset Last)> SaveAllAsync(DataDirectory directory)
    {
        using var host = new EngineHost(new UnopenedStore());
        using var store = new StoreCheckpointPart(directory.Path, new JobStoreOptions(), host, static _ => { });
        await using var raft = new RaftNode(
            StoppedNodeCommand.OptionsOf(directory, host, [store, new EngineCheckpointPart(directory, host)]));
        var leading = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        raft.Leading += leading.SetResult;

        // After an interrupted attempt, the list has only this node.
        if (raft.Members.Count > 1)
        {
            directory.RecordOldMembers(raft.Members);
        }

        raft.ForceSingleMember();
        await raft.StartAsync(CancellationToken.None);
        while (await Task.WhenAny(leading.Task, Task.Delay(Look)) != leading.Task)
        {
            if (raft.FailedEntry is { } failed)
            {
                throw new InvalidDataException($"Entry {failed.Index} of the log cannot be applied: {failed.Error}");
            }
        }

        if (!host.Read(static engine => engine.IsBootstrapped))
        {
            throw NoData(directory);
        }

        // A checkpoint requires an entry from this node's term, so append one.
        var term = await leading.Task;
        var (clockMs, level, rewinds, epoch) = host.Read(static engine => (
            engine.Clock.NowMs, engine.Level, engine.Clock.Rewinds, engine.EpochUnixMs));
        var writer = new EntryWriter();
        writer.Begin(term, clockMs, level, rewinds);
        writer.TryAdd(1, EntryHeader.LeaderName, new NewTerm());
        await raft.ProposeAsync(writer.Finish().ToArray(), term, new object());
        using var checkpoint = await raft.OpenCheckpointAsync(raft.AppliedIndex, CancellationToken.None)
            ?? throw new IOException("The node's state could not be saved. Run the command again.");
        return (checkpoint.Manifest.ToArray(), DateTimeOffset.FromUnixTimeMilliseconds(epoch + clockMs));
    }
}
