namespace Sched.Calendar;

/// <summary>The reason why a schedule does or does not fire at a matching local time.</summary>
public enum Reason
{
    /// <summary>The local time matches, and occurs once.</summary>
    Match = 1,

    /// <summary>The clock skipped a matching local time, so the schedule fires right after the change.</summary>
    GapNextValid = 2,

    /// <summary>
    /// The clock skipped a matching local time, so the fire time is shifted forward by the length of the gap.
    /// </summary>
    GapShifted = 3,

    /// <summary>The first instance of a repeated local time.</summary>
    OverlapFirst = 4,

    /// <summary>The second instance of a repeated local time.</summary>
    OverlapSecond = 5,

    /// <summary>The clock skipped the local time, and the schedule does not fire.</summary>
    GapSkipped = 6,

    /// <summary>The local time occurs twice, and the schedule does not fire this time.</summary>
    OverlapSkipped = 7,

    /// <summary>The local time matches, but its date is excluded.</summary>
    Excluded = 8,

    /// <summary>The date is not a business day, so the schedule fires at <see cref="Explanation.MovedToMs"/>.</summary>
    Moved = 9,

    /// <summary>The occurrence is moved to the time of another occurrence, and they start one run.</summary>
    Merged = 10,
}

/// <summary>A time that matches a schedule, with the reason why the schedule fires or skips it.</summary>
/// <param name="FireTimeMs">Unix milliseconds; null for a local time that does not exist.</param>
/// <param name="LocalMs">The local time, in milliseconds since 1970-01-01T00:00 local time.</param>
/// <param name="OffsetSeconds">
/// The UTC offset. For a nonexistent local time, the offset before the clock change.
/// </param>
/// <param name="Reason">Why the schedule does or does not fire at this time.</param>
/// <param name="Fires">Whether the schedule fires.</param>
public readonly record struct Explanation(
    long? FireTimeMs, long LocalMs, int OffsetSeconds, Reason Reason, bool Fires)
{
    /// <summary>Where the calendar moves the occurrence, in Unix milliseconds; null if it does not.</summary>
    public long? MovedToMs { get; init; }

    /// <summary>Sort key: the fire time, or the time of the clock change for a nonexistent local time.</summary>
    internal long SortKeyMs { get; init; }

    internal static Explanation ForOccurrence(long occurrenceMs, int offsetSeconds, Reason reason, bool fires) =>
        new(occurrenceMs, occurrenceMs + (offsetSeconds * 1_000L), offsetSeconds, reason,
            fires)
        { SortKeyMs = occurrenceMs };
}
