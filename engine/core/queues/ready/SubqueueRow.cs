using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// A FIFO list of a queue's ready runs that share a priority. Each subqueue holds one kind of run: those with the same
/// fairness key, those without a key, those that were released, or those that a session skipped. Subqueues are linked
/// by slot; -1 means none.
/// </summary>
internal struct SubqueueRow : IListRow
{
    public ChunkList Tickets;

    /// <summary>The slot of the runs' fairness key; -1 for runs without a key.</summary>
    public int Key;

    public int Priority;

    /// <summary>In a subqueue of skipped runs, the session that skipped them; otherwise 0.</summary>
    public uint Session;

    /// <summary>
    /// The next subqueue with the same key. Skipped-run subqueues reuse this field to form a per-queue list.
    /// </summary>
    public int NextOfKey;

    /// <summary>Links in the round-robin ring; -1 if the subqueue has no runs to lease.</summary>
    public int Previous;

    public int Next;

    public readonly bool IsInRing => Next >= 0;

    readonly ChunkList IListRow.Tickets => Tickets;

    public static int AddTo(PagedTable<SubqueueRow> subqueues, int key, int priority)
    {
        var subqueue = subqueues.Add();
        subqueues[subqueue] =
            new SubqueueRow { Key = key, Priority = priority, NextOfKey = -1, Previous = -1, Next = -1 };
        return subqueue;
    }

    void IListRow.ReadTickets(ref SnapshotInput input, long tickets, ChunkPool pool) =>
        Tickets.ReadFrom(ref input, tickets, pool);

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref Key);
        fields.Serialize(ref Priority);
        fields.Serialize(ref Session);
        fields.Serialize(ref NextOfKey);
        fields.Serialize(ref Previous);
        fields.Serialize(ref Next);
    }
}
