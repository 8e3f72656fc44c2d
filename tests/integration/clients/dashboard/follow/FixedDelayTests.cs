using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Testing;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>A schedule with a fixed delay in an application, in previews and on the dashboard.</summary>
public sealed class FixedDelayTests
{
    private static readonly DateTimeOffset Start = VirtualTimeDashboard.Start;

    private static readonly ScheduleRequest Poll = new()
    {
        Name = "poll",
        Times = new ScheduleTimes { FixedDelay = "5m" },
        Job = new JobRequest { Type = "poll" },
    };

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_declared_schedule_runs_at_startup_and_after_each_delay()
    {
        var (application, runs) = (Host.CreateEmptyApplicationBuilder(new() { ApplicationName = "a" }), new Runs());
        application.Services.AddSingleton(runs);
        application.AddSched(new JobCatalog().Add<Poller>());
        await using var sched = await SchedTest.StartAsync(application, Start);

        await sched.AdvanceAsync(TimeSpan.FromMinutes(12));

        Assert.Equal([0, 5, 10], runs.Minutes);
    }

    [Fact]
    public async Task While_a_run_is_active_no_next_run_is_forecast_and_no_backfill_is_offered()
    {
        await using var node = await VirtualTimeDashboard.StartAsync();
        var preview = (await node.Client.Schedules.PutManyAsync([Poll], validateOnly: true, Stop))[0];
        await node.Client.Schedules.PutAsync(Poll with { Times = new ScheduleTimes { Cron = ["@yearly"] } }, Stop);
        Assert.Contains("backfill", await node.ReadAsync("/schedules/poll"), StringComparison.Ordinal);

        await node.Client.Schedules.PutAsync(Poll, Stop);
        node.Node.MoveTo(Start.AddSeconds(1));
        await node.LeaseAsync("default");
        node.Node.MoveTo(Start.AddMinutes(20));

        Assert.Equal(["earliest"], preview.Next.Select(static next => next.Reason).Distinct());
        var page = await node.ReadAsync("/schedules/poll");
        Assert.DoesNotContain("backfill", page, StringComparison.Ordinal);
        Assert.Contains("after the active run", page, StringComparison.Ordinal);
        Assert.Contains("after the active run", await node.ReadAsync("/schedules"), StringComparison.Ordinal);
        var timeline = await new V1.ScheduleService.ScheduleServiceClient(node.Client.Invoker)
            .GetScheduleTimelineAsync(new() { From = Start.ToTimestamp() }, cancellationToken: Stop);
        Assert.Single(timeline.Runs, static run => run.Schedule == "poll");
    }

    internal sealed class Runs
    {
        public List<int> Minutes { get; } = [];
    }

    [FixedDelay("5m")]
    internal sealed class Poller(Runs runs) : IJob
    {
        public Task RunAsync(JobContext job, CancellationToken cancellationToken)
        {
            runs.Minutes.Add((int)(job.ScheduledFireTime!.Value - Start).TotalMinutes);
            return Task.CompletedTask;
        }
    }
}
