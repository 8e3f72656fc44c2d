using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// A FIFO list of a queue's ready runs that share a priority. Each subqueue holds one kind of run: those with the same
/// fairness key, those without a key, those that were released, or those that a session skipped. Subqueues are linked
/// by slot; -1 means none.
/// </summary>
internal struct SubqueueRow : ITicketListRow
{
    public ChunkList Tickets;

    /// <summary>The slot of the runs' fairness key; -1 for runs without a key.</summary>
    public int KeySlot;

    public int Priority;

    /// <summary>
    /// In a subqueue of skipped runs without saved state, the session that skipped them; otherwise 0.
    /// </summary>
    public uint SkippingSessionId;

    /// <summary>
    /// The next subqueue with the same key. Skipped-run subqueues reuse this field to form a per-queue list.
    /// </summary>
    public int NextSlotOfKey;

    /// <summary>Links in the round-robin ring; -1 if the subqueue has no runs to lease.</summary>
    public int PreviousInRing;

    public int NextInRing;

    public readonly bool IsInRing => NextInRing >= 0;

    readonly ChunkList ITicketListRow.Tickets => Tickets;

    public static int CreateInTable(PagedTable<SubqueueRow> subqueues, int key, int priority)
    {
        var subqueue = subqueues.Add();
        subqueues[subqueue] =
            new SubqueueRow
            {
                KeySlot = key,
                Priority = priority,
                NextSlotOfKey = -1,
                PreviousInRing = -1,
                NextInRing = -1,
            };
        return subqueue;
    }

    void ITicketListRow.ReadTickets(ref SnapshotInput input, long tickets, ChunkPool pool) =>
        Tickets.ReadFrom(ref input, tickets, pool);

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref KeySlot);
        fields.Serialize(ref Priority);
        fields.Serialize(ref SkippingSessionId);
        fields.Serialize(ref NextSlotOfKey);
        fields.Serialize(ref PreviousInRing);
        fields.Serialize(ref NextInRing);
    }
}
