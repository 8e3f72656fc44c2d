using Cronos;
using NodaTime;
using Sched.Calendar;
using Xunit;

namespace Sched.Tests.Calendar;

/// <summary>
/// Compares fire times with the Cronos library, using only patterns that both interpret the same way: at most one day
/// field is restricted, and only an asterisk makes a field behave like an interval across DST changes. Cronos needs
/// .NET time zones, so the test builds them from Sched's zone data.
/// </summary>
public sealed class CronosTests
{
    private static readonly string[] ZoneNames = ["UTC", "America/New_York", "Europe/Berlin", "Asia/Kolkata"];

    [Fact]
    public void Cronos_finds_the_same_occurrences()
    {
        var random = new Random(42);
        var compared = 0;
        foreach (var name in ZoneNames)
        {
            var zone = NewZone(name);
            for (var i = 0; i < 300; i++)
            {
                var text = NewPattern(random);
                var cronos = CronExpression.Parse(text, CronFormat.IncludeSeconds);
                var times = new ZonedTimes(
                    CronPattern.Parse(text, default),
                    ZoneData.Embedded.GetZone(name),
                    GapPolicy.NextValid,
                    OverlapPolicy.Auto);
                var at = random.NextInt64(1_704_067_200, 1_893_456_000) * 1_000;
                for (var step = 0; step < 20; step++)
                {
                    var expected = cronos.GetNextOccurrence(
                        DateTimeOffset.FromUnixTimeMilliseconds(at).UtcDateTime, zone)!.Value;
                    at = times.NextAfter(at);
                    Assert.True(
                        new DateTimeOffset(expected, TimeSpan.Zero).ToUnixTimeMilliseconds() == at,
                        $"'{text}' in {name}: Cronos says {expected:s}, the calendar {ScheduleBuilder.Show(at)}");
                    compared++;
                }
            }
        }

        Assert.Equal(24_000, compared);
    }

    [Theory]
    [InlineData("{0} 0 1 1 *", 0, 59)]
    [InlineData("0 {0} 1 1 *", 0, 23)]
    [InlineData("0 0 {0} 1 *", 1, 31)]
    [InlineData("0 0 1 {0} *", 1, 12)]
    [InlineData("0 0 * 1 {0}", 0, 6)]
    public void Cronos_reads_open_steps_and_ranges_that_wrap_alike(string format, int min, int max)
    {
        var elements =
            from first in Enumerable.Range(min, max - min + 1)
            from step in (int[])[1, 2, 3, 5]
            from last in Enumerable.Range(min, first - min + 1)
            where last < first || max != 6 || first == 0 || (7 - first) % step != 0
            select last < first ? $"{first}-{last}/{step}" : $"{first}/{step}";
        var from = new DateTime(2026, 1, 1, 0, 0, 0, DateTimeKind.Utc);
        foreach (var text in elements.Select(element => format.Replace("{0}", element, StringComparison.Ordinal)))
        {
            Assert.Equal(
                CronExpression.Parse(text).GetOccurrences(from, from.AddYears(1))
                    .Select(static time => ScheduleBuilder.Show(new DateTimeOffset(time).ToUnixTimeMilliseconds())),
                ScheduleBuilder.Between(ScheduleBuilder.Cron(text), "2026-01-01", "2027-01-01"));
        }
    }

    private static string NewPattern(Random random)
    {
        string Values(int min, int max) =>
            string.Join(',', Enumerable.Range(0, random.Next(1, 4)).Select(_ => random.Next(min, max + 1)).Distinct());

        var minute = random.Next(4) switch { 0 => "*", 1 => $"*/{random.Next(2, 31)}", _ => Values(0, 59) };
        var hour = random.Next(4) == 0 ? "*" : Values(0, 3);
        var day = random.Next(5) switch
        {
            0 => "L",
            1 => $"L-{random.Next(5)}",
            2 => $"{random.Next(1, 29)}W",
            _ => Values(1, 28),
        };
        var weekday = random.Next(3) switch
        {
            0 => $"{random.Next(7)}#{random.Next(1, 5)}",
            1 => $"{random.Next(7)}L",
            _ => Values(0, 6),
        };
        var days = random.Next(3) switch { 0 => ("*", "*"), 1 => (day, "*"), _ => ("*", weekday) };
        var month = random.Next(3) == 0 ? Values(1, 12) : "*";
        return $"0 {minute} {hour} {days.Item1} {month} {days.Item2}";
    }

    /// <summary>Converts a zone with at most two clock changes per year from NodaTime to .NET.</summary>
    internal static TimeZoneInfo NewZone(string name)
    {
        var zone = DateTimeZoneProviders.Tzdb[name];
        var standard = zone.GetUtcOffset(Instant.FromUtc(2024, 1, 1, 0, 0)).ToTimeSpan();
        var rules = new List<TimeZoneInfo.AdjustmentRule>();
        for (var year = 2024; year < 2060; year++)
        {
            var (from, to) = (Instant.FromUtc(year, 1, 2, 0, 0), Instant.FromUtc(year, 12, 31, 0, 0));
            ZoneIntervalOf[] summers =
            [
                .. zone.GetZoneIntervals(from, to).Where(static interval => interval.Savings != Offset.Zero)
                    .Select(static interval => new ZoneIntervalOf(interval.IsoLocalStart, interval.IsoLocalEnd)),
            ];
            foreach (var summer in summers)
            {
                // .NET expects a rule's start in standard time and its end in daylight saving time.
                rules.Add(TimeZoneInfo.AdjustmentRule.CreateAdjustmentRule(
                    new DateTime(year, 1, 1),
                    new DateTime(year, 12, 31),
                    TimeSpan.FromHours(1),
                    Transition(summer.Start.PlusHours(-1)),
                    Transition(summer.End)));
            }
        }

        return TimeZoneInfo.CreateCustomTimeZone(name, standard, name, name, name, [.. rules]);
    }

    private static TimeZoneInfo.TransitionTime Transition(LocalDateTime local) =>
        TimeZoneInfo.TransitionTime.CreateFixedDateRule(
            new DateTime(1, 1, 1, local.Hour, local.Minute, 0), local.Month, local.Day);

    private readonly record struct ZoneIntervalOf(LocalDateTime Start, LocalDateTime End);
}
