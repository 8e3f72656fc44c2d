using Google.Protobuf;
using Sched.Engine;
using Sched.Leader;
using Sched.Server.Schedules;
using Xunit;

namespace Sched.Tests.Schedules;

/// <summary>
/// Compares the outcomes after an outage with a naive implementation that checks each missed occurrence separately.
/// </summary>
public sealed class OccurrencePlannerTests
{
    private const long MinuteMs = 60_000;
    private const long HourMs = 60 * MinuteMs;
    private const long DayMs = 24 * HourMs;
    private const long NowMs = 100 * 24 * HourMs;

    [Theory]
    [InlineData(ScheduleMisfire.Latest, 10 * MinuteMs, 1, 9)]
    [InlineData(ScheduleMisfire.Latest, 240 * HourMs, 1, 14_399)]
    [InlineData(ScheduleMisfire.Skip, 10 * MinuteMs, 1, 9)]
    [InlineData(ScheduleMisfire.Skip, 240 * HourMs, 1, 14_399)]
    [InlineData(ScheduleMisfire.All, 10 * MinuteMs, 10, 0)]
    [InlineData(ScheduleMisfire.All, 240 * HourMs, 61, 14_339)]
    public void An_outage_of_an_every_minute_schedule_follows_the_misfire_policy(
        ScheduleMisfire misfire, long outageMs, int runs, int skipped)
    {
        var times = new Occurrences([.. Enumerable.Range(0, 200 * 24 * 60).Select(minute => minute * MinuteMs)]);

        var step = Plan(times, new SchedulePolicy { Misfire = misfire }, NowMs - outageMs, NowMs);

        Assert.Equal(runs, step.Occurrences.Length);
        Assert.Equal(skipped > 10_000 ? 10_000 : skipped, step.Skipped?.Count ?? 0);
        Assert.Equal(skipped > 10_000, step.Skipped?.IsAtLeast ?? false);
    }

    [Fact]
    public void Missed_occurrences_of_an_interval_are_counted_without_enumeration()
    {
        const long OutageMs = 50 * 24 * HourMs;
        var definition = new V1.ScheduleSpec { Name = "a/b", Times = new V1.ScheduleTimes { Every = { "1s" } } };
        var times = new ScheduleCalendar().ParseSchedule(definition.ToByteArray());

        var step = Plan(times, new SchedulePolicy(), NowMs - OutageMs, NowMs);

        Assert.Equal((OutageMs / 1_000) - 1, step.Skipped!.Value.Count);
        Assert.False(step.Skipped.Value.IsAtLeast);
    }

    [Fact]
    public void Each_occurrence_in_an_outage_gets_the_outcome_its_policy_requires()
    {
        var (late, behind, several) = (0, 0, 0);
        for (var seed = 0; seed < 1_500; seed++)
        {
            var random = new Random(seed);
            var rules = RandomRules(random);
            var times = RandomOccurrences(random);
            var afterMs = NowMs - random.NextInt64(1, 3 * HourMs);
            var missed = times.Between(afterMs, NowMs);
            if (missed.Count == 0 || NowMs - missed[0] <= MisfireThresholdMs(in rules))
            {
                continue;
            }

            var runs = missed.Where(ms => Runs(in rules, missed, ms)).ToList();
            var step = Plan(times, rules, afterMs, NowMs);

            Assert.Equal(runs.Take(64), step.Occurrences.Select(static occurrence => occurrence.FireTimeMs));
            Assert.Equal(missed.Count - runs.Count, step.Skipped?.Count ?? 0);
            Assert.All(step.Occurrences, static occurrence => Assert.Equal(occurrence.FireTimeMs, occurrence.DueMs));
            behind++;
            late += runs.Count == 1 ? 1 : 0;
            several += runs.Count > 1 ? 1 : 0;
        }

        Assert.True(behind > 300 && late > 30 && several > 30, $"{behind} outages, {late} with one run, {several}");
    }

