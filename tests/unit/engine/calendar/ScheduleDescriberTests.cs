using Sched.Calendar;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Calendar;

/// <summary>A schedule's description matches its behavior.</summary>
public sealed class ScheduleDescriberTests
{
    private static readonly DateTime FirstDay = new(2026, 1, 1);
    private const int Days = 5 * 365;

    [Theory]
    [InlineData("30 2 * * *")]
    [InlineData("@hourly")]
    [InlineData("*/15 * * * *")]
    [InlineData("*/10 * * * * *")]
    [InlineData("5 * * * *")]
    [InlineData("0 */6 * * *")]
    [InlineData("0 9 * * MON-FRI")]
    [InlineData("*/15 9-17 * * 1-5")]
    [InlineData("0 9,17 * * SAT,SUN")]
    [InlineData("0 4 1 * *")]
    [InlineData("0 4 1,15 1,7 *")]
    [InlineData("0 4 31 * *")]
    [InlineData("0 4 L * *")]
    [InlineData("0 4 LW * *")]
    [InlineData("0 4 15W * *")]
    [InlineData("0 4 * * 5L")]
    [InlineData("0 4 * * MON#1")]
    [InlineData("0 12 13 * +FRI")]
    [InlineData("0 12 1 * MON")]
    [InlineData("0 0 12 1 1 * 2027")]
    [InlineData("3,17,29,41,53 1,4,9 * * *")]
    public void A_cron_pattern_is_described(string pattern) =>
        Golden.Check(ScheduleDescriber.Describe(ScheduleBuilder.Of(new CronSpec(pattern), "Europe/Berlin")));

    [Fact]
    public void Other_rules_are_described()
    {
        Golden.Check(Of(new EverySpec("1h30m")));
        Golden.Check(Of(new EverySpec("500ms")));
        Golden.Check(Of(new EverySpec("24h", 1_767_247_200_000)));
        Golden.Check(Of(new DaysSpec(14, ["09:00"], "2026-01-05")));
        Golden.Check(Of(new AtSpec("2026-03-08T02:30")));
        Golden.Check(Of(new AtSpec("2026-03-08T02:30+01:00")));
        Golden.Check(Of(new RRuleSpec("FREQ=WEEKLY;BYDAY=MO")));
    }

    [Fact]
    public void Several_rules_and_their_bounds_are_described()
    {
        var definition = ScheduleBuilder.Of(new CronSpec("0 9 * * *")) with
        {
            Specs = [new CronSpec("0 9 * * *"), new CronSpec("0 12 * * 6")],
            Exclusions = [DateRange.Parse("2026-12-24/2026-12-26"), DateRange.Parse("2027-01-01")],
            EndMs = 1_893_456_000_000,
        };

        Golden.Check(ScheduleDescriber.Describe(definition));
    }

    /// <summary>
    /// Parses the descriptions of random patterns and checks that they match the same times as the patterns.
    /// </summary>
    [Fact]
    public void The_description_is_equivalent_to_the_pattern()
    {
        var random = new Random(7);
        var spoken = 0;
        for (var round = 0; round < 4_000; round++)
        {
            var pattern = PatternSample.Random(random);
            string words;
            try
            {
                CronPattern.Parse(pattern.Text, default);
                words = Of(new CronSpec(pattern.Text));
            }
            catch (CalendarException)
            {
                continue;
            }

            if (!words.StartsWith(pattern.Text, StringComparison.Ordinal))
            {
                spoken++;
                Compare(pattern, words.Replace(", UTC", "", StringComparison.Ordinal));
            }
        }

        Assert.InRange(spoken, 400, 4_000);
    }

    private static void Compare(PatternSample pattern, string words)
    {
        var meant = new DescriptionParser(words);
        for (var day = 0; day < Days; day++)
        {
            var date = FirstDay.AddDays(day);
            Assert.True(
                pattern.IsDate(date) == meant.IsDate(date), $"{pattern.Text} is '{words}', but not on {date:d}.");
        }

        var step = pattern.HasSeconds ? 1 : 60;
        var times = Enumerable.Range(0, 86_400 / step)
            .Select(time => TimeOnly.MinValue.Add(TimeSpan.FromSeconds(time * step))).Where(pattern.IsTime);
        Assert.True(meant.Clock.SetEquals(times), $"{pattern.Text} does not fire '{words}'.");
    }

    private static string Of(TimeSpec spec) => ScheduleDescriber.Describe(ScheduleBuilder.Of(spec));
}
