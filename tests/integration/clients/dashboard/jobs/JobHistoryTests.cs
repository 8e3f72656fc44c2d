using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>A job's page shows what was recorded, and says what will really happen.</summary>
public sealed class JobHistoryTests : IAsyncLifetime
{
    private static readonly JobRequest Job = new() { Id = "j", Type = "t", Queue = "q", Key = "acme" };

    private VirtualTimeDashboard _node = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private V1.WorkerService.WorkerServiceClient Workers => new(_node.Node.Connect());

    public async ValueTask InitializeAsync() => _node = await VirtualTimeDashboard.StartAsync();

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Theory]
    [InlineData("retry", "Attempt 1 failed after 2s")]
    [InlineData("fail", "Attempt 1 failed after 2s")]
    [InlineData("snooze", "A start was snoozed after 2s")]
    [InlineData("none", "Attempt 1 was force cancelled after 42s")]
    public async Task A_cancelled_job_shows_its_only_attempt_with_its_real_duration(string ack, string expected)
    {
        await _node.Client.SubmitAsync(Job with { Retry = new() { Backoff = TimeSpan.FromHours(1) } }, Stop);
        var lease = await _node.LeaseAsync("q");
        _node.Node.MoveTo(_node.Node.Now.AddSeconds(2));
        if (ack != "none")
        {
            await Workers.AckLeaseAsync(AckOf(ack, lease.Lease), cancellationToken: Stop);
        }

        _node.Node.MoveTo(_node.Node.Now.AddSeconds(40));
        await _node.Client.CancelAsync("j", force: true, cancellationToken: Stop);

        var text = await ReadAsync("/jobs/j");
        Assert.Matches($"Cancelled .*{expected}", text);
        Assert.DoesNotMatch(" after .* after ", text);
        Assert.Equal(lease.FencingToken, Assert.Single((await _node.Client.GetAsync("j", Stop)).History).FencingToken);
    }

    [Fact]
    public async Task A_job_that_was_cancelled_before_its_time_never_became_due()
    {
        await _node.Client.SubmitAsync(Job with { Due = _node.Node.Now.AddSeconds(5) }, Stop);
        await _node.Client.CancelAsync("j", cancellationToken: Stop);
        _node.Node.MoveTo(_node.Node.Now.AddMinutes(1));

        Assert.DoesNotMatch(@"\d Due (\d.* )?Submitted", await ReadAsync("/jobs/j"));
    }

    [Fact]
    public async Task A_triggered_run_says_so()
    {
        await _node.Client.Schedules.PutAsync(
            new() { Name = "s", Times = new() { Cron = ["0 8 1 1 *"] }, Job = new() { Type = "t" } }, Stop);

        var page = await _node.PressAsync("/schedules/s", ("do", "trigger"));

        Assert.Contains("Triggered by hand", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_job_that_was_asked_to_stop_says_so_and_does_not_offer_it_again()
    {
        await _node.Client.SubmitAsync(Job, Stop);
        await _node.LeaseAsync("q");

        var text = DashboardNode.TextOf(await _node.PressAsync("/jobs/j", ("do", "cancel")));

        Assert.Contains("Cancelling.", text, StringComparison.Ordinal);
        Assert.DoesNotContain("Request cancellation", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_scheduled_job_of_a_paused_key_does_not_promise_to_run_and_its_cancel_asks()
    {
        await _node.Client.SubmitAsync(Job with { Due = _node.Node.Now.AddHours(1) }, Stop);
        await _node.PressAsync("/keys/acme?queue=q", ("do", "pause"));

        var page = await _node.ReadAsync("/jobs/j");

        Assert.Contains("its fairness key is paused", DashboardNode.TextOf(page), StringComparison.Ordinal);
        Assert.DoesNotMatch(@"Runs at|\d\dZ[ .]|value=""cancel""", page);
        Assert.Contains("/keys/acme?queue=q", DashboardNode.LinksOf(page));
    }

    [Fact]
    public async Task A_child_that_has_succeeded_since_is_not_shown_as_dead_and_a_finished_parent_keeps_its_counts()
    {
        await _node.Client.SubmitAsync(Job, Stop);
        var parent = await _node.LeaseAsync("q");
        var children = new V1.RunChildrenRequest { Lease = parent.Lease, Name = "ocr", Count = 1 };
        children.Jobs.Add(new V1.JobSpec { Type = "t", Queue = "ocr" });
        await Workers.RunChildrenAsync(children, cancellationToken: Stop);
        var child = await _node.RunAsync("ocr", "torn page");
        await _node.RunAsync("q", "A child has failed.");
        await _node.Client.RequeueAsync(child, cancellationToken: Stop);
        await _node.RunAsync("ocr");

        var text = await ReadAsync("/jobs/j");
        Assert.Matches("have since succeeded.* ocr 1 child 1 succeeded", text);
        Assert.DoesNotContain("torn page", text, StringComparison.Ordinal);

        await _node.Client.RequeueAsync("j", cancellationToken: Stop);
        await _node.RunAsync("q");
        Assert.Contains(
            "when this job succeeded ocr 1 child 1 succeeded", await ReadAsync("/jobs/j"), StringComparison.Ordinal);
    }

    private static V1.AckLeaseRequest AckOf(string ack, string lease) => ack switch
    {
        "retry" => new() { Lease = lease, Retry = "No." },
        "fail" => new() { Lease = lease, Fail = "No." },
        _ => new() { Lease = lease, Snooze = new() { Seconds = 3_600 } },
    };

    private async Task<string> ReadAsync(string path) => DashboardNode.TextOf(await _node.ReadAsync(path));
}
