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
    private const string CommandName = "force-quorum";
    private const string AcceptLossOption = "--accept-loss";
    private static readonly TimeSpan LeadershipPollInterval = TimeSpan.FromSeconds(1);

    public static Command CreateCommand(Terminal terminal)
    {
        var acceptLoss = new Option<bool>(AcceptLossOption)
        {
            Description = "Confirms that jobs may be lost. Without it, the command only explains the risk.",
            Arity = ArgumentArity.Zero,
        };
        var command = StoppedNodeCommand.CreateCommand(
            CommandName, "Recovers one node after permanent quorum loss.", terminal,
            (directory, parsed) => directory.ClusterId is null ? throw CreateNoDataException(directory)
                : parsed.GetValue(acceptLoss) ? BootstrapNewClusterAsync(directory, terminal.Output)
                : PrintRiskWarningAsync(directory, terminal.Output));
        command.Add(acceptLoss);
        return command;
    }

    // Success would tell the operator to empty the directories of all other nodes, including the real survivor's.
    private static DataDirectoryException CreateNoDataException(DataDirectory directory) => new(
        $"The node in '{directory.Path}' has no data of a cluster. Run 'schedd {CommandName}' on a member that "
        + "has kept its data directory. If there is none, restore a backup: schedd restore.");

    private static async Task<int> PrintRiskWarningAsync(DataDirectory directory, TextWriter output)
    {
        using var host = new EngineHost(new UnopenedStore());
        var (index, term) = OfflineLog.ReadLastIndexAndTerm(StoppedNodeCommand.CreateRaftOptions(directory, host, []));
        await output.WriteLineAsync(
            $"""
            THIS MAY LOSE JOBS. Use it only if a majority of the nodes is permanently lost.
              This node has the log up to entry {index} of term {term}. Everything acknowledged later is lost.
              If several nodes are left, use the one with the highest term, then with the highest entry.
              Jobs that ran after that entry run again, and jobs that are currently leased may run twice.
              First empty the directories of all other nodes. If most of them came back, there would be two clusters.
            Nothing was changed. To continue with this node alone, add {AcceptLossOption}.
            """);
        return ExitCode.Failed;
    }

    private static async Task<int> BootstrapNewClusterAsync(DataDirectory directory, TextWriter output)
    {
        // When the command is repeated, the cluster from the first run has never started.
        if (!directory.IsBootstrapPending)
        {
            directory.RecordPreviousCluster(directory.ClusterId!.Value);
        }

        // Mark the directory as retired until this command completes, so that after an interruption the node cannot
        // start as a member of the old cluster.
        directory.Retire($"'schedd {CommandName}' was interrupted here. Run it again.");
        OfflineLog.CancelStateRemoval(directory.Path);
        var (manifest, last) = await ReplayLogAndCheckpointAsync(directory);
        var id = Guid.NewGuid();
        var now = TimeProvider.System.GetUtcNow();
        IReadOnlyList<Token> tokens = [];
        ClusterSeeder.SeedFromCheckpoint(directory.Path, manifest, part => EngineCheckpointPart.ModifyOffline(
            directory.Path, part, engine =>
            {
                engine.RestoreAsNewCluster(id, now.ToUnixTimeMilliseconds(), engine.IsPaused);
                tokens = engine.RequiresApiTokens ? engine.Cluster.ApiTokens : [];
            }));
        directory.MarkReadyToBootstrap(id);
        await output.WriteLineAsync(
            $"This node has everything up to {last:yyyy-MM-dd HH:mm:ss}Z. Start it with its usual settings: "
            + "it then leads a new cluster, and jobs run immediately, unless the cluster is "
            + "waiting for 'schedctl cluster resume' after a restore. Add the other nodes with empty "
            + "directories: schedctl cluster add.");
        await output.WriteAsync(RestoredTokens.FormatValidTokensWarning(tokens, now));
        return 0;
    }

    // Starts the node standalone so that it applies its whole log, then takes a checkpoint.
    private static async Task<(byte[] Manifest, DateTimeOffset Last)> ReplayLogAndCheckpointAsync(
        DataDirectory directory)
    {
        using var host = new EngineHost(new UnopenedStore()) { IsLevel2Rc1 = directory.Level2Rules == Rules.Rc1 };
        using var store = new StoreCheckpointPart(directory.Path, new JobStoreOptions(), host, static _ => { });
        await using var raft = new RaftNode(
            StoppedNodeCommand.CreateRaftOptions(directory, host, [store, new EngineCheckpointPart(directory, host)]));
        var leading = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        raft.BecameLeader += leading.SetResult;

        // After an interrupted attempt, the list has only this node.
        if (raft.Members.Count > 1)
        {
            directory.RecordPreviousClusterMembers(raft.Members);
        }

        raft.ForceSingleMember();
        await raft.StartAsync(CancellationToken.None);
        while (await Task.WhenAny(leading.Task, Task.Delay(LeadershipPollInterval)) != leading.Task)
        {
            if (raft.FailedEntry is { } failed)
            {
                throw new InvalidDataException(
                    $"Entry {failed.Index} of the log cannot be applied: {failed.ErrorText}");
            }
        }

        if (!host.Read(static engine => engine.IsBootstrapped))
        {
            throw CreateNoDataException(directory);
        }

        // A checkpoint requires an entry from this node's term, so append one.
        var term = await leading.Task;
        var (clockMs, level, rewinds, epoch) = host.Read(static engine => (
            engine.Clock.NowMs, engine.FeatureLevel, engine.Clock.RewindCount, engine.EpochUnixMs));
        var writer = new EntryWriter();
        writer.Begin(term, clockMs, level, rewinds);
        writer.TryAdd(1, EntryHeader.LeaderCallerName, new NewTerm());
        await raft.ProposeAsync(writer.Finish().ToArray(), term, new object());
        using var checkpoint =
            await raft.OpenCheckpointAsync(raft.AppliedIndex, keepsRecentLog: false, CancellationToken.None)
            ?? throw new IOException("The node's state could not be saved. Run the command again.");
        return (checkpoint.Manifest.ToArray(), DateTimeOffset.FromUnixTimeMilliseconds(epoch + clockMs));
    }
}
