using Google.Protobuf;
using Grpc.Core;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>A node stops gracefully on request, and immediately when its disk fails.</summary>
[Trait("Category", "Heavy")]
public sealed class StopTests
{
    private const int Callers = 8;

    [Fact]
    public async Task SIGTERM_exits_gracefully_with_0_and_loses_no_acknowledged_job()
    {
        using var cluster = await ScheddCluster.StartAsync(1);
        var node = cluster[0];
        using var worker = await TestWorker.OpenAsync(node, new Hello { Queues = { "none" } });
        var acknowledged = new List<string>();
        var submitting = Task.WhenAll(Enumerable.Range(0, Callers).Select(caller => SubmitAsync(caller)));
        await Eventually.Holds(() => CountOf() > 100, "jobs are acknowledged");

        var ending = worker.EndAsync();
        node.Process.Signal(UnixSignal.Terminate);

        Assert.Equal(0, (await node.Process.EndAsync()).ExitCode);
        var rejections = await submitting;
        Assert.All(rejections, code => Assert.Equal(StatusCode.Unavailable, code));
        Assert.Equal("STOPPING", (await ending)?.Reason);
        Assert.True(node.Process.HasLogged(LogEvent.NodeStopping, "n1"), node.Process.Text);
        Assert.True(node.Process.HasLogged(LogEvent.CallsDrained, "1"), node.Process.Text);
        Assert.True(node.Process.HasLogged(LogEvent.NodeStopped, "n1"), node.Process.Text);

        node.Start();
        await cluster.LeaderAsync();
        foreach (var id in acknowledged)
        {
            Assert.True(await node.HasAsync(id), $"{id} is gone");
        }

        int CountOf()
        {
            lock (acknowledged)
            {
                return acknowledged.Count;
            }
        }

        // Submits jobs until one is rejected. Returns the status code.
        async Task<StatusCode> SubmitAsync(int caller)
        {
            for (var i = 0; ; i++)
            {
                var id = $"j{caller}-{i}";
                try
                {
                    await node.Api.SubmitAsync(new JobSpec { Id = id, Type = "t" });
                }
                catch (RpcException e)
                {
                    return e.StatusCode;
                }

                lock (acknowledged)
                {
                    acknowledged.Add(id);
                }
            }
        }
    }

    [Fact]
    public async Task A_log_write_failure_exits_with_70()
    {
        using var cluster = await ScheddCluster.StartAsync(1);
        var node = cluster[0];
        Assert.Null(await node.SubmitAsync("before"));

        // From now on every write to a file fails.
        node.Process.LimitFileSize(0);
        await Assert.ThrowsAsync<RpcException>(
            () => node.Api.SubmitAsync(new JobSpec { Id = "after", Type = "t" }));

        Assert.Equal(70, (await node.Process.EndAsync()).ExitCode);
        Assert.True(node.Process.HasLogged(LogEvent.ReplicatedLogFailed, "70"), node.Process.Text);
        MessageAssert.HasLine(node.Process.Text, "schedd:", "70");

        node.Start();
        await cluster.LeaderAsync();
        Assert.True(await node.HasAsync("before"));
    }

    [Fact]
    public async Task A_store_write_failure_exits_with_70()
    {
        string[] often = ["--checkpoint-entries", "1", "--checkpoint-min-interval-ms", "0"];
        using var cluster = await ScheddCluster.StartAsync(1, often);
        var node = cluster[0];

        // Limit files to 17 MB, which the job store's files exceed but the Raft log's files do not.
        node.Process.LimitFileSize(17 << 20);
        var acknowledged = await FillAsync(node);

        Assert.Equal(70, (await node.Process.EndAsync()).ExitCode);
        MessageAssert.HasLine(node.Process.Text, "schedd:", "write", "70");

        node.Start(often);
        await cluster.LeaderAsync();
        foreach (var id in acknowledged)
        {
            Assert.True(await node.HasAsync(id), $"{id} is gone");
        }
    }

    private static async Task<List<string>> FillAsync(ScheddNode node)
    {
        var acknowledged = new List<string>();
        var payload = ByteString.CopyFrom(new byte[64 << 10]);
        for (var i = 0; i < 100; i++)
        {
            string[] ids = [.. Enumerable.Range(0, 20).Select(j => $"j{i}-{j}")];
            try
            {
                await node.Api.SubmitManyAsync(
                    ids.Select(id => new JobSpec { Id = id, Type = "t", Payload = payload }));
            }
            catch (RpcException)
            {
                return acknowledged;
            }

            acknowledged.AddRange(ids);
        }

        throw new InvalidOperationException($"Nothing failed. It said:\n{node.Process.Text}");
    }
}
