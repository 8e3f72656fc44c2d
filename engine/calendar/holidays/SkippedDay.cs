namespace Sched.Calendar;

/// <summary>A local day on which a schedule's rules match, but the schedule does not fire.</summary>
/// <param name="Day">Days since 1970-01-01.</param>
/// <param name="FirstMs">The first skipped time, or the clock change, in Unix milliseconds.</param>
/// <param name="Reason">Why the schedule does not fire.</param>
public readonly record struct SkippedDay(int Day, long FirstMs, SkipReason Reason);

/// <summary>Why a schedule does not fire on a day. The values are those of the API.</summary>
public enum SkipReason
{
    /// <summary>The business calendar lists the date.</summary>
    Holiday = 1,

    /// <summary>The date is a weekend day of the business calendar.</summary>
    Weekend = 2,

    /// <summary>The schedule excludes the date.</summary>
    Excluded = 3,

    /// <summary>A clock change removes a local time. The day's other times still fire.</summary>
    DstGap = 4,
}
