using Google.Protobuf.WellKnownTypes;
using Sched.Sdk;
using Sched.Tests.Simulator;
using Sched.Tests.Simulator.Plan;
using Xunit;

namespace Sched.Tests.Simulation.World;

/// <summary>Tests named calendars on a simulated cluster, whose clock starts at noon on Sunday, 1 March 2026.</summary>
public sealed class CalendarTests
{
    private static readonly DateTimeOffset Sunday = new(2026, 3, 1, 12, 1, 0, TimeSpan.Zero);
    private static readonly DateTimeOffset Monday = Sunday.AddDays(1);

    [Fact]
    public void A_moved_occurrence_runs_once_although_the_calendar_and_the_leader_change() =>
        Simulator.World.Play(async script =>
        {
            var api = ApiOf(script);
            await api.PutCalendarAsync(NewCalendar("2026-03-02"));
            Assert.Null(await PutAsync(script, "1 12 * * MON", V1.NonBusinessDayPolicy.Previous));
            var ran = new TaskCompletionSource<DateTimeOffset?>();
            _ = new JobWorker(script.WorkerOptions, (job, _) =>
            {
                ran.SetResult(job.ScheduledFireTime);
                return ValueTask.FromResult(JobResult.Success());
            }).RunAsync(CancellationToken.None);

            Assert.Equal(Monday, await ran.Task);
            Assert.InRange(script.Time.GetUtcNow(), Sunday, Sunday.AddSeconds(1));
            await api.PutCalendarAsync(NewCalendar());
            script.InjectIntoLeader(FaultKind.CrashNode);
            await script.WaitAsync(TimeSpan.FromSeconds(10));

            var schedule = await api.GetScheduleAsync(new() { Name = "s" });
            Assert.Equal(1, Assert.Single(schedule.Totals).Count);
            Assert.Equal(Monday.AddDays(7), schedule.Next[0].Due.ToDateTimeOffset());
        });

    [Theory]
    [InlineData(V1.NonBusinessDayPolicy.Next, 1)]
    [InlineData(V1.NonBusinessDayPolicy.Previous, -1)]
    [InlineData(V1.NonBusinessDayPolicy.Skip, null)]
    public void A_dry_run_shows_the_move_that_a_put_makes(V1.NonBusinessDayPolicy policy, int? days) =>
        Simulator.World.Play(async script =>
        {
            var api = ApiOf(script);
            Assert.True((await api.PutCalendarAsync(NewCalendar())).Created);
            Assert.Null(await PutAsync(script, "1 12 * * MON", policy));
            var request = NewCalendar("2026-03-02");
            DateTimeOffset? moved = days is { } by ? Monday.AddDays(by) : null;

            request.ValidateOnly = true;
            var change = Assert.Single((await api.PutCalendarAsync(request)).Changes);
            Assert.Equal((Monday, moved), (change.Before.ToDateTimeOffset(), change.After?.ToDateTimeOffset()));
            Assert.Equal(Monday, await NextDueAsync());

            request.ValidateOnly = false;
            Assert.False((await api.PutCalendarAsync(request)).Unchanged);
            Assert.Equal(moved ?? Monday.AddDays(7), await NextDueAsync());
            Assert.True((await api.PutCalendarAsync(request)).Unchanged);

            async Task<DateTimeOffset> NextDueAsync() =>
                (await api.GetScheduleAsync(new() { Name = "s" })).Next[0].Due.ToDateTimeOffset();
        });

    [Fact]
    public void A_calendar_must_exist_for_as_long_as_a_schedule_uses_it() => Simulator.World.Play(async script =>
    {
        var (api, named) = (ApiOf(script), new V1.CalendarRequest { Name = "c" });
        Assert.Equal("CALENDAR_NOT_FOUND", (await PutAsync(script, "@daily", default))?.Reason);
        await api.PutCalendarAsync(NewCalendar("2026-12-24/2026-12-26"));
        Assert.Null(await PutAsync(script, "@daily", default));

        Assert.Equal("CALENDAR_IN_USE", await ReasonOfAsync(api.DeleteCalendarAsync(named).ResponseAsync));
        var calendar = await api.GetCalendarAsync(named);
        Assert.Equal(("2026-12-26", "s"), (calendar.LastDate, Assert.Single(calendar.Schedules)));
        Assert.Equal(1, Assert.Single((await api.ListCalendarsAsync(new())).Calendars).ScheduleCount);

        Assert.True((await api.DeleteSchedulesAsync(new() { Names = { "s" } })).Results[0].Changed.Existed);
        Assert.False((await api.DeleteSchedulesAsync(new() { Names = { "s" } })).Results[0].Changed.Existed);
        Assert.True((await api.DeleteCalendarAsync(named)).Existed);
        Assert.False((await api.DeleteCalendarAsync(named)).Existed);
        Assert.Equal("CALENDAR_NOT_FOUND", await ReasonOfAsync(api.GetCalendarAsync(named).ResponseAsync));
    });

