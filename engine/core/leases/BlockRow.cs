using System.Runtime.CompilerServices;
using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Runs that were leased together. The run at position i has the fencing token <see cref="FirstToken"/> + i.
/// </summary>
internal struct BlockRow : IListRow
{
    public long FirstToken;

    /// <summary>
    /// The lease deadline, on <see cref="ClockQueries.SteadyMs"/>. A new leader can extend it; FirstDeadlineMs keeps
    /// the original value.
    /// </summary>
    public long DeadlineMs;

    public long FirstDeadlineMs;
    public uint Session;
    public int Runs;

    /// <summary>The number of leases in this block that have not ended yet.</summary>
    public int Remaining;

    /// <summary>Whether this is a plain block, whose runs have no rows. See LeaseTable.Plain.cs.</summary>
    public bool IsPlain;

    /// <summary>Whether the block's run list stores full tickets rather than only sequence numbers.</summary>
    public bool HasTickets;

    /// <summary>When a plain block was leased.</summary>
    public long LeasedMs;

    // One bit per finished run in a plain block.
    private FinishedBits _ended;

    // The lowest and highest run sequence numbers in a plain block.
    private long _lowest;
    private long _highest;

    private ChunkList _seqs;

    readonly ChunkList IListRow.Tickets => _seqs;

    /// <summary>Stores the runs' sequence numbers, packed two per 16-byte ticket.</summary>
    public void SetSeqs(ChunkPool pool, List<LeasedRun> runs)
    {
        Runs = Remaining = runs.Count;
        for (var i = 0; i < runs.Count; i += 2)
        {
            var second = i + 1 < runs.Count ? runs[i + 1].Seq : 0;
            _seqs.Append(pool, new Ticket((ulong)runs[i].Seq, (ulong)second));
        }
    }

    /// <summary>Stores the tickets of a plain block.</summary>
    public void SetTickets(ChunkPool pool, List<Ticket> tickets, long leasedMs)
    {
        (IsPlain, HasTickets, LeasedMs) = (true, true, leasedMs);
        Runs = Remaining = tickets.Count;
        (_lowest, _highest) = (long.MaxValue, 0);
        foreach (var ticket in tickets)
        {
            _seqs.Append(pool, in ticket);
            (_lowest, _highest) = (Math.Min(_lowest, ticket.Seq), Math.Max(_highest, ticket.Seq));
        }
    }

    public readonly Span<Ticket> CopyTickets(Span<Ticket> tickets)
    {
        var next = 0;
        foreach (var ticket in _seqs)
        {
            tickets[next++] = ticket;
        }

        return tickets[..next];
    }

    public readonly Ticket TicketAt(int position)
    {
        foreach (var ticket in _seqs)
        {
            if (position-- == 0)
            {
                return ticket;
            }
        }

        throw new ArgumentOutOfRangeException(nameof(position));
    }

    /// <summary>A run's position in a plain block; -1 if absent.</summary>
    public readonly int PositionOf(long seq)
    {
        // This range check rules out most blocks, because jobs are leased roughly in sequence number order.
        if (seq < _lowest || seq > _highest)
        {
            return -1;
        }

        var position = 0;
        foreach (var ticket in _seqs)
        {
            if (ticket.Seq == seq)
            {
                return position;
            }

            position++;
        }

        return -1;
    }

    public readonly bool HasEnded(int position) => ((_ended[position >> 6] >> (position & 63)) & 1) != 0;

    public void End(int position) => _ended[position >> 6] |= 1UL << (position & 63);

    /// <summary>Copies the runs' sequence numbers.</summary>
    /// <param name="seqs">A buffer for <see cref="Limits.RunsPerGrant"/> sequence numbers.</param>
    public readonly Span<long> CopySeqs(Span<long> seqs)
    {
        var next = 0;
        if (HasTickets)
        {
            foreach (var ticket in _seqs)
            {
                seqs[next++] = ticket.Seq;
            }

            return seqs[..next];
        }

        foreach (var (first, second) in _seqs)
        {
            seqs[next++] = (long)first;
            seqs[next++] = (long)second;
        }

        return seqs[..Runs];
    }

    public void Clear(ChunkPool pool) => _seqs.Clear(pool);

    void IListRow.ReadTickets(ref SnapshotInput input, long tickets, ChunkPool pool) =>
        _seqs.ReadFrom(ref input, tickets, pool);

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref FirstToken);
        fields.Serialize(ref DeadlineMs);
        fields.Serialize(ref FirstDeadlineMs);
        fields.Serialize(ref Session);
        fields.Serialize(ref Runs);
        fields.Serialize(ref Remaining);
        fields.Serialize(ref IsPlain);
        fields.Serialize(ref HasTickets);
        fields.Serialize(ref LeasedMs);
        fields.Serialize(ref _lowest);
        fields.Serialize(ref _highest);
        foreach (ref var bits in _ended[..])
        {
            fields.Serialize(ref bits);
        }
    }
}

/// <summary>A bitmap of 256 bits, one for each run in a lease block.</summary>
[InlineArray(4)]
internal struct FinishedBits
{
    private ulong _first;
}
