using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>The batch list and the live view of one batch.</summary>
public sealed class BatchViewTests : IAsyncLifetime
{
    private const string Name = "import:<1>";
    private const string Queue = "rows";

    private static readonly string Path = $"/batches/{Uri.EscapeDataString(Name)}";

    private VirtualTimeDashboard _node = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _node = await VirtualTimeDashboard.StartAsync();

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task The_page_shows_the_rate_and_the_failures_and_cancels_the_batch()
    {
        await SubmitAsync(10);
        await _node.RunAsync(Queue);
        var dead = await _node.RunAsync(Queue, "Bad row");
        _node.Node.MoveTo(VirtualTimeDashboard.Start.AddSeconds(20));

        var batch = await _node.Client.Batches.GetAsync(Name, Stop);
        var html = await _node.ReadAsync(Path);

        Assert.Equal(
            (Queue, 0.1, TimeSpan.FromSeconds(20), VirtualTimeDashboard.Start.AddSeconds(100)),
            (batch.Queue, batch.JobsPerSecond, batch.RateWindow, batch.EstimatedFinishAt));
        MessageAssert.Has(
            DashboardNode.TextOf(html), "2 of 10", "6 a minute", DurationFormat.Short(TimeSpan.FromSeconds(20)),
            DurationFormat.Short(TimeSpan.FromSeconds(80)), "Bad row");
        Assert.Contains($"/jobs/{Uri.EscapeDataString(dead)}", DashboardNode.LinksOf(html));
        Assert.Contains($"{Path}?ask=cancel", DashboardNode.LinksOf(await _node.ReadAsync("/batches")));

        await _node.PressAsync(Path, ("do", "cancel"));

        Assert.Equal(BatchState.Cancelled, (await _node.Client.Batches.GetAsync(Name, Stop)).State);
        Assert.DoesNotContain(
            DashboardNode.LinksOf(await _node.ReadAsync(Path)),
            static link => link.Contains("ask=", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_retry_includes_unknown_jobs_only_after_confirmation()
    {
        await SubmitAsync(2);
        var dead = await _node.RunAsync(Queue, "Bad row");
        var unknown = await _node.InterruptAsync(Queue);
        Assert.Contains("name=\"double\"", await _node.ReadAsync($"{Path}?ask=retry"), StringComparison.Ordinal);

        await RetryAsync();

        Assert.Equal(dead, await _node.RunAsync(Queue));
        Assert.Equal(JobState.Unknown, (await _node.Client.GetAsync(unknown, Stop)).State);

        await RetryAsync(("double", "yes"));

        Assert.Equal(unknown, await _node.RunAsync(Queue));
        Assert.False((await _node.Client.Batches.GetAsync(Name, Stop)).HasFailed);
    }

    [Fact]
    public async Task A_failed_batch_can_be_accepted()
    {
        await SubmitAsync(1);
        await _node.RunAsync(Queue, "Bad row");
        Assert.Contains($"{Path}?ask=accept", DashboardNode.LinksOf(await _node.ReadAsync(Path)));

        await _node.PressAsync(Path, ("do", "accept"));

        Assert.True((await _node.Client.Batches.GetAsync(Name, Stop)).IsAccepted);
    }

    private async Task RetryAsync(params (string Name, string Value)[] fields)
    {
        await _node.PressAsync(Path, [("do", "retry"), .. fields]);
        await Raft.Eventually.HoldsAsync(
            async () => (await _node.Client.BulkOperations.ListAsync(Stop))
                .All(static operation => operation.State == BulkOperationState.Done),
            "the retry has finished");
    }

    private async Task SubmitAsync(int rows)
    {
        await _node.Client.Batches.OpenAsync(Name, cancellationToken: Stop);
        var row = new JobRequest { Batch = Name, Type = "row", Queue = Queue, Delivery = Delivery.AtMostOnce };
        await _node.Client.SubmitManyAsync([.. Enumerable.Range(0, rows).Select(i => row with { Id = $"{i}" })], Stop);
        await _node.Client.Batches.CloseAsync(Name, Stop);
    }
}
