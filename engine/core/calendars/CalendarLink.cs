namespace Sched.Engine;

/// <summary>The state of a schedule that has a calendar.</summary>
internal readonly record struct CalendarLink
{
    /// <summary>The calendar's key.</summary>
    public string Calendar { get; init; }

    /// <inheritdoc cref="SchedulePolicy.TimesHash"/>
    public long TimesHash { get; init; }

    /// <inheritdoc cref="PlanningRequest.MovedAfterMs"/>
    public long? MovedAfterMs { get; init; }

    /// <inheritdoc cref="PlanningRequest.IsFirstDefinition"/>
    public bool IsFirstDefinition { get; init; }

    /// <inheritdoc cref="PlanningRequest.SplitMs"/>
    public long? SplitMs { get; init; }

    /// <summary>The occurrences that land on the same time as the occurrence that was planned last.</summary>
    public SkippedOccurrences Merged { get; init; }

    /// <summary>Whether the armed occurrence and those merged into it lie on both sides of a time.</summary>
    public bool Straddles(long fireTimeMs, long ms) =>
        Merged.Count > 0 && Math.Min(fireTimeMs, Merged.FirstMs) <= ms && ms < Math.Max(fireTimeMs, Merged.LastMs);

    /// <summary>Returns the state after the clock was rewound to the given time.</summary>
    public CalendarLink Rewind(long clockMs) => this with
    {
        MovedAfterMs = MovedAfterMs > clockMs ? clockMs : MovedAfterMs,
        SplitMs = SplitMs > clockMs ? clockMs : SplitMs,
    };
}
