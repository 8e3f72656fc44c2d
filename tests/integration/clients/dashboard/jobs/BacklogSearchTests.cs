using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>One key's or one parent's jobs are found without reading the others.</summary>
public sealed class BacklogSearchTests : IAsyncLifetime
{
    private VirtualTimeDashboard _node = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _node = await VirtualTimeDashboard.StartAsync();

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task A_search_for_a_key_reads_only_its_jobs_in_every_state_and_queue()
    {
        var job = new JobRequest { Type = "t", Queue = "q", Key = "acme" };
        await AddOtherJobsAsync();
        await _node.Client.SubmitAsync(job with { Id = "succeeded" }, Stop);
        await _node.RunAsync("q");
        await _node.Client.SubmitAsync(job with { Id = "cancelled" }, Stop);
        await _node.RunAsync("q", "No.");
        await _node.Client.CancelAsync("cancelled", cancellationToken: Stop);
        await _node.Client.SubmitAsync(job with { Id = "scheduled", Due = _node.Node.Now.AddDays(1) }, Stop);
        await _node.Client.SubmitAsync(job with { Id = "moved" }, Stop);
        await _node.Client.SubmitAsync(job with { Id = "moved-and-done" }, Stop);
        await _node.Client.MoveAsync("moved", "other", cancellationToken: Stop);
        await _node.Client.MoveAsync("moved-and-done", "third", cancellationToken: Stop);
        await _node.RunAsync("third");
        await AddOtherJobsAsync();

        await AssertFindsAsync(
            new() { Key = "acme" }, "cancelled", "moved", "moved-and-done", "scheduled", "succeeded");
        await AssertFindsAsync(new() { Key = "acme", States = [JobState.Scheduled] }, "scheduled");
        Assert.Contains("/keys/acme?queue=q", DashboardNode.LinksOf(await _node.ReadAsync("/search?q=acme")));
    }

    [Fact]
    public async Task The_family_of_a_finished_parent_is_read_from_its_groups()
    {
        await _node.Client.SubmitAsync(new JobRequest { Id = "doc", Type = "t", Queue = "docs" }, Stop);
        await RunChildAsync("docs", "part");
        await AddOtherJobsAsync();
        await RunChildAsync("part", "page");
        var page = await _node.RunAsync("page");
        var part = await _node.RunAsync("part");
        await _node.RunAsync("docs");
        await AddOtherJobsAsync();

        await AssertFindsAsync(new() { Parent = "doc", DirectChildren = true }, part);
        await AssertFindsAsync(new() { Parent = "doc" }, part, page);
    }

    [Fact]
    public async Task A_dead_job_is_found_by_its_unique_key_and_a_batch_by_its_name()
    {
        await _node.Client.SubmitAsync(
            new JobRequest { Id = "j", Type = "t", Queue = "q", Unique = new() { Key = "order-2001" } }, Stop);
        await _node.RunAsync("q", "No.");
        await _node.Client.Batches.OpenAsync("import-7", cancellationToken: Stop);

        Assert.Contains("/jobs/j", DashboardNode.LinksOf(await _node.ReadAsync("/search?q=order-2001")));
        Assert.Contains("/batches/import-7", DashboardNode.LinksOf(await _node.ReadAsync("/search?q=import-7")));
    }

    // Some wait and some have finished, with other keys and without any.
    private async Task AddOtherJobsAsync()
    {
        var job = new JobRequest { Type = "t", Queue = "other", Due = _node.Node.Now.AddDays(1) };
        var added = await _node.Client.SubmitManyAsync(
            [.. Enumerable.Range(0, 3_000).Select(i => job with { Key = i % 2 == 0 ? $"key-{i}" : "" })], Stop);
        await _node.Client.CancelManyAsync(
            [.. added.Take(1_500).Select(static each => each.Id)], cancellationToken: Stop);
    }

    private async Task RunChildAsync(string parentQueue, string queue)
    {
        var parent = await _node.LeaseAsync(parentQueue);
        var request = new V1.RunChildrenRequest { Lease = parent.Lease, Name = queue, Count = 1 };
        request.Jobs.Add(new V1.JobSpec { Type = "t", Queue = queue });
        await new V1.WorkerService.WorkerServiceClient(_node.Node.Connect())
            .RunChildrenAsync(request, cancellationToken: Stop);
    }

    private async Task AssertFindsAsync(JobFilter filter, params string[] ids)
    {
        var page = await _node.Client.ListPageAsync(filter, cancellationToken: Stop);

        Assert.Equal(ids.Order(), page.Jobs.Select(static job => job.Id).Order());
        Assert.Empty(page.NextPageToken);
        Assert.InRange(page.Scanned, ids.Length, 10);
    }
}
