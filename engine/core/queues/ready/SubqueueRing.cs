namespace Sched.Engine;

/// <summary>Subqueues that are served round-robin. They are linked through their rows.</summary>
internal struct SubqueueRing
{
    /// <summary>The subqueue being served; -1 if the ring is empty.</summary>
    public int CurrentSlot;

    /// <summary>The number of runs taken from the current subqueue during its turn.</summary>
    public int RunsTakenInTurn;

    /// <summary>The number of subqueues. It is not serialized: see <see cref="Recount"/>.</summary>
    public int Count;

    public static SubqueueRing Empty => new() { CurrentSlot = -1 };

    /// <summary>Appends a subqueue that is in no ring.</summary>
    public void Add(PagedTable<SubqueueRow> subqueues, int subqueue)
    {
        Count++;
        if (CurrentSlot < 0)
        {
            (CurrentSlot, RunsTakenInTurn) = (subqueue, 0);
            subqueues[subqueue].PreviousInRing = subqueues[subqueue].NextInRing = subqueue;
            return;
        }

        var last = subqueues[CurrentSlot].PreviousInRing;
        subqueues[subqueue].PreviousInRing = last;
        subqueues[subqueue].NextInRing = CurrentSlot;
        subqueues[last].NextInRing = subqueue;
        subqueues[CurrentSlot].PreviousInRing = subqueue;
    }

    /// <summary>Removes a subqueue that is in this ring.</summary>
    public void Remove(PagedTable<SubqueueRow> subqueues, int subqueue)
    {
        Count--;
        var (previous, next) = (subqueues[subqueue].PreviousInRing, subqueues[subqueue].NextInRing);
        subqueues[previous].NextInRing = next;
        subqueues[next].PreviousInRing = previous;
        subqueues[subqueue].PreviousInRing = subqueues[subqueue].NextInRing = -1;
        if (subqueue == CurrentSlot)
        {
            (CurrentSlot, RunsTakenInTurn) = (next == subqueue ? -1 : next, 0);
        }

        Invariant.Holds((Count == 0) == (CurrentSlot < 0));
    }

    /// <summary>
    /// Counts a run taken from the current subqueue, and moves on to the next subqueue when the turn is used up.
    /// </summary>
    public void ChargeRunToTurn(PagedTable<SubqueueRow> subqueues, int runsPerTurn)
    {
        Invariant.Holds(CurrentSlot >= 0);
        RunsTakenInTurn++;
        if (RunsTakenInTurn >= runsPerTurn)
        {
            (CurrentSlot, RunsTakenInTurn) = (subqueues[CurrentSlot].NextInRing, 0);
        }
    }

    /// <summary>The subqueue that is served after this one; -1 if that would be the current subqueue again.</summary>
    public readonly int GetNext(PagedTable<SubqueueRow> subqueues, int subqueue) =>
        subqueues.GetReadOnly(subqueue).NextInRing is var next && next != CurrentSlot ? next : -1;

    /// <summary>Restores <see cref="Count"/> after a snapshot was read.</summary>
    public void Recount(PagedTable<SubqueueRow> subqueues)
    {
        Count = 0;
        for (var subqueue = CurrentSlot; subqueue >= 0; subqueue = GetNext(subqueues, subqueue))
        {
            Count++;
            Invariant.Holds(Count <= subqueues.Count);
        }
    }

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref CurrentSlot);
        fields.Serialize(ref RunsTakenInTurn);
    }
}
