namespace Sched.Engine;

/// <summary>
/// A run's outcome packed into two 64-bit words. Field widths in bits, most significant first: <c>HasExtendedRetention
/// 1 | HasKeyTag 1 | KeyTag 10 | State 4 | Seq 48</c> and <c>KeyTag 12 | PreviousOutcomeDistance 28 | Queue 24</c>.
/// Without a key tag, the distance has 40 bits.
/// </summary>
public readonly record struct OutcomeRef(ulong High, ulong Low)
{
    private const int StateShift = 48;
    private const int PreviousDistanceShift = 24;
    private const int KeyTagShift = 52;
    private const int LowKeyTagBits = 64 - KeyTagShift;
    private const ulong ExtendedRetentionBit = 1UL << 63;
    private const ulong KeyTagBit = 1UL << 62;
    private const ulong BelowKeyTagMask = (1UL << KeyTagShift) - 1;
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

    public RunState State => (RunState)((High & BelowKeyTagMask) >> StateShift);

    public uint QueueNumber => (uint)(Low & ((1UL << PreviousDistanceShift) - 1));

    public long PreviousOutcomeDistance =>
        (long)((KeyTag is null ? Low : Low & BelowKeyTagMask) >> PreviousDistanceShift);

    /// <summary>The tag of the run's fairness key in its queue: see <see cref="KeyTags"/>. Null if unknown.</summary>
    public int? KeyTag => (High & KeyTagBit) == 0
        ? null
        : (int)(((High & (KeyTagBit - 1)) >> KeyTagShift << LowKeyTagBits) | (Low >> KeyTagShift));

    /// <summary>Adds a key tag, unless the distance needs its bits.</summary>
    public OutcomeRef WithKeyTag(int? tag) => tag is not { } known || Low > BelowKeyTagMask
        ? this
        : new(High | KeyTagBit | ((ulong)known >> LowKeyTagBits << KeyTagShift), Low | ((ulong)known << KeyTagShift));
}
