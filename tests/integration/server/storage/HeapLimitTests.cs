using Grpc.Core;
using Sched.Tests.Integration.Raft;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>A limit on the managed heap causes back-pressure, like the limit of a cgroup.</summary>
[Trait("Category", "Scheduled")]
public sealed class HeapLimitTests
{
    private const int JobsPerRequest = 1_000;

    [Fact]
    public async Task A_node_at_its_heap_limit_rejects_jobs_and_can_restart_and_finish_all_accepted_jobs()
    {
        using var cluster = new ScheddCluster(1);
        var node = cluster[0];
        node.Environment["DOTNET_GCHeapHardLimit"] = $"{200 << 20:x}";
        node.Start("--bootstrap");
        await cluster.LeaderAsync();
        var accepted = 0;

        var error = await Assert.ThrowsAsync<RpcException>(async () =>
        {
            for (; ; accepted += JobsPerRequest)
            {
                await node.Api.SubmitManyAsync(Enumerable.Range(accepted, JobsPerRequest).Select(
                    static number => new JobSpec { Id = $"job-{number}", Key = $"key-{number}", Type = "t" }));
            }
        });

        Assert.True(error.StatusCode == StatusCode.ResourceExhausted, node.Process.Text);
        Assert.Equal("MEMORY_FULL", Rejection.Of(error).Reason);
        node.Process.Kill();
        node.Start();
        Assert.Equal(accepted, (await (await cluster.LeaderAsync()).Api.GetClusterAsync()).UnfinishedJobs);

        await node.Api.ChangeAsync(new() { Id = "all", Filter = new() { Queue = "default" }, Cancel = new() });
        await Eventually.HoldsAsync(
            async () => (await node.Api.GetClusterAsync()).UnfinishedJobs == 0, "all jobs are cancelled",
            TimeSpan.FromMinutes(10));
    }
}
