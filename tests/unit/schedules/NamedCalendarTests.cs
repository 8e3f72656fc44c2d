using System.Globalization;
using Google.Protobuf;
using Sched.Calendar;
using Sched.Engine;
using Sched.Leader;
using Sched.Server.Schedules;
using Sched.Tests.Engine;
using Sched.Tests.Model;
using Xunit;

namespace Sched.Tests.Schedules;

/// <summary>Runs schedules with named calendars for months, with the real engine and the real planner.</summary>
public sealed class NamedCalendarTests : IDisposable
{
    private const string Berlin = "Europe/Berlin";

    // Public holidays in Berlin, and the two days on which German banks close.
    private static readonly string[] Holidays =
    [
        "2027-01-01", "2027-03-08", "2027-03-26", "2027-03-29", "2027-05-01", "2027-05-06", "2027-05-17", "2027-10-03",
        "2027-12-24/2027-12-26", "2027-12-31/2028-01-01", "2028-03-08", "2028-04-14", "2028-04-17", "2028-05-01",
        "2028-05-25", "2028-06-05", "2028-10-03", "2028-12-24/2028-12-26", "2028-12-31",
    ];

    private readonly ModelCheckedEngine _engine = new();
    private readonly ScheduleCalendar _calendar = new();
    private readonly long _epochMs = ModelCheckedEngine.Genesis.EpochUnixMs;
    private readonly List<(OccurrenceEntry Line, DateTime At)> _outcomes = [];
    private long _nowMs;
    private ulong _puts;

    public NamedCalendarTests()
    {
        _engine.Apply(0, ModelCheckedEngine.Genesis);
        _nowMs = MsOf("2027-01-01 00:00");
    }

    private (string FireTime, string At)[] Runs =>
    [
        .. _outcomes.Where(static outcome => outcome.Line.RunSeq != 0)
            .Select(outcome => (Text(LocalOf(outcome.Line.FirstFireTimeMs)), Text(outcome.At))),
    ];

    private ModelSchedule Schedule => _engine.State.Schedules[("default", "s")];

    public void Dispose() => _engine.Dispose();

    [Fact]
    public void The_last_business_day_of_each_month_is_right_for_two_years()
    {
        PutCalendar(Holidays);
        PutSchedule("0 17 L * *", V1.NonBusinessDayPolicy.Previous);

        RunUntil("2029-01-01 00:00");

        var expected = Enumerable.Range(1, 24).Select(static month =>
        {
            var day = new DateTime(2027, 1, 1, 17, 0, 0).AddMonths(month).AddDays(-1);
            var last = day;
            while (day.DayOfWeek is DayOfWeek.Saturday or DayOfWeek.Sunday || IsHoliday(day))
            {
                day = day.AddDays(-1);
            }

            return (Text(last), Text(day));
        });
        Assert.Equal(expected, Runs);
        Assert.Contains(("2027-12-31 17:00", "2027-12-30 17:00"), Runs);
    }

    [Theory]
    [InlineData(V1.NonBusinessDayPolicy.Skip, 0)]
    [InlineData(V1.NonBusinessDayPolicy.Next, 4)]
    [InlineData(V1.NonBusinessDayPolicy.Previous, 4)]
    public void A_daily_schedule_runs_once_per_business_day_over_a_clock_change(
        V1.NonBusinessDayPolicy policy, int merged)
    {
        _nowMs = MsOf("2027-03-25 00:00");
        PutCalendar(Holidays);
        PutSchedule("30 2 * * *", policy);

        RunUntil("2027-03-31 12:00");

        Assert.Equal(["2027-03-25 02:30", "2027-03-30 02:30", "2027-03-31 02:30"], Runs.Select(static run => run.At));
        Assert.All(Runs, static run => Assert.Equal(run.At, run.FireTime));
        Assert.Equal(merged, CountOf(ScheduleOutcome.Merged));
    }

