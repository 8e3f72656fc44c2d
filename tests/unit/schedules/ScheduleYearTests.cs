using System.Text;
using Google.Protobuf;
using NodaTime;
using Sched.Calendar;
using Sched.Engine;
using Sched.Leader;
using Sched.Server.Schedules;
using Sched.Tests.Calendar;
using Sched.Tests.Model;
using Sched.V1;
using Xunit;
using EngineJob = Sched.Engine.NewJob;
using EngineSpec = Sched.Engine.ScheduleSpec;

namespace Sched.Tests.Schedules;

/// <summary>
/// Tests engine, planner and calendar together: the runs of a hundred schedules in a month with clock changes must
/// match the reference implementation. <c>SCHED_LONG=1</c> tests a thousand schedules for a year.
/// </summary>
public sealed class ScheduleYearTests(ITestOutputHelper output)
{
    private const int MaxTogether = 400;
    private const long DayMs = 24 * 60 * 60_000;
    private const long MaxOccurrences = 5_000_000;

    private static readonly bool IsLong = Environment.GetEnvironmentVariable("SCHED_LONG") == "1";
    private static readonly DateTimeOffset Start = new(2026, IsLong ? 1 : 3, 8, 0, 0, 0, TimeSpan.Zero);

    private static readonly string[] ZoneIds =
        ["Europe/Berlin", "America/New_York", "America/Santiago", "Australia/Lord_Howe", "Asia/Kolkata", "UTC"];

    [Fact]
    public void Every_occurrence_gets_its_run_and_no_other_does()
    {
        var untilMs = (IsLong ? 365 : 31) * DayMs;
        var samples = Samples(new Random(20_261_217), IsLong ? 1_000 : 100, untilMs);
        var store = new InMemoryJobStore();
        using var engine = new JobEngine(store);
        Apply(engine, 0, new Genesis(Start.ToUnixTimeMilliseconds(), default, Guid.Empty, FeatureLevels.MaxSupported));
        var put = Apply(engine, 0, new PutSchedules(
            JobEngine.DefaultNamespace, ["q"], [.. samples.Index().Select(NewSchedule)]));
        var leader = new Planner(engine, samples, [.. put.Items.Select(static schedule => schedule.RunSeq)]);
        for (var nextMs = 0L; nextMs <= untilMs; nextMs = Math.Max(engine.DueRunQueries.NextDueMs, engine.Clock.NowMs))
        {
            Apply(engine, nextMs, new AdvanceTime(nextMs));
            leader.Refill();
        }

        // Read all records by counting from 1. The sequence numbers have no gaps, because only schedules and runs
        // consume them in this test.
        var jobs = new JobRecord[store.JobsCount];
        store.ReadJobs([.. Enumerable.Range(1, jobs.Length).Select(static seq => (long)seq)], jobs);
        var fireTime = jobs.Where(static job => job.Occurrence is not null).ToLookup(
            static job => job.Occurrence!.ScheduleId, static job => job.Occurrence!.FireTimeMs);
        var occurrences = 0;
        foreach (var (number, sample) in samples.Index())
        {
            var view = engine.Schedules.Find(put.Items[number].RunSeq)!;
            var found = fireTime[view.Seq].Where(ms => ms <= untilMs).ToList();
            Assert.Equal(sample.Occurrences, found);
            Assert.Equal(found.Count, view.CountsByOutcome.Sum());
            occurrences += found.Count;
        }

        output.WriteLine($"{samples.Count} schedules, {occurrences} occurrences");
        Assert.True(occurrences > 10_000, $"only {occurrences} occurrences came");
    }

    private static List<Sample> Samples(Random random, int count, long untilMs)
    {
        var (from, to) = (Start.ToUnixTimeSeconds() + 1, Start.ToUnixTimeSeconds() + (untilMs / 1_000) + 1);
        // Split the occurrence budget equally among the schedules, with 50 spare shares so that a frequent schedule can
        // still fit.
        const int MaxParts = 50;
        long Budget(int taken) => MaxOccurrences / (count + MaxParts) * (taken + MaxParts);

        var samples = new List<Sample>();
        var occurrences = 0L;
        while (samples.Count < count)
        {
            var pattern = PatternSample.Random(random);
            var zone = ZoneIds[random.Next(ZoneIds.Length)];
            if (pattern.HasSeconds)
            {
                continue;
            }

            var seconds = Oracle.Occurrences(
                pattern, DateTimeZoneProviders.Tzdb[zone], GapPolicy.NextValid, OverlapPolicy.Auto, from, to);
            if (seconds.Count > 0 && occurrences + seconds.Count < Budget(samples.Count))
            {
                occurrences += seconds.Count;
                samples.Add(new Sample(pattern.Text, zone, [.. seconds.Select(SinceStartMs)]));
            }
        }

        return samples;
    }

    private static long SinceStartMs(long unixSeconds) => (unixSeconds * 1_000) - Start.ToUnixTimeMilliseconds();

    private static EngineSpec NewSchedule((int Number, Sample Sample) one) => new()
    {
        Name = Encoding.UTF8.GetBytes($"s{one.Number}"),
        Definition = DefinitionOf(one.Sample),
    };

    private static byte[] DefinitionOf(Sample sample) => new V1.ScheduleSpec
    {
        Name = "default/any",
        Times = new ScheduleTimes { Cron = { sample.Pattern }, TimeZone = sample.Zone },
    }.ToByteArray();

    private static Result Apply(JobEngine engine, long clockMs, Command command)
    {
        var results = new Result[1];
        engine.Apply(new EntryHeader(engine.LastAppliedIndex + 1, 1, clockMs, 1), [command], results, new Effects());
        return results[0];
    }

    private sealed record Sample(string Pattern, string Zone, List<long> Occurrences);

    /// <summary>Plans upcoming schedule runs as the leader does, but without a store.</summary>
    private sealed class Planner(JobEngine engine, List<Sample> samples, List<long> schedules)
    {
        private readonly ScheduleCalendar _calendar = new();

        public void Refill()
        {
            while (engine.SchedulePlanning.ListUnplanned(MaxTogether) is { Count: > 0 } needed)
            {
                Apply(engine, engine.Clock.NowMs, new PlanOccurrences([.. needed.Select(Step)]));
            }
        }

        private ScheduleStep Step(PlanningRequest needed)
        {
            var number = schedules.BinarySearch(needed.ScheduleSeq);
            var times = _calendar.ParseSchedule(DefinitionOf(samples[number]));
            return new OccurrencePlanner(times, default, engine.EpochUnixMs, engine.Clock.NowMs)
                .Plan(in needed)!.Value with
            {
                Job = new EngineJob { Id = Encoding.UTF8.GetBytes($"s{number}") },
            };
        }
    }
}
