using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>The schedule health page, which covers eight weeks.</summary>
public sealed class HealthPageTests(DashboardNode node) : IClassFixture<DashboardNode>
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_health_page_shows_the_change_that_preceded_a_failure()
    {
        var schedule = new ScheduleRequest
        {
            Name = "tax-rates",
            Times = new ScheduleTimes { Every = ["1s"] },
            Job = new JobRequest { Type = "export", Queue = "rates", Retry = new RetryPolicy { MaxAttempts = 1 } },
        };
        await node.Client.Schedules.PutAsync(schedule, Stop);
        await node.Client.Schedules.PutAsync(
            schedule with { Name = "later", Times = new ScheduleTimes { At = ["2050-01-01T00:00:00Z"] } }, Stop);

        await WorkAsync("1.0", JobResult.Success(), static found => found.LastSuccess is not null);
        await WorkAsync("2.0", JobResult.Fail("No rates."), static found => found.HasLastRunFailed);

        var text = DashboardNode.TextOf(await node.ReadAsync("/schedule-health"));
        Assert.Contains("One schedule is failing This changed just before one of them failed: workers 1.0 → 2.0.", text,
            StringComparison.Ordinal);
        Assert.Matches("tax-rates .*Failing since .* Changed just before: workers 1.0 → 2.0. The worst 1 of 2. ", text);

        async Task WorkAsync(string version, JobResult result, Predicate<ScheduleInfo> isEnd)
        {
            await using var worker = new ReleasedWorker(node.Endpoint, "rates", version, "", result);
            await Raft.Eventually.HoldsAsync(
                async () => isEnd(await node.Client.Schedules.GetAsync(schedule.Name, Stop)), "the run has ended");
        }
    }
}