    [Theory]
    [InlineData(ScheduleMisfire.Latest, ScheduleOutcome.FiredLate)]
    [InlineData(ScheduleMisfire.Skip, ScheduleOutcome.SkippedMisfire)]
    public void An_occurrence_that_is_moved_into_the_past_is_a_misfire(ScheduleMisfire misfire, ScheduleOutcome outcome)
    {
        PutCalendar();
        PutSchedule("0 9 15 1 *", V1.NonBusinessDayPolicy.Previous, misfire);
        RunUntil("2027-01-14 12:00");

        PutCalendar("2027-01-15");
        RunUntil("2027-02-01 00:00");

        Assert.Equal(outcome, Assert.Single(_outcomes).Line.Outcome);
    }

    [Theory]
    [InlineData(null, "2027-02-28 17:00", 0)]
    [InlineData("2027-01-31", "2027-02-28 17:00", 1)]
    [InlineData("2027-06-01", "2027-01-31 17:00", 0)]
    public void An_occurrence_that_is_moved_to_before_the_put_runs_only_if_the_calendar_moves_it_back(
        string? newHoliday, string firstRun, int missed)
    {
        _nowMs = MsOf("2027-01-30 18:00");
        PutEveryDayExcept("2027-01-30/2027-01-31");
        PutSchedule("0 17 L * *", V1.NonBusinessDayPolicy.Previous);
        RunUntil("2027-01-30 19:00");

        if (newHoliday is not null)
        {
            PutEveryDayExcept(newHoliday);
        }

        RunUntil("2027-03-01 00:00");
        Assert.Equal((firstRun, missed), (Runs[0].At, CountOf(ScheduleOutcome.SkippedMisfire)));

        void PutEveryDayExcept(string dates) => Apply(
            CalendarCodec.ToPutCommand(
                "default", new V1.CalendarSpec { Name = "c", Dates = { dates }, Weekend = { "none" } }));
    }

    // January 1, 2027 is a Friday. The schedule is created on the second, and the calendar changes at noon.
    [Theory]
    [InlineData(null, 4, "2027-01-05", "2027-01-06 09:00")]
    [InlineData(null, 5, "2027-01-04", "2027-01-05 09:00")]
    [InlineData("2027-01-04", 5, "2027-06-01", "2027-01-05 12:00")]
    public void The_third_business_day_runs_once_per_month_when_the_calendar_changes(
        string? oldHoliday, int changeDay, string newHoliday, string januaryRun)
    {
        _nowMs = MsOf("2027-01-02 00:00");
        PutCalendar(oldHoliday is null ? [] : [oldHoliday]);
        PutSchedule("0 9 * * *", V1.NonBusinessDayPolicy.Unspecified, businessDay: 3);
        RunUntil($"2027-01-0{changeDay} 12:00");

        PutCalendar(newHoliday);
        RunUntil("2027-03-01 00:00");

        Assert.Equal([("2027-01-31 09:00", januaryRun), ("2027-02-28 09:00", "2027-02-03 09:00")], Runs);
    }

    [Theory]
    [InlineData("0 9 * * FRI", V1.NonBusinessDayPolicy.Skip, true)]
    [InlineData("0 9 * * FRI", V1.NonBusinessDayPolicy.Next, false)]
    [InlineData("0 9 * * THU,FRI", V1.NonBusinessDayPolicy.Skip, false)]
    [InlineData("0 9 * * SAT", V1.NonBusinessDayPolicy.Skip, false)]
    public void A_schedule_is_reported_if_the_new_weekend_removes_all_its_runs(
        string cron, V1.NonBusinessDayPolicy policy, bool isReported)
    {
        var times = new V1.ScheduleTimes { Cron = { cron }, Calendar = "c", NonBusinessDay = policy };
        var preview = new CalendarChangePreview(
            BusinessCalendar.Parse([], []), BusinessCalendar.Parse([], ["FRI", "SAT"]), ZoneData.Embedded, _epochMs);

        Assert.Equal(
            isReported, preview.WouldLoseAllFutureRuns(new V1.ScheduleSpec { Name = "default/s", Times = times }));
    }

    [Fact]
    public void Days_before_1970_are_business_days_like_any_other()
    {
        var calendar = new BusinessCalendar([new DateRange(0, 0)], [DayOfWeek.Wednesday]);

        Assert.Equal((-2, 1), (calendar.BusinessDayOnOrBefore(0), calendar.BusinessDayOnOrAfter(-1)));
    }

