using System.Diagnostics;
using NodaTime;
using Sched.Calendar;
using Xunit;

namespace Sched.Tests.Calendar;

/// <summary>
/// Compares the calendar with the reference implementation, for random patterns around the clock changes of different
/// zones, with all combinations of policies. Some times are chosen to fall into the changes. SCHED_LONG=1 tests every
/// change of every zone.
/// </summary>
public sealed class OracleTests(ITestOutputHelper output)
{
    private const int Seed = 20_260_308;

    private static readonly bool IsLong = Environment.GetEnvironmentVariable("SCHED_LONG") == "1";

    private static readonly DateTime[] Dates =
        [.. Enumerable.Range(0, 84_006).Select(day => DateTime.UnixEpoch.AddDays(day))];

    [Fact]
    public void Around_clock_changes_the_calendar_agrees_with_the_reference()
    {
        var watch = Stopwatch.StartNew();
        var (jumps, occurrences) = (0, 0L);
        foreach (var (index, zone) in Zones.Distinct.Index())
        {
            var random = new Random(Seed + index);
            var comparison = new Comparison(zone);
            Zones.ClockChange[] all = [.. Zones.Jumps(zone)];
            foreach (var jump in IsLong ? all : Some(random, all, 2))
            {
                jumps++;
                foreach (var sample in Samples(random, jump))
                {
                    var (from, to) = Window(random, jump, sample);
                    comparison.Compare(sample, from, to, random);
                }
            }

            occurrences += comparison.Occurrences;
        }

        output.WriteLine($"{Zones.Distinct.Length} zones, {jumps} jumps, {occurrences} occurrences in {watch.Elapsed}");
        Assert.True(occurrences > (IsLong ? 2_000_000 : 20_000), $"only {occurrences} occurrences were compared");
    }

    [Fact]
    public void A_pattern_that_matches_rarely_agrees_over_all_years()
    {
        var random = new Random(Seed);
        string[] zones = ["America/New_York", "Australia/Lord_Howe", "Pacific/Apia", "UTC"];
        var occurrences = 0L;
        for (var samples = 0; samples < (IsLong ? 200 : 4);)
        {
            var sample = PatternSample.RandomAt(random, new TimeOnly(random.Next(4), random.Next(60)), isDaily: false);
            var dates = Dates.Count(sample.IsDate);
            if (sample.HasSeconds || dates is 0 or > 1_000)
            {
                continue;
            }

            var comparison = new Comparison(zones[samples++ % zones.Length]);
            comparison.Compare(sample, 0, 7_258_118_400, random);
            occurrences += comparison.Occurrences;
        }

        output.WriteLine($"{occurrences} occurrences");
        Assert.True(occurrences > 100);
    }

    [Fact]
    public void Day_intervals_and_recurrence_rules_agree_with_the_reference()
    {
        var occurrences = 0L;
        foreach (var (index, zone) in Zones.Distinct.Index())
        {
            if (index % (IsLong ? 1 : 30) != 0)
            {
                continue;
            }

            var random = new Random(Seed + index);
            var comparison = new Comparison(zone);
            foreach (var jump in Some(random, [.. Zones.Jumps(zone)], 1))
            {
                foreach (var (times, sample) in OtherKinds(random, TimeAt(random, jump)))
                {
                    comparison.Compare(times, sample, Math.Max(0, jump.At - 1_000_000), jump.At + 1_000_000, random);
                }
            }

            occurrences += comparison.Occurrences;
        }

        output.WriteLine($"{occurrences} occurrences");
        Assert.True(occurrences > 1_000);
    }

    [Fact]
    public void Only_patterns_without_a_matching_date_are_rejected()
    {
        var random = new Random(Seed);
        var never = 0;
        for (var i = 0; i < (IsLong ? 10_000 : 500); i++)
        {
            var sample = PatternSample.Random(random);
            try
            {
                CronPattern.Parse(sample.Text, default);
            }
            catch (CalendarException error) when (error.Error == CalendarError.NeverFires)
            {
                never++;
                Assert.False(Dates.Any(sample.IsDate), sample.Text);
            }
        }

        Assert.True(never > 0);
    }

    /// <summary>Tests the comparison itself: it must fail if the wrong policy is used.</summary>
    [Fact]
    public void The_comparison_detects_a_wrong_policy()
    {
        var spring = Zones.Jumps("America/New_York").First(jump => jump.At > 1_767_225_600 && jump.After > jump.Before);
        var autumn = Zones.Jumps("America/New_York").First(jump => jump.At > 1_767_225_600 && jump.After < jump.Before);
        foreach (var wrong in new[] { GapPolicy.NextValid, GapPolicy.Skip, GapPolicy.Shift })
        {
            foreach (var right in new[] { GapPolicy.NextValid, GapPolicy.Skip, GapPolicy.Shift })
            {
                Assert.Equal(
                    wrong == right, Agree("30 2 * * *", spring, wrong, right, OverlapPolicy.Auto, OverlapPolicy.Auto));
            }
        }

        foreach (var wrong in new[] { OverlapPolicy.First, OverlapPolicy.Last, OverlapPolicy.Both })
        {
            foreach (var right in new[] { OverlapPolicy.First, OverlapPolicy.Last, OverlapPolicy.Both })
            {
                Assert.Equal(
                    wrong == right,
                    Agree("30 1 * * *", autumn, GapPolicy.Skip, GapPolicy.Skip, wrong, right));
            }
        }

        const GapPolicy Skip = GapPolicy.Skip;
        Assert.False(Agree("30 1 * * *", autumn, Skip, Skip, OverlapPolicy.Both, OverlapPolicy.Auto));
        Assert.False(Agree("30 * * * *", autumn, Skip, Skip, OverlapPolicy.First, OverlapPolicy.Auto));
    }

