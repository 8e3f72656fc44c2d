namespace Sched.Calendar;

/// <summary>
/// A set of local times without a time zone, in seconds since 1970-01-01T00:00:00 local time. <see cref="ZonedTimes"/>
/// converts them to instants and handles clock changes.
/// </summary>
internal abstract class LocalTimes
{
    /// <summary>
    /// Sentinels for "no match". NoNextMatch sorts after all times, and NoPreviousMatch before all times.
    /// </summary>
    public const long NoNextMatch = long.MaxValue;
    public const long NoPreviousMatch = long.MinValue;

    /// <summary>
    /// True if the pattern repeats at an interval, such as <c>*/15</c>. Such a pattern fires at every instant whose
    /// local time matches: twice for a local time that a clock change repeats, and never for one that it skips.
    /// </summary>
    public abstract bool IsIntervalLike { get; }

    /// <summary>The local time past which a clock change must not shift a match.</summary>
    public virtual long UntilLocal => long.MaxValue;

    /// <summary>
    /// Returns the first local time in the set at or after the given one, or <see cref="NoNextMatch"/>.
    /// </summary>
    public abstract long FindAtOrAfter(long local);

    /// <summary>
    /// Returns the last local time in the set at or before the given one, or <see cref="NoPreviousMatch"/>.
    /// </summary>
    public abstract long FindAtOrBefore(long local);

    /// <summary>See <see cref="CompiledSchedule.CountOccurrences"/>. Arguments are local times.</summary>
    public virtual long? CountMatches(long first, long last) => null;
}