    [Fact]
    public void Missed_runs_keep_their_interval_over_several_steps_and_outages()
    {
        var times = new Occurrences([.. Enumerable.Range(1, 100).Select(i => NowMs - (i * 10_000)).Order()]);
        var rules = new SchedulePolicy { Misfire = ScheduleMisfire.All, CatchUpIntervalMs = 2_000 };

        var first = Plan(times, rules, NowMs - HourMs, NowMs);
        Assert.Equal(64, first.Occurrences.Length);
        Assert.Equal(
            Enumerable.Range(0, 64).Select(static i => NowMs + (i * 2_000)),
            first.Occurrences.Select(static one => one.DueMs));

        var needed = new PlanningRequest(1, 1, first.Occurrences[^1].FireTimeMs, long.MinValue, 2, IsBackfill: false)
        {
            LastCatchUpDueMs = first.Occurrences[^1].DueMs,
        };
        var second = new OccurrencePlanner(times, rules, epochUnixMs: 0, NowMs + 5).Plan(in needed)!.Value;
        Assert.Equal(36, second.Occurrences.Length);
        Assert.Equal(first.Occurrences[^1].DueMs + 2_000, second.Occurrences[0].DueMs);
    }

    [Fact]
    public void Nothing_is_missed_while_the_oldest_is_on_time()
    {
        var times = new Occurrences([NowMs - 50_000, NowMs - 20_000, NowMs + 10_000, NowMs + 40_000, NowMs + 70_000]);

        var step = Plan(times, default, NowMs - 60_000, NowMs);

        // Past occurrences do not count toward the lookahead, so the next two future occurrences are also planned.
        Assert.Null(step.Skipped);
        Assert.Equal(4, step.Occurrences.Length);
        Assert.All(step.Occurrences, static occurrence => Assert.Equal(OccurrenceKind.OnTime, occurrence.Kind));
    }

    [Fact]
    public void Occurrences_during_a_pause_are_skipped_under_any_policy()
    {
        var times = new Occurrences(
            [.. Enumerable.Range(1, 10).Select(i => NowMs - (i * MinuteMs)).Order(), NowMs + 1]);
        var planner = new OccurrencePlanner(times, new SchedulePolicy { Misfire = ScheduleMisfire.All }, 0, NowMs);

        var step = planner.Plan(
            new PlanningRequest(1, 1, NowMs - HourMs, NowMs - (3 * MinuteMs), 2, IsBackfill: false));

        Assert.Equal(new SkippedOccurrences(NowMs - (10 * MinuteMs), NowMs - (3 * MinuteMs), 8, false), step?.Skipped);
        Assert.Empty(step!.Value.Occurrences);
    }

    [Theory]
    [InlineData("0 3 * * *", 300_000)]
    [InlineData("*/2 * * * *", 60_000)]
    public void A_run_is_ready_early_for_a_ping_within_a_limit(string cron, long earlyMs)
    {
        var definition = new V1.ScheduleSpec
        {
            Name = "a/b",
            Times = new V1.ScheduleTimes { Cron = { cron } },
            Job = new V1.JobSpec { Queue = "ping/b" },
        };
        var times = new ScheduleCalendar().ParseSchedule(definition.ToByteArray());

        var step = Plan(times, default, NowMs, NowMs);

        Assert.All(step.Occurrences, occurrence => Assert.Equal(earlyMs, occurrence.FireTimeMs - occurrence.DueMs));
    }

