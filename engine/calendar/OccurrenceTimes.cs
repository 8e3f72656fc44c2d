namespace Sched.Calendar;

/// <summary>
/// The instants at which one schedule rule fires, in Unix milliseconds. Seconds would not suffice, because <c>every</c>
/// allows sub-second intervals.
/// </summary>
internal abstract class OccurrenceTimes
{
    public const long NoNextOccurrence = long.MaxValue;
    public const long NoPreviousOccurrence = long.MinValue;

    /// <summary>Returns the first occurrence after the given time, or <see cref="NoNextOccurrence"/>.</summary>
    public abstract long NextAfter(long occurrenceMs);

    /// <summary>Returns the last occurrence before the given time, or <see cref="NoPreviousOccurrence"/>.</summary>
    public abstract long PreviousBefore(long occurrenceMs);

    /// <summary>See <see cref="CompiledSchedule.CountOccurrences"/>.</summary>
    public virtual long? CountOccurrences(long firstMs, long lastMs) => null;

    /// <summary>Explains all matching times in [from, to), whether the schedule fires or not, in order.</summary>
    public abstract IEnumerable<Explanation> Explain(long fromMs, long toMs);
}
