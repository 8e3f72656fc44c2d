using System.Runtime.CompilerServices;
using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Runs that were leased together. The run at position i has the fencing token <see cref="FirstFencingToken"/> + i.
/// </summary>
internal struct BlockRow : ITicketListRow
{
    public long FirstFencingToken;

    /// <summary>
    /// The lease deadline, on <see cref="ClockQueries.SteadyMs"/>. A new leader can extend it; FirstDeadlineMs keeps
    /// the original value.
    /// </summary>
    public long DeadlineMs;

    public long OriginalDeadlineMs;
    public uint SessionNumber;
    public int RunCount;

    /// <summary>The number of leases in this block that have not ended yet.</summary>
    public int ActiveLeaseCount;

    /// <summary>Whether this is a plain block, whose runs have no rows. See LeaseTable.Plain.cs.</summary>
    public bool HasNoRunRows;

    /// <summary>Whether the block's run list stores full tickets rather than only sequence numbers.</summary>
    public bool HasTickets;

    /// <summary>When a plain block was leased.</summary>
    public long LeasedAtMs;

    // One bit per finished run in a plain block.
    private FinishedBits _finishedRunBits;

    // The lowest and highest run sequence numbers in a plain block.
    private long _minRunSeq;
    private long _maxRunSeq;

    private ChunkList _runTickets;

    readonly ChunkList ITicketListRow.Tickets => _runTickets;

    /// <summary>Stores the runs' sequence numbers, packed two per 16-byte ticket.</summary>
    public void SetRunSeqs(ChunkPool pool, List<LeasedRun> runs)
    {
        RunCount = ActiveLeaseCount = runs.Count;
        for (var i = 0; i < runs.Count; i += 2)
        {
            var second = i + 1 < runs.Count ? runs[i + 1].Seq : 0;
            _runTickets.Append(pool, new Ticket((ulong)runs[i].Seq, (ulong)second));
        }
    }

    /// <summary>Stores the tickets of a plain block.</summary>
    public void SetTickets(ChunkPool pool, List<Ticket> tickets, long leasedMs)
    {
        (HasNoRunRows, HasTickets, LeasedAtMs) = (true, true, leasedMs);
        RunCount = ActiveLeaseCount = tickets.Count;
        (_minRunSeq, _maxRunSeq) = (long.MaxValue, 0);
        foreach (var ticket in tickets)
        {
            _runTickets.Append(pool, in ticket);
            (_minRunSeq, _maxRunSeq) = (Math.Min(_minRunSeq, ticket.Seq), Math.Max(_maxRunSeq, ticket.Seq));
        }
    }

    public readonly Span<Ticket> CopyTickets(Span<Ticket> tickets)
    {
        var next = 0;
        foreach (var ticket in _runTickets)
        {
            tickets[next++] = ticket;
        }

        return tickets[..next];
    }

    public readonly Ticket GetTicketAt(int position)
    {
        foreach (var ticket in _runTickets)
        {
            if (position-- == 0)
            {
                return ticket;
            }
        }

        throw new ArgumentOutOfRangeException(nameof(position));
    }

    /// <summary>A run's position in a plain block; -1 if absent.</summary>
    public readonly int FindRunPosition(long seq)
    {
        // This range check rules out most blocks, because jobs are leased roughly in sequence number order.
        if (seq < _minRunSeq || seq > _maxRunSeq)
        {
            return -1;
        }

        var position = 0;
        foreach (var ticket in _runTickets)
        {
            if (ticket.Seq == seq)
            {
                return position;
            }

            position++;
        }

        return -1;
    }

    public readonly bool IsRunFinished(int position) => ((_finishedRunBits[position >> 6] >> (position & 63)) & 1) != 0;

    public void MarkRunFinished(int position) => _finishedRunBits[position >> 6] |= 1UL << (position & 63);

    /// <summary>Copies the runs' sequence numbers.</summary>
    /// <param name="seqs">A buffer for <see cref="Limits.MaxRunsPerGrant"/> sequence numbers.</param>
    public readonly Span<long> CopyRunSeqs(Span<long> seqs)
    {
        var next = 0;
        if (HasTickets)
        {
            foreach (var ticket in _runTickets)
            {
                seqs[next++] = ticket.Seq;
            }

            return seqs[..next];
        }

        foreach (var (first, second) in _runTickets)
        {
            seqs[next++] = (long)first;
            seqs[next++] = (long)second;
        }

        return seqs[..RunCount];
    }

    public void Clear(ChunkPool pool) => _runTickets.Clear(pool);

    void ITicketListRow.ReadTickets(ref SnapshotInput input, long tickets, ChunkPool pool) =>
        _runTickets.ReadFrom(ref input, tickets, pool);

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref FirstFencingToken);
        fields.Serialize(ref DeadlineMs);
        fields.Serialize(ref OriginalDeadlineMs);
        fields.Serialize(ref SessionNumber);
        fields.Serialize(ref RunCount);
        fields.Serialize(ref ActiveLeaseCount);
        fields.Serialize(ref HasNoRunRows);
        fields.Serialize(ref HasTickets);
        fields.Serialize(ref LeasedAtMs);
        fields.Serialize(ref _minRunSeq);
        fields.Serialize(ref _maxRunSeq);
        foreach (ref var bits in _finishedRunBits[..])
        {
            fields.Serialize(ref bits);
        }
    }
}

/// <summary>A bitmap of 256 bits, one for each run in a lease block.</summary>
[InlineArray(4)]
internal struct FinishedBits
{
    private ulong _element0;
}
