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
internal struct OrderedKeyRow : ITicketListRow
{
    /// <summary>The ready runs that must wait, oldest first. Stale tickets are dropped lazily.</summary>
    public ChunkList WaitingTickets;

    /// <summary>See <see cref="FairnessKeyRow.KeyHash"/>.</summary>
    public long KeyHash;

    /// <summary>The run at the front of the line; 0 if it has left while a follow-up is passing.</summary>
    public long HeadSeq;

    /// <summary>
    /// The follow-ups that pass a blocked head, in order; 0 for none. These are its on-dead job and its batch's
    /// on-finish job. The head cannot die again before they finish, so there are at most two.
    /// </summary>
    public long BypassingFollowUpSeq;

    public long NextBypassingFollowUpSeq;

    /// <summary>The number of ready runs that must wait.</summary>
    public long WaitingCount;

    public uint QueueId;

    /// <summary>Whether the head was leased, after which it keeps its place.</summary>
    public bool HasHeadStarted;

    /// <summary>Whether the head is dead or unknown.</summary>
    public bool IsBlocked;

    /// <summary>The only run of this key that may be leased.</summary>
    public readonly long LeasableSeq => BypassingFollowUpSeq != 0 ? BypassingFollowUpSeq : HeadSeq;

    readonly ChunkList ITicketListRow.Tickets => WaitingTickets;

    void ITicketListRow.ReadTickets(ref SnapshotInput input, long tickets, ChunkPool pool) =>
        WaitingTickets.ReadFrom(ref input, tickets, pool);

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref KeyHash);
        fields.Serialize(ref HeadSeq);
        fields.Serialize(ref BypassingFollowUpSeq);
        fields.Serialize(ref NextBypassingFollowUpSeq);
        fields.Serialize(ref WaitingCount);
        fields.Serialize(ref QueueId);
        fields.Serialize(ref HasHeadStarted);
        fields.Serialize(ref IsBlocked);
    }
}
