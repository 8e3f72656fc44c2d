using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>A form does what its page offered, even if it is sent late or twice.</summary>
public sealed class StalePageTests : IAsyncLifetime
{
    private static readonly JobRequest Job = new() { Id = "j", Type = "t", Queue = "q" };

    private VirtualTimeDashboard _node = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _node = await VirtualTimeDashboard.StartAsync();

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Theory]
    [InlineData("/jobs/j", "cancel")]
    [InlineData("/jobs/j", "end")]
    [InlineData("/jobs/j", "now")]
    [InlineData("/jobs", "now")]
    public async Task A_job_that_has_died_in_the_meantime_stays_dead(string path, string action)
    {
        await _node.Client.SubmitAsync(Job, Stop);
        await _node.RunAsync("q", "No.");

        var (_, _, page) = await SendAsync(path, ("do", action), ("id", "j"));

        Assert.Matches("is dead now|Due now: 0 jobs", page);
        Assert.Equal(JobState.Dead, (await _node.Client.GetAsync("j", Stop)).State);
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_bulk_cancel_is_rejected_if_its_jobs_have_doubled_behind_a_backlog()
    {
        // Only in real time does a count take several requests.
        await using var node = new DashboardNode();
        await node.InitializeAsync();
        var job = new JobRequest { Type = "t", Queue = "q", Due = DateTimeOffset.UtcNow.AddDays(1) };
        await node.Client.SubmitManyAsync([.. Enumerable.Repeat(job, 150_000)], Stop);
        await node.Client.SubmitManyAsync([.. Enumerable.Range(0, 3).Select(i => job with { Id = $"new-{i}" })], Stop);
        using var user = new HttpUser(node.Address);

        var (_, _, page) = await user.SendAsync(
            "/jobs?part=new-&state=scheduled", ("do", "cancel-all"), ("count", "1"));

        Assert.Contains("more than twice the 1 that you confirmed", page, StringComparison.Ordinal);
        Assert.Empty(await node.Client.BulkOperations.ListAsync(Stop));
    }

    [Fact]
    public async Task A_trigger_that_is_sent_twice_starts_one_run()
    {
        await PutScheduleAsync("s");

        var first = await SendAsync("/schedules/s", ("do", "trigger"), ("operation_id", "a1"));
        var second = await SendAsync("/schedules/s", ("do", "trigger"), ("operation_id", "a1"));

        Assert.StartsWith("/jobs/", first.At.AbsolutePath, StringComparison.Ordinal);
        Assert.Equal(first.At, second.At);
    }

    [Fact]
    public async Task An_undo_that_is_done_in_part_says_so()
    {
        var schedules = _node.Client.Schedules;
        await PutScheduleAsync("a");
        await PutScheduleAsync("b");
        var (a, b) = (await PauseAsync("a"), await PauseAsync("b"));
        await schedules.ResumeAsync("b", cancellationToken: Stop);
        await PauseAsync("b");

        var page = await _node.PressAsync("/schedules", ("do", "undo"), ("change", $"{a},{b}"));

        Assert.Contains("Not done for 1 of 2", page, StringComparison.Ordinal);

        async Task<string> PauseAsync(string name) =>
            (await schedules.PauseAsync(name, cancellationToken: Stop)).Change;
    }

    [Fact]
    public async Task A_selection_of_ordered_jobs_moves_if_the_user_gives_up_their_order()
    {
        await _node.Client.Admin.PutQueueAsync("q", new() { Ordering = QueueOrdering.Block }, cancellationToken: Stop);
        await _node.Client.Admin.PutQueueAsync("other", cancellationToken: Stop);
        await _node.Client.SubmitAsync(Job with { Key = "acme" }, Stop);

        await _node.PressAsync("/jobs", ("do", "move"), ("id", "j"), ("to", "other"), ("force", "yes"));

        Assert.Equal("other", (await _node.Client.GetAsync("j", Stop)).Queue);
    }

    private async Task PutScheduleAsync(string name) => await _node.Client.Schedules.PutAsync(
        new() { Name = name, Times = new() { Cron = ["0 8 1 1 *"] }, Job = new() { Type = "t" } }, Stop);

    private async Task<(Uri At, System.Net.HttpStatusCode Status, string Text)> SendAsync(
        string path, params (string, string)[] form)
    {
        using var user = new HttpUser(_node.Address);
        return await user.SendAsync(path, form);
    }
}
