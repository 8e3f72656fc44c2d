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

/// <summary>One key of an ordered queue. The row exists while the key has a head or a passing follow-up.</summary>
internal struct OrderedKeyRow : IListRow
{
    /// <summary>The ready runs that must wait, oldest first. Stale tickets are dropped lazily.</summary>
    public ChunkList Tickets;

    /// <summary>See <see cref="KeyRow.Number"/>.</summary>
    public long Number;

    /// <summary>The run at the front of the line; 0 if it has left while a follow-up is passing.</summary>
    public long Head;

    /// <summary>
    /// The follow-ups that pass a blocked head, in order; 0 for none. These are its on-dead job and its batch's
    /// on-finish job. The head cannot die again before they finish, so there are at most two.
    /// </summary>
    public long FollowUp;

    public long NextFollowUp;

    /// <summary>The number of ready runs that must wait.</summary>
    public long Behind;

    public uint Queue;

    /// <summary>Whether the head was leased, after which it keeps its place.</summary>
    public bool HasStarted;

    /// <summary>Whether the head is dead or unknown.</summary>
    public bool IsBlocked;

    /// <summary>The only run of this key that may be leased.</summary>
    public readonly long First => FollowUp != 0 ? FollowUp : Head;

    readonly ChunkList IListRow.Tickets => Tickets;

    void IListRow.ReadTickets(ref SnapshotInput input, long tickets, ChunkPool pool) =>
        Tickets.ReadFrom(ref input, tickets, pool);

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref Number);
        fields.Serialize(ref Head);
        fields.Serialize(ref FollowUp);
        fields.Serialize(ref NextFollowUp);
        fields.Serialize(ref Behind);
        fields.Serialize(ref Queue);
        fields.Serialize(ref HasStarted);
        fields.Serialize(ref IsBlocked);
    }
}
