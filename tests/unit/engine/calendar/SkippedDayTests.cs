using FsCheck.Xunit;
using Sched.Calendar;
using Xunit;

namespace Sched.Tests.Calendar;

/// <summary>The days on which a schedule's rules match, but it does not fire.</summary>
public sealed class SkippedDayTests
{
    private const long DayMs = 24 * 3_600_000L;

    // Santiago changes its clocks at midnight.
    private static readonly string[] ZoneNames = ["UTC", "Europe/Berlin", "America/Santiago", "Pacific/Auckland"];
    private static readonly string[] Patterns = ["30 2 * * *", "*/20 * * * *", "0 0 * * SUN,MON", "59 23 * * *"];

    [Property(MaxTest = 100)]
    public void Skipped_days_agree_with_the_explanation_of_every_time(int seed)
    {
        var random = new Random(seed);
        var fromMs = ScheduleBuilder.Occurrence("2031-03-01T00:00:00Z") + random.NextInt64(200 * DayMs);
        var toMs = fromMs + (40 * DayMs);
        string NewDate() => ScheduleBuilder.Show(random.NextInt64(fromMs, toMs))[..10];
        var definition = ScheduleBuilder.Cron(Patterns[random.Next(4)], ZoneNames[random.Next(4)]) with
        {
            Calendar = BusinessCalendar.Parse([NewDate(), NewDate()], random.Next(2) == 0 ? [] : ["none"]),
            Exclusions = [DateRange.Parse(NewDate())],
            DstGap = GapPolicy.Skip,
        };
        var times = new CompiledSchedule(definition, ZoneData.Embedded);

        var expected = times.Explain(fromMs, toMs, includeSkipped: true)
            .Where(static row => row.Reason is Reason.Excluded or Reason.GapSkipped)
            .Select(static row => (int)(row.LocalMs / DayMs)).Distinct();

        Assert.Equal(expected, times.ListSkippedDays(fromMs, toMs).Select(static skipped => skipped.Day));
    }
}