    [Fact]
    public void Invalid_calendars_and_schedules_are_rejected() => Simulator.World.Play(async script =>
    {
        V1.CalendarSpec[] calendars =
        [
            new(), new() { Name = "c", Dates = { "Christmas" } }, new() { Name = "c", Weekend = { "none", "SAT" } },
            new() { Name = "c", Weekend = { "MON", "TUE", "WED", "THU", "FRI", "SAT", "SUN" } },
            new() { Name = "c", Dates = { "2026-01-01/2027-06-01" } }, new() { Name = "c", Dates = { "1969-12-25" } },
        ];
        foreach (var calendar in calendars)
        {
            var call = ApiOf(script).PutCalendarAsync(new() { Calendar = calendar }).ResponseAsync;
            Assert.Equal(ErrorReasons.InvalidField, await ReasonOfAsync(call));
        }

        await ApiOf(script).PutCalendarAsync(new() { Calendar = new() { Name = "c" } });
        var twice = await PutAsync(script, "0 9,17 * * *", V1.NonBusinessDayPolicy.Next);
        Assert.Equal(ErrorReasons.InvalidField, twice?.Reason);
        Assert.Equal(ErrorReasons.NeverFires, (await PutAsync(script, "0 9 * * SUN", default))?.Reason);
    });

    [Fact]
    public void A_backfill_of_a_moving_schedule_starts_one_run_per_business_day() =>
        Simulator.World.Play(async script =>
        {
            await script.Client.Calendars.PutAsync(new() { Name = "c", Dates = ["2026-02-23"] });
            Assert.Null(await PutAsync(script, "0 9 * * *", V1.NonBusinessDayPolicy.Next));
            var ran = new List<int>();
            _ = new JobWorker(script.WorkerOptions, (job, _) =>
            {
                ran.Add(job.ScheduledFireTime!.Value.Day);
                return ValueTask.FromResult(JobResult.Success());
            }).RunAsync(CancellationToken.None);

            // The last weekend moves into the future, where the schedule itself runs it.
            await ApiOf(script).BackfillScheduleAsync(new()
            {
                Name = "s",
                OperationId = "b",
                From = Sunday.AddDays(-10).ToTimestamp(),
                To = Sunday.AddHours(-1).ToTimestamp(),
            });
            await script.WaitAsync(TimeSpan.FromSeconds(10));

            Assert.Equal([20, 24, 25, 26, 27], ran);
        });

    [Theory]
    [InlineData(V1.NonBusinessDayPolicy.Skip, 0)]
    [InlineData(V1.NonBusinessDayPolicy.Next, 1)]
    public void The_timeline_of_a_paused_schedule_uses_its_calendar(V1.NonBusinessDayPolicy policy, long runs) =>
        Simulator.World.Play(async script =>
        {
            var api = ApiOf(script);
            await api.PutCalendarAsync(NewCalendar("2026-03-01"));
            Assert.Null(await PutAsync(script, "0 13 * * SUN", policy));
            await script.Client.Schedules.PauseManyAsync(["s"]);

            Assert.Equal((0L, runs), (await CountAsync(Sunday), await CountAsync(Monday)));

            async Task<long> CountAsync(DateTimeOffset from)
            {
                var timeline = await api.GetScheduleTimelineAsync(
                    new() { From = from.ToTimestamp(), To = from.AddHours(2).ToTimestamp() });
                return timeline.Runs.Count + timeline.Others;
            }
        });

    private static V1.ScheduleService.ScheduleServiceClient ApiOf(ScriptContext script) => new(script.Client.Invoker);

    private static V1.PutCalendarRequest NewCalendar(params string[] dates) =>
        new() { Calendar = new() { Name = "c", Dates = { dates }, Weekend = { "none" } } };

    private static async Task<string> ReasonOfAsync(Task call) =>
        (await Assert.ThrowsAnyAsync<SchedException>(() => call)).Reason;

    private static async Task<V1.ItemError?> PutAsync(ScriptContext script, string cron, V1.NonBusinessDayPolicy policy)
    {
        var times = new V1.ScheduleTimes { Cron = { cron }, Calendar = "c", NonBusinessDay = policy };
        var put = new V1.PutSchedule { Schedule = new() { Name = "s", Times = times, Job = new() { Type = "t" } } };
        return (await ApiOf(script).PutSchedulesAsync(new() { Schedules = { put } })).Results[0].Error;
    }
}
