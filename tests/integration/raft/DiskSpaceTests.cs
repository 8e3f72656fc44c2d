using Sched.Raft;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Raft;

/// <summary>Disk space used by a node's own files.</summary>
public sealed class DiskSpaceTests
{
    [Fact]
    public async Task A_restart_does_not_create_a_new_log_file()
    {
        await using var cluster = await TestCluster.StartAsync(new ClusterSettings { Size = 1 });
        var node = cluster.Nodes[0];
        for (var i = 0; i < 5; i++)
        {
            await cluster.AppendAsync(1);
            await node.StopAsync();
            await node.StartAsync();
        }

        await cluster.AppendAsync(1);
        Assert.Single(LogFilesOf(node));
        Assert.All(Enumerable.Range(1, 6), number => Assert.True(node.History.Has(1, number)));
    }

    [Fact]
    public async Task A_checkpoint_that_does_not_fit_is_not_started()
    {
        await using var cluster = await TestCluster.StartAsync(new ClusterSettings { Size = 1 });
        var node = cluster.Nodes[0];
        await cluster.AppendAsync(10);
        var first = await node.Node.TakeCheckpointAsync(TestContext.Current.CancellationToken);
        await cluster.AppendAsync(10);

        node.Space = 10;
        var error = await Assert.ThrowsAsync<IOException>(
            () => node.Node.TakeCheckpointAsync(TestContext.Current.CancellationToken));

        // The message reports the required, available and missing megabytes.
        Assert.Equal(["1", "0", "1"], MessageData.Numbers(error.Message)[^3..]);
        Assert.Same(error, node.Checkpoints.Last());
        var directories = Directory.GetDirectories(Path.Combine(node.Directory, "checkpoints"))
            .Select(Path.GetFileName);
        Assert.Equal([$"{first}"], directories);
        node.Space = long.MaxValue;
        Assert.InRange(
            await node.Node.TakeCheckpointAsync(TestContext.Current.CancellationToken), first + 1, long.MaxValue);
        Assert.Null(node.Checkpoints.Last());
    }

    private static (string Path, long Start)[] LogFilesOf(TestNode node) =>
    [
        .. Directory.GetFiles(Path.Combine(node.Directory, "wal"), "*.log").Order(StringComparer.Ordinal).Select(
            static path => (path, OpenLogFile.ParseStartPosition(Path.GetFileNameWithoutExtension(path)))),
    ];
}