    [Theory]
    [InlineData(V1.NonBusinessDayPolicy.Next)]
    [InlineData(V1.NonBusinessDayPolicy.Previous)]
    public void Each_occurrence_has_one_outcome_however_often_the_calendar_changes(V1.NonBusinessDayPolicy policy)
    {
        var random = new Random(7);
        PutCalendar();
        PutSchedule("0 9 * * *", policy);
        for (var change = 0; change < 300; change++)
        {
            var now = LocalOf(_nowMs).AddHours(random.Next(1, 30));
            RunUntil(Text(now));
            PutCalendar([.. Enumerable.Range(-5, 11).Where(_ => random.Next(3) == 0)
                .Select(days => Text(now.AddDays(days))[..10])]);
        }

        var days = _outcomes.SelectMany(outcome => Enumerable.Range(0, outcome.Line.Count)
            .Select(day => LocalOf(outcome.Line.FirstFireTimeMs).Date.AddDays(day))).Order().ToArray();
        Assert.Equal(days.Select(static (_, day) => new DateTime(2027, 1, 1).AddDays(day)), days);
        Assert.InRange((days[^1] - LocalOf(_nowMs)).TotalDays, -14, 14);
        Assert.True(CountOf(ScheduleOutcome.Merged) > 0 && CountOf(ScheduleOutcome.FiredLate) > 0);
    }

    [Theory]
    [InlineData("0 9 2 1 *", null)]
    [InlineData("0 9 2 1 *", V1.NonBusinessDayPolicy.Previous)]
    [InlineData("0 9 1 6 *", V1.NonBusinessDayPolicy.Next)]
    public void A_postponed_occurrence_runs_at_its_moved_time_after_a_put_of_other_times(
        string cron, V1.NonBusinessDayPolicy? policy)
    {
        PutCalendar();
        PutSchedule("0 9 2 1 *", V1.NonBusinessDayPolicy.Next);
        RunUntil("2027-01-03 12:00");

        PutSchedule(cron, policy);
        RunUntil("2027-02-01 00:00");

        Assert.Equal([("2027-01-02 09:00", "2027-01-04 09:00")], Runs);
        Assert.Single(_outcomes);
    }

    [Theory]
    [InlineData("0 9 * * *", new[] { "2027-01-04 09:00" }, 2)]
    [InlineData("0 10 * * *", new[] { "2027-01-04 09:00", "2027-01-04 10:00" }, 1)]
    public void A_put_splits_merged_occurrences_only_if_it_changes_the_times(string cron, string[] runs, int merged)
    {
        _nowMs = MsOf("2027-01-02 00:00");
        PutCalendar();
        PutSchedule("0 9 * * *", V1.NonBusinessDayPolicy.Next);
        RunUntil("2027-01-03 12:00");

        PutSchedule(cron, V1.NonBusinessDayPolicy.Next);
        RunUntil("2027-01-05 00:00");

        Assert.Equal(runs, Runs.Select(static run => run.At));
        Assert.Equal(merged, CountOf(ScheduleOutcome.Merged));
    }

    [Fact]
    public void A_put_during_a_pause_skips_the_postponed_occurrence_and_applies_from_the_pause()
    {
        PutCalendar();
        PutSchedule("0 9 2 1 *", V1.NonBusinessDayPolicy.Next);
        RunUntil("2027-01-03 12:00");
        Change(ScheduleChange.Pause);
        RunUntil("2027-01-03 14:30");

        PutSchedule("0 * * * *", policy: null);
        Change(ScheduleChange.Resume);
        RunUntil("2027-01-03 14:45");

        Assert.All(_outcomes, static each => Assert.Equal(ScheduleOutcome.SkippedPaused, each.Line.Outcome));
        Assert.Equal(
            [("2027-01-02 09:00", 1), ("2027-01-03 13:00", 2)],
            _outcomes.Select(each => (Text(LocalOf(each.Line.FirstFireTimeMs)), each.Line.Count)));
    }

