using System.Numerics;

namespace Sched.Wheel;

/// <summary>The purpose of a ticket. The values are part of the snapshot format.</summary>
public enum TicketKind : byte
{
    Job = 1,
    Retry = 2,
    Schedule = 3,

    /// <summary>The start deadline of a job.</summary>
    StartDeadline = 4,

    /// <summary>The timer that deletes a completed backfill.</summary>
    DoneBackfill = 5,
}

/// <summary>How a ticket's due time was specified. The values are part of the snapshot format.</summary>
public enum DueTimeBase : byte
{
    /// <summary>An absolute time, unaffected by a clock rewind.</summary>
    Date = 0,

    /// <summary>A delay, relative to the clock at submission.</summary>
    Delay = 1,

    /// <summary>The run was due immediately.</summary>
    Now = 2,
}

/// <summary>Marks a returned run that keeps its place. The values are part of the snapshot format.</summary>
public enum ReturnMark : byte
{
    None = 0,

    /// <summary>The ticket is at the front of its list, and must be sorted before the list is served.</summary>
    Unsorted = 1,

    Sorted = 2,
}

/// <summary>
/// A timer packed into 16 bytes, with these fields and bit widths: <c>seq 48 | priority 3, size class 5, kind 3, plain
/// 1, return mark 2, basis 2 | due 40 | queue 24</c>. A hundred million timers must fit in memory, so there is no
/// object or pointer per timer. A job's ticket waits first in the timing wheel and then in its queue's ready list.
/// </summary>
public readonly record struct Ticket(ulong High, ulong Low)
{
    /// <summary>The largest due time: 34.8 years after the cluster's epoch, in milliseconds.</summary>
    public const long MaxDue = (1L << 40) - 1;
    public const long MaxSeq = (1L << 48) - 1;
    public const uint MaxQueue = (1u << 24) - 1;

    /// <summary>The run's sequence number, in submission order.</summary>
    public long Seq => (long)(High >> 16);

    /// <summary>0 is the most urgent, 7 the least.</summary>
    public int Priority => (int)(High >> 13) & 7;

    /// <summary>
    /// ⌈log₂⌉ of the payload size in bytes. It lets the engine check whether a job fits in a worker's remaining byte
    /// allowance without reading the payload.
    /// </summary>
    public int SizeBytesLog2 => (int)(High >> 8) & 31;

    public TicketKind Kind => (TicketKind)((High >> 5) & 7);

    /// <summary>
    /// True if the run has no options of its own: it uses the queue's policy and has no key or deadline.
    /// </summary>
    public bool IsPlain => (High & 16) != 0;

    public ReturnMark ReturnMark => (ReturnMark)((High >> 2) & 3);

    public DueTimeBase Basis => (DueTimeBase)(High & 3);

    /// <summary>
    /// The due time in milliseconds since the cluster was created. In a ready list: when the run became ready.
    /// </summary>
    public long Due => (long)(Low >> 24);

    public uint Queue => (uint)Low & MaxQueue;

    public static Ticket Create(
        long seq, uint queue, long due, int priority, int sizeClass, TicketKind kind, bool isPlain)
    {
        Invariant.Holds(seq is > 0 and <= MaxSeq);
        Invariant.Holds(due is >= 0 and <= MaxDue);
        Invariant.Holds(queue <= MaxQueue);
        Invariant.Holds(priority is >= 0 and <= 7);
        Invariant.Holds(sizeClass is >= 0 and <= 31);
        return new Ticket(
            ((ulong)seq << 16) | ((ulong)priority << 13) | ((ulong)sizeClass << 8) | ((ulong)kind << 5)
                | (isPlain ? 16UL : 0),
            ((ulong)due << 24) | queue);
    }

    /// <summary>
    /// Returns ⌈log₂⌉ of a payload size in bytes. Because it rounds up, a size derived from the result is at most twice
    /// the real size.
    /// </summary>
    public static int SizeClassOf(int bytes) => bytes <= 1 ? 0 : BitOperations.Log2((uint)bytes - 1) + 1;

    /// <summary>The same ticket with another due time.</summary>
    public Ticket At(long due)
    {
        Invariant.Holds(due is >= 0 and <= MaxDue);
        return new Ticket(High, ((ulong)due << 24) | Queue);
    }

    public Ticket With(DueTimeBase basis) => new((High & ~3UL) | (ulong)basis, Low);

    public Ticket With(ReturnMark mark) => new((High & ~12UL) | ((ulong)mark << 2), Low);
}
