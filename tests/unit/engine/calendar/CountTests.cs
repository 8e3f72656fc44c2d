using Sched.Calendar;
using Xunit;

namespace Sched.Tests.Calendar;

/// <summary>Counting occurrences arithmetically gives the same result as enumerating them.</summary>
public sealed class CountTests
{
    private const int MaxOccurrences = 3_000;

    public static TheoryData<TimeSpec, string> Rules => new()
    {
        { new EverySpec("1ms"), "UTC" },
        { new EverySpec("90m", PhaseMs: 17), "Europe/Berlin" },
        { new CronSpec("* * * * * *"), "UTC" },
        { new CronSpec("*/7 3-50/9 5,17,23 * * *"), "America/New_York" },
        { new CronSpec("0 9 * * MON-FRI"), "Europe/Berlin" },
        { new CronSpec("30 6 L 2,12 *"), "Australia/Lord_Howe" },
        { new CronSpec("59 23 29 2 *"), "UTC" },
    };

    [Theory]
    [MemberData(nameof(Rules))]
    public void Counting_gives_the_same_number_as_searching(TimeSpec rule, string zone)
    {
        var times = new CompiledSchedule(ScheduleBuilder.Of(rule, zone), ZoneData.Embedded);
        var random = new Random(1);
        var counted = 0;
        for (var round = 0; round < 200; round++)
        {
            Assert.True(times.TryGetNext(random.NextInt64(0, 4_000_000_000_000), out var first));
            var last = first;
            var count = 1;
            for (var more = random.Next(MaxOccurrences); more > 0 && times.TryGetNext(last, out var next); more--)
            {
                (last, count) = (next, count + 1);
            }

            if (times.CountOccurrences(first, last) is { } known)
            {
                Assert.Equal(count, known);
                counted++;
            }
        }

        Assert.InRange(counted, 1, 200);
    }

    [Fact]
    public void Several_rules_together_cannot_be_counted()
    {
        var definition = ScheduleBuilder.Of(new EverySpec("1s"));
        var excluding = definition with { Exclusions = [DateRange.Parse("2026-01-01")] };
        var several = definition with { Specs = [new EverySpec("1s"), new EverySpec("1m")] };

        Assert.Null(new CompiledSchedule(excluding, ZoneData.Embedded).CountOccurrences(0, 1_000));
        Assert.Null(new CompiledSchedule(several, ZoneData.Embedded).CountOccurrences(0, 1_000));
    }
}