    [Fact]
    public void The_days_of_skipped_occurrences_are_local_dates()
    {
        // In Berlin the clock goes forward on 30 March 2025 and back on 26 October.
        var definition = new V1.ScheduleSpec
        {
            Name = "a/b",
            Times = new V1.ScheduleTimes { TimeZone = "Europe/Berlin", Cron = { "30 23 * * SAT", "10 0 * * SUN" } },
        };
        var times = new ScheduleCalendar().ParseSchedule(definition.ToByteArray());
        var toMs = new DateTimeOffset(2025, 12, 31, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();
        var planner = new OccurrencePlanner(times, default, 0, toMs);

        var step = planner.Plan(new PlanningRequest(1, 1, toMs - (500 * DayMs), toMs, 2, IsBackfill: false))!.Value;

        Assert.Equal(step.Skipped!.Value.Count, step.SkippedDays!.Length);
        var epoch = new DateOnly(1970, 1, 1);
        Assert.All(
            step.SkippedDays.Index(),
            day => Assert.Equal(
                day.Index % 2 == 0 ? DayOfWeek.Saturday : DayOfWeek.Sunday, epoch.AddDays(day.Item).DayOfWeek));
    }

    [Fact]
    public void Nothing_is_decided_while_a_planned_run_may_be_late()
    {
        var times = new Occurrences([NowMs - HourMs]);
        var planner = new OccurrencePlanner(times, default, 0, NowMs);

        Assert.Null(planner.Plan(new PlanningRequest(1, 1, NowMs - (2 * HourMs), long.MinValue, 1, IsBackfill: false)));
    }

    [Fact]
    public void Jitter_gives_each_schedule_a_constant_delay_shorter_than_its_interval()
    {
        var times = new Occurrences([NowMs + 10_000, NowMs + 20_000, NowMs + 30_000]);
        var planner = new OccurrencePlanner(times, new SchedulePolicy { JitterMs = HourMs }, 0, NowMs);

        var dues = Enumerable.Range(1, 200).Select(schedule => planner
            .Plan(new PlanningRequest(schedule, 1, NowMs, long.MinValue, 2, IsBackfill: false))!.Value.Occurrences[0]);

        Assert.All(dues, static occurrence => Assert.InRange(occurrence.DueMs - occurrence.FireTimeMs, 0, 9_999));
        Assert.True(dues.DistinctBy(static occurrence => occurrence.DueMs).Count() > 150);
    }

    [Theory]
    [InlineData(ScheduleMisfire.Latest, OccurrenceKind.Late)]
    [InlineData(ScheduleMisfire.All, OccurrenceKind.CatchUp)]
    public void After_an_outage_schedules_with_jitter_do_not_start_together(
        ScheduleMisfire misfire, OccurrenceKind kind)
    {
        var times = new Occurrences([NowMs - (30 * MinuteMs), NowMs + (30 * MinuteMs)]);
        var rules = new SchedulePolicy { JitterMs = 20 * MinuteMs, Misfire = misfire };

        var runs = Enumerable.Range(1, 1_000).Select(schedule => Assert.Single(
            Plan(times, rules, NowMs - HourMs, NowMs, schedule).Occurrences)).ToList();

        Assert.All(runs, run => Assert.Equal(kind, run.Kind));
        Assert.All(runs, static run => Assert.InRange(run.DueMs - NowMs, 0, (20 * MinuteMs) - 1));
        Assert.InRange(runs.GroupBy(static run => run.DueMs / MinuteMs).Max(static minute => minute.Count()), 50, 100);
    }

    [Theory]
    [InlineData(5 * MinuteMs)]
    [InlineData(-MinuteMs)]
    public void A_missed_run_is_not_delayed_beyond_the_next_one(long nextMs)
    {
        var times = new Occurrences([NowMs - (3 * HourMs), NowMs + nextMs, NowMs + (24 * HourMs)]);
        var rules = new SchedulePolicy { JitterMs = 24 * HourMs };

        var missed = Enumerable.Range(1, 1_000)
            .Select(schedule => Plan(times, rules, NowMs - (4 * HourMs), NowMs, schedule))
            .Where(static step => step.Occurrences is [{ Kind: OccurrenceKind.Late }]).ToList();

        Assert.True(missed.Count > 900, $"{missed.Count} runs were missed.");
        foreach (var step in missed)
        {
            var next = Plan(times, rules, step.Occurrences[0].FireTimeMs, NowMs, step.Schedule).Occurrences[0];
            Assert.InRange(step.Occurrences[0].DueMs, NowMs, next.DueMs - 1);
        }
    }

    [Fact]
    public void A_run_whose_delay_ends_after_the_pause_is_not_skipped()
    {
        var times = new Occurrences([NowMs - (3 * HourMs), NowMs - MinuteMs, NowMs + (24 * HourMs)]);
        var rules = new SchedulePolicy { JitterMs = 24 * HourMs };

        var ahead = 0;
        for (var schedule = 1; schedule <= 1_000; schedule++)
        {
            var needed = new PlanningRequest(schedule, 1, NowMs - (2 * HourMs), NowMs, 2, IsBackfill: false);
            var step = new OccurrencePlanner(times, rules, 0, NowMs).Plan(in needed)!.Value;
            Assert.True(step.Skipped is null ? step.Occurrences[0].DueMs > NowMs : step.Occurrences.Length == 0);
            ahead += step.Occurrences.Length > 0 ? 1 : 0;
        }

        Assert.InRange(ahead, 950, 1_000);
    }

    private static ScheduleStep Plan(ISchedule times, SchedulePolicy rules, long afterMs, long nowMs, long schedule = 1)
    {
        var needed = new PlanningRequest(schedule, 1, afterMs, long.MinValue, 2, IsBackfill: false);
        return new OccurrencePlanner(times, rules, epochUnixMs: 0, nowMs).Plan(in needed)!.Value;
    }

    private static long MisfireThresholdMs(in SchedulePolicy rules) =>
        rules.MisfireThresholdMs == 0 ? MinuteMs : rules.MisfireThresholdMs;

    private static bool Runs(in SchedulePolicy rules, List<long> missed, long ms)
    {
        var (lateMs, newer) = (NowMs - ms, missed.Count(other => other > ms));
        var isOnTime = lateMs <= MisfireThresholdMs(in rules);
        return rules.Misfire switch
        {
            ScheduleMisfire.Skip => newer == 0 && isOnTime,
            ScheduleMisfire.Latest => newer == 0
                && (isOnTime || rules.CatchUpWindowMs == 0 || lateMs <= rules.CatchUpWindowMs),
            _ => newer < (rules.MaxMissed == 0 ? 100 : rules.MaxMissed)
                && (isOnTime || lateMs <= (rules.CatchUpWindowMs == 0 ? HourMs : rules.CatchUpWindowMs)),
        };
    }

    private static SchedulePolicy RandomRules(Random random) => new()
    {
        Misfire = (ScheduleMisfire)random.Next(3),
        MisfireThresholdMs = random.Next(2) == 0 ? 0 : random.NextInt64(1_000, HourMs),
        CatchUpWindowMs = random.Next(2) == 0 ? 0 : random.NextInt64(1_000, 4 * HourMs),
        MaxMissed = random.Next(2) == 0 ? 0 : random.Next(1, 50),
    };

    private static Occurrences RandomOccurrences(Random random)
    {
        var ms = NowMs - (4 * HourMs);
        var stepMs = (int)Math.Pow(10, random.Next(4, 8));
        var all = new List<long>();
        while (ms < NowMs + HourMs)
        {
            all.Add(ms += random.Next(1, stepMs));
        }

        return new Occurrences([.. all]);
    }

    /// <summary>A calendar with a fixed list of times.</summary>
    private sealed class Occurrences(long[] ms) : ISchedule
    {
        public List<long> Between(long afterMs, long untilMs) => [.. ms.Where(one => one > afterMs && one <= untilMs)];

        public bool TryGetNext(long afterMs, out long fireTimeMs)
        {
            var place = Array.BinarySearch(ms, afterMs + 1);
            place = place < 0 ? ~place : place;
            fireTimeMs = place < ms.Length ? ms[place] : 0;
            return place < ms.Length;
        }

        public bool TryGetPrevious(long beforeMs, out long fireTimeMs)
        {
            var place = Array.BinarySearch(ms, beforeMs);
            place = (place < 0 ? ~place : place) - 1;
            fireTimeMs = place >= 0 ? ms[place] : 0;
            return place >= 0;
        }

        public int GetLocalDay(long ms) => (int)(ms / DayMs);

        public long GetEndOfDayMs(int day) => (day + 1) * DayMs;
    }
}
