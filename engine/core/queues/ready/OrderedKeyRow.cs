using Sched.Wheel;

namespace Sched.Engine;

/// <summary>Whether a queue starts the jobs of each fairness key one at a time and in order.</summary>
public enum KeyOrdering : byte
{
    None = 0,

    /// <summary>A dead or unknown job blocks its key until it is requeued, cancelled or deleted.</summary>
    Block = 1,

    /// <summary>The next job starts after a dead or unknown job.</summary>
    Continue = 2,
}

/// <summary>One key of an ordered queue. The row exists while the key has a head.</summary>
internal struct OrderedKeyRow : IListRow
{
    /// <summary>The ready runs behind the head, oldest first. Stale tickets are dropped lazily.</summary>
    public ChunkList Tickets;

    /// <summary>See <see cref="KeyRow.Number"/>.</summary>
    public long Number;

    /// <summary>The only run of this key that may be leased.</summary>
    public long Head;

    /// <summary>The number of ready runs behind the head.</summary>
    public long Behind;

    public uint Queue;

    /// <summary>Whether the head was leased, after which it keeps its place.</summary>
    public bool HasStarted;

    /// <summary>Whether the head is dead or unknown.</summary>
    public bool IsBlocked;

    readonly ChunkList IListRow.Tickets => Tickets;

    void IListRow.ReadTickets(ref SnapshotInput input, long tickets, ChunkPool pool) =>
        Tickets.ReadFrom(ref input, tickets, pool);

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Pass(ref Number);
        fields.Pass(ref Head);
        fields.Pass(ref Behind);
        fields.Pass(ref Queue);
        fields.Pass(ref HasStarted);
        fields.Pass(ref IsBlocked);
    }
}
