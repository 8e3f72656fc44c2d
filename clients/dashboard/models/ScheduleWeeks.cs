namespace Sched.Dashboard;

/// <summary>The eight weeks that the health charts cover.</summary>
internal static class ScheduleWeeks
{
    public const int Days = 56;

    /// <summary>The first day. The last is after today if a schedule's zone is ahead of the viewer's.</summary>
    public static DateOnly FindFirst(Clock clock, IEnumerable<DateOnly> daysWithRuns) =>
        daysWithRuns.Append(clock.Today).Max().AddDays(1 - Days);
}
