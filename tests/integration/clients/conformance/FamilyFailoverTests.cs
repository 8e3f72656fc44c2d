using System.Diagnostics;
using System.Text.Json;
using Sched.Sdk;
using Sched.Tests.Integration.Raft;
using Xunit;

namespace Sched.Tests.Integration.Conformance;

/// <summary>Large families on three nodes, while the leader and the .NET worker process are killed.</summary>
[Trait("Category", "Scheduled")]
public sealed class FamilyFailoverTests : IAsyncLifetime
{
    private const string Root = "root";
    private const string Worker = "dotnet";

    private static readonly JobFilter Leaves = new() { Type = "add" };
    private static readonly JobFilter Live = new() { States = [JobState.Scheduled, JobState.Ready, JobState.Leased] };
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);

    private readonly ConformanceCluster _cluster = new();
    private readonly Stopwatch _elapsed = new();
    private readonly List<Driver> _workers = [];

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private SchedClient Client => _cluster.Observer;

    public ValueTask InitializeAsync() => _cluster.InitializeAsync();

    public async ValueTask DisposeAsync()
    {
        try
        {
            if (TestContext.Current.TestState?.Result == TestResult.Failed && _workers.Count > 0)
            {
                await ReportStateAsync();
            }
        }
        finally
        {
            await _cluster.DisposeAsync();
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Each_of_10_000_children_is_created_once_and_the_results_are_in_order(bool killsLeaderFirst)
    {
        const int count = 10_000;
        await SubmitRootAsync(count, depth: 0);

        await WaitForAsync(Leaves, 1, "children exist");
        await (killsLeaderFirst ? KillLeaderAsync() : KillWorkerAsync());
        await WaitForAsync(Leaves with { States = [JobState.Succeeded] }, count / 2, "children have succeeded");
        await (killsLeaderFirst ? KillWorkerAsync() : KillLeaderAsync());

        var root = await Client.WaitAsync(Root, Stop).WaitAsync(Limit, Stop);
        Report("The parent has finished");
        Assert.True(root.State == JobState.Succeeded, $"{root.Proto}");
        Assert.Equal(
            string.Join(',', Enumerable.Range(1, count)),
            await _cluster.DriverOf(Worker).Process.WaitForOutputAfterAsync($"results {Root} "));
        var children = await Client.ListAsync(Leaves, 1_000, Stop).ToListAsync(Stop);
        Assert.Equal(Enumerable.Range(0, count), children.Select(static job => job.ChildOf!.Index).Order());
        Assert.All(
            children, static job => Assert.Equal((Root, JobState.Succeeded), (job.ChildOf!.ParentId, job.State)));
    }

    [Fact]
    public async Task A_tree_that_is_cancelled_halfway_leaves_no_live_descendant_and_creates_no_more()
    {
        const int width = 25;
        const int leaves = width * width * width;
        await SubmitRootAsync(width, depth: 2);
        await WaitForAsync(Leaves, leaves / 8, "leaves exist");

        // The cancellation meets the leases of the killed worker, and its steps must continue on the next leader.
        await KillWorkerAsync();
        await WaitForAsync(Leaves, leaves / 2, "leaves exist");
        await Client.CancelAsync(Root, cancellationToken: Stop);
        Report("The root is cancelled");
        await KillLeaderAsync();

        await Eventually.HoldsAsync(async () => await CountAsync(Live) == 0, "no job is live", Limit);
        Report("No job is live");
        var root = await Client.GetAsync(Root, Stop);
        var descendants = await Client.ListAsync(null, 1_000, Stop)
            .Where(static job => job.Id != Root).ToListAsync(Stop);
        Report(string.Join(", ", descendants.CountBy(static job => (job.Type, job.State))));
        Assert.Equal(JobState.Cancelled, root.State);
        Assert.InRange(descendants.Count(static job => job.Type == "add"), leaves / 2, leaves - 1);
        Assert.Equal(descendants.Count, await CountAsync(new JobFilter { Parent = Root }));
        Assert.Equal(
            descendants.Count,
            descendants.DistinctBy(static job => (job.ChildOf!.ParentId, job.ChildOf.Index)).Count());
        Assert.All(descendants, job =>
        {
            Assert.True(job.State is JobState.Cancelled or JobState.Succeeded, $"'{job.Id}' is {job.State}.");
            Assert.InRange(job.SubmittedAt!.Value, root.SubmittedAt!.Value, root.FinishedAt!.Value);
        });
    }

    private async Task SubmitRootAsync(int count, int depth)
    {
        _workers.Add(_cluster.DriverOf(Worker));
        await _workers[^1].OpenGateAsync("started");
        var payload = JsonSerializer.SerializeToUtf8Bytes(new { count, depth });
        _elapsed.Start();
        await Client.SubmitAsync(
            new JobRequest { Id = Root, Type = "parent", Queue = Worker, Payload = payload }, Stop);
    }

    private async Task WaitForAsync(JobFilter filter, int minimum, string what)
    {
        var count = 0L;
        await Eventually.HoldsAsync(
            async () => (count = await CountAsync(filter)) >= minimum, $"{minimum} {what}", Limit);
        Report($"{count} {what}");
    }

    private async Task<long> CountAsync(JobFilter filter) =>
        (await Client.CountAsync(filter, cancellationToken: Stop)).Total;

    private async Task KillLeaderAsync()
    {
        var leader = await _cluster.Cluster.LeaderAsync();
        await leader.Process.KillAsync();
        Report("The leader is killed");
        leader.Start(_cluster.Settings);
    }

    private async Task KillWorkerAsync()
    {
        await _cluster.DriverOf(Worker).Process.KillAsync();
        Report("The worker is killed");
        _workers.Add(_cluster.DriverOf(Worker));
    }

    // A timeout alone does not tell whether the worker, the cluster or a job is stuck. The logs come first, because the
    // requests fail without a leader.
    private async Task ReportStateAsync()
    {
        var worker = _workers[^1].Process;
        var lines = worker.Text.Split('\n').Where(static line => !line.StartsWith("run ", StringComparison.Ordinal));
        Report($"The worker {(worker.HasExited ? "has exited" : "is running")}:\n{string.Join('\n', lines)}");
        foreach (var node in _cluster.Cluster.Nodes)
        {
            Report($"The log of {node.Address}:\n{node.Process.Text}");
        }

        Report($"The root is {(await Client.GetAsync(Root, Stop)).Proto}");
        Report($"{await CountAsync(Live)} jobs are live");
        await foreach (var job in Client.ListAsync(Live, 10, Stop).Take(10))
        {
            Report($"{job.Proto}");
        }
    }

    private void Report(string what) =>
        TestContext.Current.TestOutputHelper!.WriteLine($"{_elapsed.Elapsed.TotalSeconds:F1} s: {what}.");
}
