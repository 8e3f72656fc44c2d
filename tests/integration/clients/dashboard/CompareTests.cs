using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>The page that compares a failed run with the last successful run.</summary>
public sealed class CompareTests(DashboardNode node) : IClassFixture<DashboardNode>
{
    private const string Queue = "compared";

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_failed_run_shows_what_changed_since_the_last_success()
    {
        var schedule = new ScheduleRequest
        {
            Name = "invoice-export",
            Times = ScheduleTimes.Daily(new TimeOnly(3, 0)),
            Job = new JobRequest { Type = "export", Queue = Queue, Payload = "1911 orders"u8.ToArray() },
        };
        await node.Client.Schedules.PutAsync(schedule, Stop);
        await RunAsync("4.18.0", "page 1\n1911 invoices written", JobResult.Success());
        await node.Client.Schedules.PutAsync(
            schedule with { Job = schedule.Job with { Payload = "2044 orders"u8.ToArray() } }, Stop);

        var failed = await RunAsync("4.18.1", "page 1\norder 17 has no number", JobResult.Fail("No number."));

        foreach (var from in new[] { $"/jobs/{Uri.EscapeDataString(failed)}", "/schedules/invoice-export" })
        {
            Assert.Contains(
                $"href=\"/compare/{Uri.EscapeDataString(failed)}\"", await node.ReadAsync(from),
                StringComparison.Ordinal);
        }

        var html = await node.ReadAsync($"/compare/{Uri.EscapeDataString(failed)}");
        var text = DashboardNode.TextOf(html);
        Assert.Contains("Different since then: worker version, payload.", text, StringComparison.Ordinal);
        Assert.Contains(" 4.18.0 4.18.1 ", text, StringComparison.Ordinal);
        Assert.Contains("Definition the same", text, StringComparison.Ordinal);
        Assert.Contains("<ins>1911 orders</ins>", html, StringComparison.Ordinal);
        Assert.Contains("<del>order 17 has no number</del>", html, StringComparison.Ordinal);
        Assert.DoesNotContain("<del>page 1</del>", html, StringComparison.Ordinal);
        Assert.Contains("Worker version: 4.18.1, but 4.18.0 when it succeeded", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_job_without_an_earlier_success_has_no_comparison()
    {
        await node.Client.SubmitAsync(new JobRequest { Id = "first-one", Type = "t", Queue = "nobody" }, Stop);

        var html = await node.ReadAsync("/compare/first-one");

        Assert.Contains("href=\"/jobs/first-one\"", html, StringComparison.Ordinal);
        Assert.DoesNotContain("<table", html.Split("<main")[1].Split("</main>")[0], StringComparison.Ordinal);
    }

    /// <summary>Triggers the schedule once on a worker of the given version. Returns the job ID.</summary>
    private async Task<string> RunAsync(string version, string output, JobResult result)
    {
        await using var worker = new ReleasedWorker(node.Endpoint, Queue, version, output, result);
        var run = await node.Client.Schedules.TriggerAsync("invoice-export", cancellationToken: Stop);
        await Raft.Eventually.HoldsAsync(
            async () => (await node.Client.GetAsync(run.Id, Stop)).FinishedAt is not null, "the run has ended");
        return run.Id;
    }
}