    [Fact]
    public void Each_occurrence_has_one_outcome_across_puts_and_pauses()
    {
        var random = new Random(7);
        V1.NonBusinessDayPolicy?[] policies = [null, V1.NonBusinessDayPolicy.Next, V1.NonBusinessDayPolicy.Previous];
        PutCalendar(Holidays);
        PutSchedule("0 9 * * *", policy: null);
        for (var change = 0; change < 600; change++)
        {
            RunUntil(Text(LocalOf(_nowMs).AddHours(random.Next(2, 30))));
            if (random.Next(3) == 0)
            {
                Change(Schedule.IsPaused ? ScheduleChange.Resume : ScheduleChange.Pause);
            }
            else
            {
                PutSchedule("0 9 * * *", policies[random.Next(policies.Length)]);
            }
        }

        Change(ScheduleChange.Resume);
        RunUntil(Text(LocalOf(_nowMs).AddDays(7)));
        var days = _outcomes.SelectMany(outcome => Enumerable.Range(0, outcome.Line.Count)
            .Select(day => LocalOf(outcome.Line.FirstFireTimeMs).Date.AddDays(day))).Order().ToArray();
        Assert.Equal(days.Select(static (_, day) => new DateTime(2027, 1, 1).AddDays(day)), days);
        Assert.InRange((days[^1] - LocalOf(_nowMs)).TotalDays, -5, 5);
    }

    [Fact]
    public void A_put_that_expects_another_revision_is_rejected_unless_it_is_a_retry()
    {
        using var cluster = new NearLimitEngine();
        ResultCode Put(int bytes, long revision) =>
            cluster.Apply(new PutCalendar("default", "c", new byte[bytes]) { Revision = revision }).Code;

        Assert.Equal(ResultCode.RevisionConflict, Put(1, revision: 1));
        Assert.Equal(ResultCode.Done, Put(1, revision: -1));
        Assert.Equal(ResultCode.RevisionConflict, Put(2, revision: -1));
        var read = cluster.Engine.Calendars.Find("default", "c")!.Revision;
        Assert.Equal(ResultCode.Done, Put(2, read));
        Assert.Equal(ResultCode.Duplicate, Put(2, read));
        Assert.Equal(ResultCode.RevisionConflict, Put(3, read));
    }

    [Fact]
    public void Many_schedules_are_replanned_in_steps_and_none_fires_by_the_old_calendar()
    {
        const int Schedules = 6_000;
        using var cluster = new NearLimitEngine();
        cluster.Apply(new PutCalendar("default", "c", new byte[1]));
        foreach (var some in Enumerable.Range(0, Schedules).Chunk(100))
        {
            cluster.Apply(new PutSchedules("default", ["q"], Array.ConvertAll(some, static i => new ScheduleSpec
            {
                Name = BitConverter.GetBytes(i),
                Rules = new SchedulePolicy { CalendarName = "c" },
            })));
            cluster.Apply(new PlanOccurrences([.. Unplanned().Select(static needed => new ScheduleStep(
                needed.ScheduleSeq, needed.Revision, needed.PlanAfterMs, null, [new(500, 500, default)], IsLast: true)
            {
                Job = new NewJob { Id = new byte[1] },
                Calendar = new CalendarPlan(needed.Calendar!.Revision),
            })]));
        }

        Assert.Empty(Unplanned());
        cluster.Apply(new PutCalendar("default", "c", new byte[2]));
        Assert.InRange(Unplanned().Count, 1, Schedules / 2);
        cluster.ClockMs = 500;
        for (var steps = 0; cluster.Apply(new AdvanceTime(500)).Code == ResultCode.Partial; steps++)
        {
            Assert.InRange(steps, 0, 100);
        }

        Assert.Equal(Schedules, Unplanned().Count);
        Assert.All(Unplanned(), needed => Assert.Empty(cluster.Engine.Schedules.Find(needed.ScheduleSeq)!.RecentRuns));

        IReadOnlyList<PlanningRequest> Unplanned() => cluster.Engine.SchedulePlanning.ListUnplanned(int.MaxValue);
    }

    private static bool IsHoliday(DateTime day) => Holidays.Any(range =>
        string.CompareOrdinal(range[..10], Text(day)[..10]) <= 0
        && string.CompareOrdinal(Text(day)[..10], range[^10..]) <= 0);

