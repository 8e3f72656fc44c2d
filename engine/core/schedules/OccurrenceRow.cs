namespace Sched.Engine;

/// <summary>
/// An occurrence history row, packed into two 64-bit words. For skipped occurrences, the fields and their bit widths
/// are <c>first fire time 44 | outcome 4 | count 16</c> and <c>last fire time 48 | count is a lower bound 1</c>. If the
/// occurrence started a run, the count field holds the run time (<see cref="PackedDuration"/>) and the second word is
/// <c>run 48 | final state 4</c>. Times are stored with an offset, because an occurrence may precede the cluster epoch.
/// </summary>
internal readonly record struct OccurrenceRow(ulong High, ulong Low)
{
    /// <summary>The earliest representable time: 278 years before the cluster epoch.</summary>
    public const long FirstMsMin = -TimeOffsetMs;

    private const long TimeOffsetMs = 1L << 43;
    private const int CountMax = ushort.MaxValue;

    public ScheduleOutcome Outcome => (ScheduleOutcome)((High >> 16) & 15);
    public long FirstMs => (long)(High >> 20) - TimeOffsetMs;
    public int Count => IsRun ? 1 : (int)(High & CountMax);
    public long LastMs => IsRun ? FirstMs : (long)(Low >> 16) - TimeOffsetMs;
    public bool IsAtLeast => !IsRun && (Low & 1) != 0;

    public long Run => IsRun ? (long)(Low >> 16) : 0;

    /// <summary>The run's final state; None if it is unfinished or there is no run.</summary>
    public RunState State => IsRun ? (RunState)(Low & 15) : RunState.None;

    public int RunMs => IsRun ? PackedDuration.ToMs((uint)(High & CountMax)) : 0;

    private bool IsRun => Outcome is ScheduleOutcome.Fired or ScheduleOutcome.FiredLate;

    public static OccurrenceRow OfRun(ScheduleOutcome outcome, long fireTimeMs, long seq) =>
        new(HighOf(outcome, fireTimeMs, 0), (ulong)seq << 16);

    public static OccurrenceRow OfSkipped(ScheduleOutcome outcome, in SkippedOccurrences skipped)
    {
        var isAtLeast = skipped.IsAtLeast || skipped.Count > CountMax;
        return new OccurrenceRow(
            HighOf(outcome, skipped.FirstMs, Math.Min(skipped.Count, CountMax)),
            ((ulong)(skipped.LastMs + TimeOffsetMs) << 16) | (isAtLeast ? 1UL : 0));
    }

    /// <summary>
    /// Returns a copy of this row that also covers the given skipped occurrences, which have the same outcome.
    /// </summary>
    public OccurrenceRow With(in SkippedOccurrences more) => OfSkipped(Outcome, new SkippedOccurrences(
        Math.Min(FirstMs, more.FirstMs),
        Math.Max(LastMs, more.LastMs),
        Count + Math.Min(more.Count, CountMax),
        IsAtLeast || more.IsAtLeast));

    /// <summary>
    /// Returns a copy of this row with the run's final state and duration, replacing any recorded earlier.
    /// </summary>
    public OccurrenceRow WithOutcome(RunState state, int runMs) =>
        new((High & ~(ulong)CountMax) | PackedDuration.Of(runMs), ((ulong)Run << 16) | (ulong)state);

    private static ulong HighOf(ScheduleOutcome outcome, long firstMs, int count) =>
        ((ulong)(firstMs + TimeOffsetMs) << 20) | ((ulong)outcome << 16) | (uint)count;
}
