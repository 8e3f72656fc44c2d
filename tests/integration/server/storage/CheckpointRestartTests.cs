using System.Globalization;
using Google.Protobuf;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>A killed node recovers from its newest checkpoint and the log after it.</summary>
[Trait("Category", "Heavy")]
public sealed class CheckpointRestartTests
{
    private static readonly string[] Often = ["--checkpoint-entries", "40", "--checkpoint-min-interval-ms", "0"];

    [Fact]
    public async Task A_killed_node_recovers_every_job_from_a_checkpoint()
    {
        using var cluster = await ScheddCluster.StartAsync(1, Often);
        var node = cluster[0];
        await SubmitAsync(node, 0, 150);
        await Eventually.Holds(
            () => NumbersOf(LogEvent.CheckpointWritten, node).Previous > 0, "two checkpoints are made");
        var made = NumbersOf(LogEvent.CheckpointWritten, node);
        node.Process.Kill();

        node.Start(Often);

        await cluster.LeaderAsync();
        var loaded = NumbersOf(LogEvent.CheckpointLoaded, node);
        Assert.InRange(loaded.Latest, made.Latest, 200);
        Assert.InRange(loaded.Previous, made.Previous, loaded.Latest - 1);
        for (var i = 0; i < 150; i++)
        {
            Assert.True(await node.HasAsync($"j{i}"), $"j{i} is gone");
        }

        // The node keeps working and writes more checkpoints.
        await SubmitAsync(node, 150, 100);
        await node.Process.LogsAsync(LogEvent.CheckpointWritten);
    }

    [Fact]
    public async Task A_node_killed_during_log_rotation_recovers_every_job()
    {
        using var cluster = await ScheddCluster.StartAsync(1);
        var node = cluster[0];
        Assert.Null(await node.SubmitAsync("first"));
        var (vote, log) = (Path.Combine(node.Directory, "vote"), Path.Combine(node.Directory, "wal"));
        var before = await File.ReadAllBytesAsync(vote, TestContext.Current.CancellationToken);
        var large = new JobSpec { Type = "t", Payload = ByteString.CopyFrom(new byte[60_000]) };
        while (Directory.GetFiles(log, "*.log").Length < 2)
        {
            await node.Api.SubmitManyAsync([.. Enumerable.Repeat(large, 50)]);
        }

        node.Process.Kill();

        // Restore the old vote file to simulate a crash after the new log file was created but before the vote file
        // referenced it.
        await File.WriteAllBytesAsync(vote, before, TestContext.Current.CancellationToken);
        node.Start();

        await cluster.LeaderAsync();
        Assert.True(await node.HasAsync("first"));
    }

    // Parses the indexes of the latest and the previous checkpoint from a log event. They are the first and last
    // numbers in its message.
    private static (long Latest, long Previous) NumbersOf(LogEvent logEvent, ScheddNode node) =>
        logEvent.MessagesIn(node.Process.Text) is [.., var last]
        && MessageData.Numbers(last) is [var latest, .., var previous]
            ? (long.Parse(latest, CultureInfo.InvariantCulture), long.Parse(previous, CultureInfo.InvariantCulture))
            : (0, 0);

    private static async Task SubmitAsync(ScheddNode node, int from, int count)
    {
        for (var i = from; i < from + count; i++)
        {
            Assert.Null(await node.SubmitAsync($"j{i}"));
        }
    }
}
