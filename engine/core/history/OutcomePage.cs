namespace Sched.Engine;

/// <summary>A history page: the outcomes of <see cref="OutcomesPerPage"/> runs, in finish order.</summary>
/// <param name="PageNumber">The zero-based page number.</param>
/// <param name="LastFinishedAtMs">When the last of these runs finished.</param>
/// <param name="Outcomes">The outcomes, oldest first. Null if there is no such page.</param>
public readonly record struct OutcomePage(long PageNumber, long LastFinishedAtMs, OutcomeRef[]? Outcomes)
{
    /// <summary>
    /// The number of outcomes per page. A page then takes 16 KB, about the size of a disk cache page.
    /// </summary>
    public const int OutcomesPerPage = 1_000;

    /// <summary>The page that contains an outcome. Outcome sequence numbers start at 1.</summary>
    public static long GetPageNumber(long number) => (number - 1) / OutcomesPerPage;

    /// <summary>Sequence number of the first outcome on a page.</summary>
    public static long GetFirstOutcomeNumber(long page) => (page * OutcomesPerPage) + 1;
}

/// <summary>
/// A run's outcome packed into two 64-bit words. Field widths in bits, most significant first: <c>HasExtendedRetention
/// 1 | State 15 | Seq 48</c> and <c>PreviousOutcomeDistance 40 | Queue 24</c>.
/// </summary>
public readonly record struct OutcomeRef(ulong High, ulong Low)
{
    private const int StateShift = 48;
    private const int PreviousDistanceShift = 24;
    private const ulong ExtendedRetentionBit = 1UL << 63;
    private const long MaxPreviousDistance = (1L << 40) - 1;

    /// <param name="seq">The run's sequence number.</param>
    /// <param name="state">The run's final state; None for a deleted run.</param>
    /// <param name="queue">The queue in which the run finished.</param>
    /// <param name="distance">
    /// The distance, in sequence numbers, back to the schedule's previous outcome; 0 if there is none.
    /// </param>
    /// <param name="isKeptLonger">Whether the outcome is retained longer than its queue's policy specifies.</param>
    public OutcomeRef(long seq, RunState state, uint queue, long distance, bool isKeptLonger = false)
        : this(
            (isKeptLonger ? ExtendedRetentionBit : 0) | ((ulong)state << StateShift) | (ulong)seq,
            ((ulong)(distance > MaxPreviousDistance ? 0 : distance) << PreviousDistanceShift) | queue)
    {
    }

    public bool HasExtendedRetention => (High & ExtendedRetentionBit) != 0;

    public long RunSeq => (long)(High & ((1UL << StateShift) - 1));

    public RunState State => (RunState)((High & ~ExtendedRetentionBit) >> StateShift);

    public uint QueueNumber => (uint)(Low & ((1UL << PreviousDistanceShift) - 1));

    public long PreviousOutcomeDistance => (long)(Low >> PreviousDistanceShift);
}
