using Sched.Sdk;
using Sched.Tests.Integration.Raft;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>The overview shows dead jobs even if other jobs in their queue succeed.</summary>
public sealed class DeadJobsTests(DashboardNode node) : IClassFixture<DashboardNode>
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_overview_groups_dead_jobs_by_error_until_they_are_requeued()
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var isFull = true;
        var options = new JobWorkerOptions { Endpoints = [node.Endpoint], Queues = ["mixed"] };
        var working = new JobWorker(options, (job, _) => ValueTask.FromResult(
            isFull && job.Type == "write" ? JobResult.Fail("disk full") : JobResult.Success())).RunAsync(stop.Token);
        var good = new JobRequest { Type = "read", Queue = "mixed" };
        await node.Client.SubmitManyAsync([good with { Type = "write" }, good with { Type = "write" }, good], Stop);

        await ShowsAsync(
            "One issue needs attention", "2 × disk full write in mixed", "All dead, non-retryable.", "Requeue…");

        isFull = false;
        await foreach (var job in node.Client.ListAsync(new JobFilter { Failed = true }, cancellationToken: Stop))
        {
            await node.Client.RequeueAsync(job.Id, cancellationToken: Stop);
        }

        await ShowsAsync("All is well");

        await stop.CancelAsync();
        await working;
    }

    [Fact]
    public async Task A_list_filtered_by_error_shows_the_error_once_and_the_differences_per_row()
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var options = new JobWorkerOptions { Endpoints = [node.Endpoint], Queues = ["flaky"], Name = "worker-7" };
        var working = new JobWorker(options, static (_, _) => ValueTask.FromResult(JobResult.Retry("no answer")))
            .RunAsync(stop.Token);
        var job = new JobRequest { Type = "call", Queue = "flaky", Retry = new() { Delays = [TimeSpan.FromHours(1)] } };
        await node.Client.SubmitManyAsync([job with { Key = "key-1" }, job with { Key = "key-2" }], Stop);
        string? link = null;
        await Eventually.HoldsAsync(
            async () =>
            {
                var html = await node.ReadAsync("/jobs?queue=flaky&state=errors");
                link = Array.Find(
                    DashboardNode.LinksOf(html), static to => to.Contains("error=", StringComparison.Ordinal));
                return DashboardNode.TextOf(html).Contains("2 × no answer", StringComparison.Ordinal);
            },
            "both have failed");

        var text = DashboardNode.TextOf(await node.ReadAsync(link!));

        Assert.Equal(2, text.Split("no answer").Length);
        Assert.Matches("key-1 worker-7 .* key-2 worker-7|key-2 worker-7 .* key-1 worker-7", text);
        await stop.CancelAsync();
        await working;
    }

    private Task ShowsAsync(params string[] texts) => Eventually.HoldsAsync(
        async () =>
        {
            var shown = DashboardNode.TextOf(await node.ReadAsync("/"));
            return texts.All(text => shown.Contains(text, StringComparison.Ordinal));
        },
        $"the overview shows: {string.Join(", ", texts)}");
}
