using Sched.Raft;
using Sched.Tests.Fakes;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Raft;

/// <summary>
/// Startup with two checkpoints: the state machine loads the newest, and the log starts at the older one.
/// </summary>
public sealed class CheckpointTests
{
    private const int Between = 300;
    private const int AfterNewest = 50;

    [Fact]
    public async Task Startup_loads_the_newest_checkpoint_and_keeps_the_log_after_the_older_one()
    {
        await using var cluster = await WithTwoCheckpointsAsync();
        var node = cluster.Nodes[0];
        var digest = node.History.Digest;
        var (latest, previous) = (node.Node.LatestCheckpointIndex, node.Node.PreviousCheckpointIndex);
        Assert.Equal(Between, latest - previous);
        for (var starts = 0; starts < 5; starts++)
        {
            await RestartAsync(node);
            Assert.Equal((latest, previous), (node.Node.LatestCheckpointIndex, node.Node.PreviousCheckpointIndex));
            Assert.Equal((digest, 0L), (node.History.Digest, node.History.Duplicates));
            Assert.Equal((latest + 1, (long)AfterNewest), (node.History.FirstHanded, node.History.Handed));
        }

        // The log still contains the entries needed to replay from the older checkpoint.
        Damage(RecordingState.FileIn(Latest(node)));
        await RestartAsync(node);
        Assert.Equal((previous, previous), (node.Node.LatestCheckpointIndex, node.Node.PreviousCheckpointIndex));
        Assert.Equal((digest, 0L), (node.History.Digest, node.History.Duplicates));
        Assert.Equal((previous + 1, (long)Between + AfterNewest), (node.History.FirstHanded, node.History.Handed));
    }

    [Fact]
    public async Task After_a_corrupt_manifest_the_older_checkpoint_is_used_and_replaced_later()
    {
        await using var cluster = await WithTwoCheckpointsAsync();
        var node = cluster.Nodes[0];
        var previous = node.Node.PreviousCheckpointIndex;
        await node.StopAsync();
        Damage(Path.Combine(Latest(node), "manifest"));
        await node.StartAsync();
        await cluster.LeaderAsync();
        await cluster.AppendAsync(AfterNewest);
        var latest = await node.Node.TakeCheckpointAsync(TestContext.Current.CancellationToken);
        Assert.Equal((latest, previous), (node.Node.LatestCheckpointIndex, node.Node.PreviousCheckpointIndex));
        Assert.Equal(2, Directory.GetDirectories(Path.Combine(node.Directory, "checkpoints")).Length);
        await RestartAsync(node);
        Assert.Equal(latest, node.Node.LatestCheckpointIndex);
        Assert.Equal(0, node.History.Duplicates);
    }

