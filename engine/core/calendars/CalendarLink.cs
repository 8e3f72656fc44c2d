namespace Sched.Engine;

/// <summary>The state of a schedule that has a calendar.</summary>
internal readonly record struct CalendarLink
{
    /// <summary>The calendar's key.</summary>
    public string CalendarKey { get; init; }

    /// <inheritdoc cref="SchedulePolicy.FireTimesHash"/>
    public long TimesHash { get; init; }

    /// <inheritdoc cref="PlanningRequest.MovedOccurrenceCutoffMs"/>
    public long? MovedOccurrenceCutoffMs { get; init; }

    /// <inheritdoc cref="PlanningRequest.IsFirstDefinition"/>
    public bool IsFirstDefinition { get; init; }

    /// <inheritdoc cref="PlanningRequest.MergeBoundaryMs"/>
    public long? MergeBoundaryMs { get; init; }

    /// <summary>The occurrences that land on the same time as the occurrence that was planned last.</summary>
    public SkippedOccurrences MergedOccurrences { get; init; }

    /// <summary>Whether the armed occurrence and those merged into it lie on both sides of a time.</summary>
    public bool MergedRangeSpansTime(long fireTimeMs, long ms) =>
        MergedOccurrences.Count > 0 && Math.Min(fireTimeMs, MergedOccurrences.FirstMs) <= ms
        && ms < Math.Max(fireTimeMs, MergedOccurrences.LastMs);

    /// <summary>Returns the state after the clock was rewound to the given time.</summary>
    public CalendarLink WithClockRewoundTo(long clockMs) => this with
    {
        MovedOccurrenceCutoffMs = MovedOccurrenceCutoffMs > clockMs ? clockMs : MovedOccurrenceCutoffMs,
        MergeBoundaryMs = MergeBoundaryMs > clockMs ? clockMs : MergeBoundaryMs,
    };
}
