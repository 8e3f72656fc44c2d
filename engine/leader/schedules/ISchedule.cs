namespace Sched.Leader;

/// <summary>A parsed schedule definition. All times are in Unix milliseconds.</summary>
public interface ISchedule
{
    /// <summary>Finds the first occurrence after a time.</summary>
    bool TryGetNext(long afterMs, out long fireTimeMs);

    /// <summary>Finds the last occurrence before a time.</summary>
    bool TryGetPrevious(long beforeMs, out long fireTimeMs);

    /// <summary>The local date of a time, in days since 1970-01-01.</summary>
    int GetLocalDay(long ms);

    /// <summary>When a local date ends. The result may be up to a few hours late.</summary>
    long GetEndOfDayMs(int day);

    /// <summary>
    /// How long before its fire time a run becomes ready. Used for ping schedules, because the external job may ping
    /// slightly early. Capped at half the interval since the previous occurrence.
    /// </summary>
    long LeadTimeMs => 0;

    /// <summary>
    /// The time from the end of a run to the next run; 0 if the schedule has fixed times. <see cref="TryGetNext"/> then
    /// takes the end of the previous run.
    /// </summary>
    long FixedDelayMs => 0;

    /// <summary>The time to which the schedule's calendar moves an occurrence; its own time if it stays.</summary>
    long GetMovedTimeMs(long fireTimeMs) => fireTimeMs;

    /// <summary>Counts the occurrences in an inclusive range. Null if that would require enumerating them.</summary>
    long? CountOccurrences(long firstMs, long lastMs) => null;
}
