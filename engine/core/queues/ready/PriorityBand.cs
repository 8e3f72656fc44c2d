using System.Runtime.CompilerServices;
using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// A queue's ready runs of one priority. If a run's lease ends and the run is immediately ready again, it goes first.
/// The other runs are in subqueues that are served round-robin: one per fairness key, and one for all runs without a
/// key. A key with many jobs therefore delays another key by at most one turn.
/// </summary>
internal struct PriorityBand
{
    /// <summary>The slot of the subqueue for runs that were requeued immediately when their lease ended.</summary>
    public int Returned;

    /// <summary>The subqueue of runs without a fairness key.</summary>
    public int Plain;

    /// <summary>The subqueue being served; -1 if all are empty.</summary>
    public int Current;

    /// <summary>The number of runs taken from the current subqueue during its round-robin turn.</summary>
    public int TakenInTurn;

    public PriorityBand(PagedTable<SubqueueRow> subqueues, int priority)
    {
        Returned = SubqueueRow.AddTo(subqueues, key: -1, priority);
        Plain = SubqueueRow.AddTo(subqueues, key: -1, priority);
        Current = -1;
        Invariant.Holds(IsCreated);
    }

    /// <summary>
    /// Whether the Returned and Plain subqueues exist. They are created for the band's first run. Plain is allocated
    /// second, so slot 0 can only mean "not created".
    /// </summary>
    public readonly bool IsCreated => Plain > 0;

    /// <summary>Appends a subqueue to the round-robin ring, unless it is already in the ring.</summary>
    public void Join(PagedTable<SubqueueRow> subqueues, int subqueue)
    {
        if (subqueues[subqueue].IsInRing)
        {
            return;
        }

        if (Current < 0)
        {
            (Current, TakenInTurn) = (subqueue, 0);
            subqueues[subqueue].Previous = subqueues[subqueue].Next = subqueue;
            return;
        }

        var last = subqueues[Current].Previous;
        subqueues[subqueue].Previous = last;
        subqueues[subqueue].Next = Current;
        subqueues[last].Next = subqueue;
        subqueues[Current].Previous = subqueue;
    }

    public void Leave(PagedTable<SubqueueRow> subqueues, int subqueue)
    {
        if (!subqueues[subqueue].IsInRing)
        {
            return;
        }

        var (before, after) = (subqueues[subqueue].Previous, subqueues[subqueue].Next);
        subqueues[before].Next = after;
        subqueues[after].Previous = before;
        subqueues[subqueue].Previous = subqueues[subqueue].Next = -1;
        if (subqueue == Current)
        {
            (Current, TakenInTurn) = (after == subqueue ? -1 : after, 0);
        }
    }

    /// <summary>
    /// Counts a run taken from the current subqueue, and moves on to the next subqueue when the turn is used up.
    /// </summary>
    public void Charge(PagedTable<SubqueueRow> subqueues, int runsPerTurn)
    {
        Invariant.Holds(Current >= 0);
        TakenInTurn++;
        if (TakenInTurn >= runsPerTurn)
        {
            (Current, TakenInTurn) = (subqueues[Current].Next, 0);
        }
    }

    /// <summary>Frees all tickets. Call only when the queue has no ready runs.</summary>
    public void Clear(PagedTable<SubqueueRow> subqueues, ChunkPool pool)
    {
        subqueues[Returned].Tickets.Clear(pool);
        subqueues[Plain].Tickets.Clear(pool);
        Leave(subqueues, Plain);
    }

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref Returned);
        fields.Serialize(ref Plain);
        fields.Serialize(ref Current);
        fields.Serialize(ref TakenInTurn);
    }
}

/// <summary>The bands of a queue, by priority.</summary>
[InlineArray(Limits.Priorities)]
internal struct PriorityBands
{
    private PriorityBand _first;
}
