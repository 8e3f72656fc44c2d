namespace Sched.Engine;

/// <summary>
/// An occurrence history row, packed into two 64-bit words. For skipped occurrences, the fields and their bit widths
/// are <c>first fire time 44 | outcome 4 | count 16</c> and <c>last fire time 48 | count is a lower bound 1</c>. If the
/// occurrence started a run, the count field holds the run time (<see cref="PackedDuration"/>) and the second word is
/// <c>run 48 | final state 4</c>. Times are stored with an offset, because an occurrence may precede the cluster epoch.
/// </summary>
internal readonly record struct OccurrenceRow(ulong HighBits, ulong LowBits)
{
    /// <summary>The earliest representable time: 278 years before the cluster epoch.</summary>
    public const long MinFireTimeMs = -PackedTimeBiasMs;

    private const long PackedTimeBiasMs = 1L << 43;
    private const int MaxOccurrenceCount = ushort.MaxValue;

    public ScheduleOutcome Outcome => (ScheduleOutcome)((HighBits >> 16) & 15);
    public long FirstFireTimeMs => (long)(HighBits >> 20) - PackedTimeBiasMs;
    public int OccurrenceCount => HasRun ? 1 : (int)(HighBits & MaxOccurrenceCount);
    public long LastFireTimeMs => HasRun ? FirstFireTimeMs : (long)(LowBits >> 16) - PackedTimeBiasMs;
    public bool IsCountLowerBound => !HasRun && (LowBits & 1) != 0;

    public long RunSeq => HasRun ? (long)(LowBits >> 16) : 0;

    /// <summary>The run's final state; None if it is unfinished or there is no run.</summary>
    public RunState FinalRunState => HasRun ? (RunState)(LowBits & 15) : RunState.None;

    public int RunDurationMs => HasRun ? PackedDuration.ToMs((uint)(HighBits & MaxOccurrenceCount)) : 0;

    private bool HasRun => Outcome is ScheduleOutcome.Fired or ScheduleOutcome.FiredLate;

    public static OccurrenceRow ForRun(ScheduleOutcome outcome, long fireTimeMs, long seq) =>
        new(PackHighBits(outcome, fireTimeMs, 0), (ulong)seq << 16);

    public static OccurrenceRow ForSkipped(ScheduleOutcome outcome, in SkippedOccurrences skipped)
    {
        var isAtLeast = skipped.IsAtLeast || skipped.Count > MaxOccurrenceCount;
        return new OccurrenceRow(
            PackHighBits(outcome, skipped.FirstMs, Math.Min(skipped.Count, MaxOccurrenceCount)),
            ((ulong)(skipped.LastMs + PackedTimeBiasMs) << 16) | (isAtLeast ? 1UL : 0));
    }

    /// <summary>
    /// Returns a copy of this row that also covers the given skipped occurrences, which have the same outcome.
    /// </summary>
    public OccurrenceRow MergeSkipped(in SkippedOccurrences more) => ForSkipped(Outcome, new SkippedOccurrences(
        Math.Min(FirstFireTimeMs, more.FirstMs),
        Math.Max(LastFireTimeMs, more.LastMs),
        OccurrenceCount + Math.Min(more.Count, MaxOccurrenceCount),
        IsCountLowerBound || more.IsAtLeast));

    /// <summary>
    /// Returns a copy of this row with the run's final state and duration, replacing any recorded earlier.
    /// </summary>
    public OccurrenceRow WithOutcome(RunState state, int runMs) =>
        new(
            (HighBits & ~(ulong)MaxOccurrenceCount) | PackedDuration.FromMs(runMs),
            ((ulong)RunSeq << 16) | (ulong)state);

    private static ulong PackHighBits(ScheduleOutcome outcome, long firstMs, int count) =>
        ((ulong)(firstMs + PackedTimeBiasMs) << 20) | ((ulong)outcome << 16) | (uint)count;
}
