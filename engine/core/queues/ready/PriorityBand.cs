using System.Runtime.CompilerServices;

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

    /// <summary>The subqueues that have runs to lease. Empty while a <see cref="WeightedBand"/> has them.</summary>
    public SubqueueRing Ring;

    public PriorityBand(PagedTable<SubqueueRow> subqueues, int priority)
    {
        RequeuedSubqueueSlot = SubqueueRow.CreateInTable(subqueues, key: -1, priority);
        UnkeyedSubqueueSlot = SubqueueRow.CreateInTable(subqueues, key: -1, priority);
        Ring = SubqueueRing.Empty;
        Invariant.Holds(IsCreated);
    }

    /// <summary>
    /// Whether the Returned and Plain subqueues exist. They are created for the band's first run. Plain is allocated
    /// second, so slot 0 can only mean "not created".
    /// </summary>
    public readonly bool IsCreated => UnkeyedSubqueueSlot > 0;

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref RequeuedSubqueueSlot);
        fields.Serialize(ref UnkeyedSubqueueSlot);
        Ring.SerializeFields(ref fields);
    }
}

/// <summary>The bands of a queue, by priority.</summary>
[InlineArray(Limits.PriorityCount)]
internal struct PriorityBands
{
    private PriorityBand _element0;
}
