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
    public int RequeuedSubqueueSlot;

    /// <summary>The subqueue of runs without a fairness key.</summary>
    public int UnkeyedSubqueueSlot;

    /// <summary>The subqueue being served; -1 if all are empty.</summary>
    public int CurrentSubqueueSlot;

    /// <summary>The number of runs taken from the current subqueue during its round-robin turn.</summary>
    public int RunsTakenInTurn;

    public PriorityBand(PagedTable<SubqueueRow> subqueues, int priority)
    {
        RequeuedSubqueueSlot = SubqueueRow.CreateInTable(subqueues, key: -1, priority);
        UnkeyedSubqueueSlot = SubqueueRow.CreateInTable(subqueues, key: -1, priority);
        CurrentSubqueueSlot = -1;
        Invariant.Holds(IsCreated);
    }

    /// <summary>
    /// Whether the Returned and Plain subqueues exist. They are created for the band's first run. Plain is allocated
    /// second, so slot 0 can only mean "not created".
    /// </summary>
    public readonly bool IsCreated => UnkeyedSubqueueSlot > 0;

    /// <summary>Appends a subqueue to the round-robin ring, unless it is already in the ring.</summary>
    public void AddToRoundRobin(PagedTable<SubqueueRow> subqueues, int subqueue)
    {
        if (subqueues[subqueue].IsInRing)
        {
            return;
        }

        if (CurrentSubqueueSlot < 0)
        {
            (CurrentSubqueueSlot, RunsTakenInTurn) = (subqueue, 0);
            subqueues[subqueue].PreviousInRing = subqueues[subqueue].NextInRing = subqueue;
            return;
        }

        var last = subqueues[CurrentSubqueueSlot].PreviousInRing;
        subqueues[subqueue].PreviousInRing = last;
        subqueues[subqueue].NextInRing = CurrentSubqueueSlot;
        subqueues[last].NextInRing = subqueue;
        subqueues[CurrentSubqueueSlot].PreviousInRing = subqueue;
    }

    public void RemoveFromRoundRobin(PagedTable<SubqueueRow> subqueues, int subqueue)
    {
        if (!subqueues[subqueue].IsInRing)
        {
            return;
        }

        var (previous, next) = (subqueues[subqueue].PreviousInRing, subqueues[subqueue].NextInRing);
        subqueues[previous].NextInRing = next;
        subqueues[next].PreviousInRing = previous;
        subqueues[subqueue].PreviousInRing = subqueues[subqueue].NextInRing = -1;
        if (subqueue == CurrentSubqueueSlot)
        {
            (CurrentSubqueueSlot, RunsTakenInTurn) = (next == subqueue ? -1 : next, 0);
        }
    }

    /// <summary>
    /// Counts a run taken from the current subqueue, and moves on to the next subqueue when the turn is used up.
    /// </summary>
    public void ChargeRunToTurn(PagedTable<SubqueueRow> subqueues, int runsPerTurn)
    {
        Invariant.Holds(CurrentSubqueueSlot >= 0);
        RunsTakenInTurn++;
        if (RunsTakenInTurn >= runsPerTurn)
        {
            (CurrentSubqueueSlot, RunsTakenInTurn) = (subqueues[CurrentSubqueueSlot].NextInRing, 0);
        }
    }

    /// <summary>Frees all tickets. Call only when the queue has no ready runs.</summary>
    public void ClearTickets(PagedTable<SubqueueRow> subqueues, ChunkPool pool)
    {
        subqueues[RequeuedSubqueueSlot].Tickets.Clear(pool);
        subqueues[UnkeyedSubqueueSlot].Tickets.Clear(pool);
        RemoveFromRoundRobin(subqueues, UnkeyedSubqueueSlot);
    }

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref RequeuedSubqueueSlot);
        fields.Serialize(ref UnkeyedSubqueueSlot);
        fields.Serialize(ref CurrentSubqueueSlot);
        fields.Serialize(ref RunsTakenInTurn);
    }
}

/// <summary>The bands of a queue, by priority.</summary>
[InlineArray(Limits.PriorityCount)]
internal struct PriorityBands
{
    private PriorityBand _element0;
}