    private static bool Agree(
        string text,
        Zones.ClockChange jump,
        GapPolicy gap,
        GapPolicy oracleGap,
        OverlapPolicy overlap,
        OverlapPolicy oracleOverlap)
    {
        var sample = new PatternSample(
            text,
            static _ => true,
            time => time.Minute == 30 && time.Second == 0 && (text[3] == '*' || time.Hour == text[3] - '0'),
            text[3] == '*',
            HasSeconds: false);
        var (from, to) = (jump.At - 90_000, jump.At + 90_000);
        var expected = Oracle.Occurrences(
            sample, DateTimeZoneProviders.Tzdb["America/New_York"], oracleGap, oracleOverlap, from, to);
        var times = new ZonedTimes(
            CronPattern.Parse(text, default), ZoneData.Embedded.GetZone("America/New_York"), gap, overlap);
        return expected.SequenceEqual(Comparison.Ahead(times, from, to));
    }

    private static IEnumerable<(LocalTimes Times, PatternSample Sample)> OtherKinds(Random random, TimeOnly time)
    {
        PatternSample Sample(string text, Func<DateTime, bool> isDate) =>
            new(text, isDate, value => value == time, IsIntervalLike: false, time.Second != 0);

        var (days, phase) = (random.Next(1, 6), random.Next(6));
        yield return (
            new DayIntervals(days, phase, [(int)(time.Ticks / TimeSpan.TicksPerSecond)]),
            Sample($"each {days} days", date => (int)((date - DateTime.UnixEpoch).TotalDays - phase) % days == 0));

        var clock = $"BYHOUR={time.Hour};BYMINUTE={time.Minute};BYSECOND={time.Second}";
        string[] rules = [$"FREQ=DAILY;INTERVAL={days}", "FREQ=WEEKLY;BYDAY=SU,SA,FR", "FREQ=MONTHLY;BYDAY=-1SU,1SU"];
        Func<DateTime, bool>[] dates =
        [
            date => (int)(date - DateTime.UnixEpoch).TotalDays % days == 0,
            date => date.DayOfWeek is DayOfWeek.Sunday or DayOfWeek.Saturday or DayOfWeek.Friday,
            date => date.DayOfWeek == DayOfWeek.Sunday
                && (date.Day <= 7 || date.Day + 7 > DateTime.DaysInMonth(date.Year, date.Month)),
        ];
        for (var i = 0; i < rules.Length; i++)
        {
            yield return (RRuleTimes.Parse($"{rules[i]};{clock}"), Sample(rules[i], dates[i]));
        }
    }

    private static IEnumerable<PatternSample> Samples(Random random, Zones.ClockChange jump)
    {
        var time = TimeAt(random, jump);
        yield return PatternSample.RandomAt(random, time, isDaily: true);
        yield return random.Next(3) == 0
            ? PatternSample.RandomAt(random, time, isDaily: false)
            : PatternSample.Random(random);
    }

    /// <summary>A local time that the clock change skips or repeats.</summary>
    private static TimeOnly TimeAt(Random random, Zones.ClockChange jump)
    {
        // Pick a time inside the skipped or repeated interval, on its boundaries, or just outside it.
        long[] offsets =
            [random.NextInt64(jump.Seconds) / 60 * 60, 0, jump.Seconds, -60, random.NextInt64(jump.Seconds), -1];
        var forced = jump.LocalFrom + offsets[random.Next(offsets.Length)];
        return TimeOnly.FromTimeSpan(TimeSpan.FromSeconds(((forced % 86_400) + 86_400) % 86_400));
    }

    /// <summary>
    /// Returns the time range to check: two hours on each side of the clock change, plus up to two days for patterns
    /// without seconds, which are cheap to check.
    /// </summary>
    private static (long From, long To) Window(Random random, Zones.ClockChange jump, PatternSample sample)
    {
        var around = sample.HasSeconds ? 7_200 : 7_200 + random.Next(2 * 86_400);
        return (Math.Max(0, jump.At - around), jump.At + around);
    }

    private static Zones.ClockChange[] Some(Random random, Zones.ClockChange[] jumps, int count) =>
        jumps.Length <= count ? jumps : random.GetItems(jumps, count);
}