    private static string Text(DateTime time) => time.ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture);

    private static CompiledSchedule InBerlin() =>
        new(new ScheduleDefinition { Zone = Berlin, Specs = [new EverySpec("1h")] }, ZoneData.Embedded);

    private int CountOf(ScheduleOutcome outcome) =>
        _outcomes.Where(each => each.Line.Outcome == outcome).Sum(static each => each.Line.Count);

    private DateTime LocalOf(long ms) => InBerlin().ToLocalTime(_epochMs + ms).DateTime;

    private long MsOf(string local) => InBerlin().LocalToUnixMs(
        (long)(DateTime.Parse(local, CultureInfo.InvariantCulture) - DateTime.UnixEpoch).TotalMilliseconds) - _epochMs;

    private void PutCalendar(params string[] dates) =>
        Apply(CalendarCodec.ToPutCommand("default", new V1.CalendarSpec { Name = "c", Dates = { dates } }));

    // Without a policy, the schedule has no calendar.
    private void PutSchedule(
        string cron, V1.NonBusinessDayPolicy? policy, ScheduleMisfire misfire = default, int businessDay = 0)
    {
        var times = new V1.ScheduleTimes { Cron = { cron }, TimeZone = Berlin, Calendar = policy is null ? "" : "c" };
        times.NonBusinessDay = policy ?? default;
        times.BusinessDay = businessDay;
        ApplyWhenSettled(new PutSchedules("default", ["q"],
        [
            new ScheduleSpec
            {
                Name = "s"u8.ToArray(),
                Job = new NewJob { ContentHash = ++_puts << 4 },
                Definition = new V1.ScheduleSpec { Name = "default/s", Times = times }.ToByteArray(),
                Rules = new SchedulePolicy
                {
                    CalendarName = policy is null ? null : "c",
                    MovesOccurrences = ScheduleTimesCompiler.ShiftsToBusinessDays(times),
                    FireTimesHash = (long)(ContentHash.HashBytes(times.ToByteArray()) >> 1),
                    Misfire = misfire,
                    Overlap = ScheduleOverlap.AllowAll,
                },
            },
        ]));
    }

    private void Change(ScheduleChange change) =>
        ApplyWhenSettled(new ChangeSchedules("default", ["s"u8.ToArray()], change));

    // Retries like the server.
    private void ApplyWhenSettled(Command command)
    {
        for (var tries = 1; TryApply(command).Items[0].Code is not ResultCode.Done and var code; tries++)
        {
            Assert.Equal(ResultCode.NotSettled, code);
            Assert.InRange(tries, 1, 3);
            Plan();
        }
    }

    private void Apply(Command command) =>
        Assert.All(TryApply(command).Items, static item => Assert.Equal(ResultCode.Done, item.Code));

    private Result TryApply(Command command)
    {
        var result = _engine.Apply(_nowMs, command)[0];
        foreach (var schedule in _engine.State.Schedules.Values)
        {
            while (schedule.Ended.TryDequeue(out var line))
            {
                _outcomes.Add((line, LocalOf(_nowMs)));
            }
        }

        return result;
    }

    // Advances the clock from one armed or waiting occurrence to the next.
    private void RunUntil(string local)
    {
        var endMs = MsOf(local);
        for (var isAtEnd = false; !isAtEnd;)
        {
            Plan();
            isAtEnd = _nowMs == endMs;
            _nowMs = Schedule.Armed.Concat(Schedule.IsPaused ? [] : Schedule.Waiting)
                .Select(next => Math.Max(next.DueMs, _nowMs)).Append(endMs).Min();
            Apply(new AdvanceTime(_nowMs));
        }
    }

    // Plans like the leader.
    private void Plan()
    {
        while (_engine.Engine.SchedulePlanning.ListUnplanned(1) is [var needed])
        {
            var rules = Schedule.Spec.Rules;
            var times = _calendar.ParseSchedule(Schedule.Spec.Definition, holidays: needed.Calendar);
            var step = (rules.MovesOccurrences
                ? new MovedOccurrencePlanner(times, rules, _epochMs, _nowMs, needed).Plan()
                : new OccurrencePlanner(times, rules, _epochMs, _nowMs).Plan(in needed))!.Value;
            Apply(new PlanOccurrences([step with
            {
                Job = Schedule.Spec.Job with { Id = Schedule.Spec.Name },
                Calendar = step.Calendar ?? (needed.Calendar is { } used ? new CalendarPlan(used.Revision) : null),
            }]));
        }
    }
}