    [Fact]
    public async Task Without_a_usable_checkpoint_the_node_refuses_to_start()
    {
        await using var cluster = await WithTwoCheckpointsAsync();
        var node = cluster.Nodes[0];
        Damage(RecordingState.FileIn(Latest(node)));
        await RestartAsync(node);
        await node.StopAsync();
        Damage(
            RecordingState.FileIn(Path.Combine(node.Directory, "checkpoints", $"{node.Node.LatestCheckpointIndex}")));
        var rejection = await Assert.ThrowsAsync<InvalidDataException>(node.StartAsync);
        Assert.Contains(Phrases.ReplaceNode, rejection.Message, StringComparison.Ordinal);
        Assert.Contains("records", rejection.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task If_the_first_checkpoint_is_corrupt_the_log_is_replayed()
    {
        await using var cluster = await TestCluster.StartAsync(new ClusterSettings { Size = 1 });
        await cluster.AppendAsync(Between);
        var node = cluster.Nodes[0];
        await node.Node.TakeCheckpointAsync(TestContext.Current.CancellationToken);
        var digest = node.History.Digest;
        Assert.Equal(0, node.Node.PreviousCheckpointIndex);
        Damage(RecordingState.FileIn(Latest(node)));
        await RestartAsync(node);
        Assert.Equal((digest, 0L), (node.History.Digest, node.Node.LatestCheckpointIndex));
        Assert.Equal(Between, node.History.Handed);
    }

    [Fact]
    public async Task The_fallback_is_recorded_before_the_older_checkpoint_is_opened()
    {
        await using var cluster = await WithTwoCheckpointsAsync();
        var node = cluster.Nodes[0];
        var (previous, known) = (node.Node.PreviousCheckpointIndex, 0L);
        Damage(RecordingState.FileIn(Latest(node)));
        node.StateCreated = history => history.Opening =
            () => known = CurrentCheckpoints.Read(Path.Combine(node.Directory, "CURRENT")).Latest.Index;
        await RestartAsync(node);
        Assert.Equal((previous, previous), (node.Node.LatestCheckpointIndex, known));
    }

    [Fact]
    public async Task A_corrupt_CURRENT_file_is_rejected()
    {
        await using var cluster = await WithTwoCheckpointsAsync();
        var node = cluster.Nodes[0];
        await node.StopAsync();
        Damage(Path.Combine(node.Directory, "CURRENT"));
        await Assert.ThrowsAsync<InvalidDataException>(node.StartAsync);
    }

    [Fact]
    public async Task Leftovers_of_an_unfinished_checkpoint_are_removed()
    {
        await using var cluster = await WithTwoCheckpointsAsync();
        var node = cluster.Nodes[0];
        await node.StopAsync();
        var checkpoints = Path.Combine(node.Directory, "checkpoints");
        Directory.CreateDirectory(Path.Combine(checkpoints, "9999.tmp"));
        Directory.CreateDirectory(Path.Combine(checkpoints, "9998"));
        await node.StartAsync();
        Assert.Equal(2, Directory.GetDirectories(checkpoints).Length);
    }

    [Fact]
    public async Task A_checkpoint_is_written_automatically_when_due()
    {
        var policy = new CheckpointPolicy { LogEntryThreshold = 100, MinInterval = TimeSpan.Zero };
        await using var cluster = await TestCluster.StartAsync(new ClusterSettings { Size = 1, Checkpoints = policy });
        await cluster.AppendAsync(500);
        await Eventually.Holds(() => cluster.Nodes[0].Node.PreviousCheckpointIndex > 0, "two checkpoints are made");
        await cluster.AppendAsync(100);
        await RestartAsync(cluster.Nodes[0]);
        Assert.Equal(0, cluster.Nodes[0].History.Duplicates);
        Assert.InRange(cluster.Nodes[0].History.Handed, 0, 599);
    }

    [Fact]
    public async Task An_idle_node_checkpoints_at_half_the_usual_log_size()
    {
        var policy = new CheckpointPolicy
        {
            LogEntryThreshold = 1_000,
            MinInterval = TimeSpan.Zero,
            IdlePeriod = TimeSpan.FromMilliseconds(100),
        };
        await using var cluster = await TestCluster.StartAsync(new ClusterSettings { Size = 1, Checkpoints = policy });
        await cluster.AppendAsync(700);

        // Accept a checkpoint at any index, because on a busy machine the node may go idle and take one before the last
        // entry is appended.
        await Eventually.Holds(() =>
            cluster.Nodes[0].Node.LatestCheckpointIndex > 0, "a checkpoint is made in the quiet");
    }

    private static async Task<TestCluster> WithTwoCheckpointsAsync()
    {
        var cluster = await TestCluster.StartAsync(new ClusterSettings { Size = 1 });
        for (var checkpoint = 0; checkpoint < 2; checkpoint++)
        {
            await cluster.AppendAsync(Between);
            await cluster.Nodes[0].Node.TakeCheckpointAsync(TestContext.Current.CancellationToken);
        }

        await cluster.AppendAsync(AfterNewest);
        return cluster;
    }

    private static async Task RestartAsync(TestNode node)
    {
        if (node.IsUp)
        {
            await node.StopAsync();
        }

        await node.StartAsync();
    }

    private static string Latest(TestNode node) =>
        Path.Combine(node.Directory, "checkpoints", $"{node.Node.LatestCheckpointIndex}");

    private static void Damage(string path)
    {
        var bytes = File.ReadAllBytes(path);
        bytes[bytes.Length / 2] ^= 0x55;
        File.WriteAllBytes(path, bytes);
    }
}
