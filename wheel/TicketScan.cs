namespace Sched.Wheel;

/// <summary>
/// Collects the runs of job and retry tickets, up to a limit of work. Stale tickets are included, so a run may appear
/// twice, or may have changed or finished.
/// </summary>
/// <param name="afterSeq">Collects only runs with a higher sequence number.</param>
/// <param name="queue">Collects only runs of this queue; 0 for all queues.</param>
/// <param name="maxLooks">The maximum number of tickets to scan.</param>
public sealed class TicketScan(long afterSeq, uint queue, long maxLooks)
{
    // Reaching a list misses the processor's cache, which costs about as much as scanning this many tickets.
    private const int LooksPerList = 8;

    private readonly List<long> _seqs = [];
    private long _left = maxLooks;

    /// <summary>The sequence numbers found, in no particular order.</summary>
    public IReadOnlyList<long> Seqs => _seqs;

    /// <summary>Whether the scan has reached its limit. If so, runs are missing.</summary>
    public bool IsOverLimit => _left < 0;

    /// <summary>Accounts for a list that the caller has examined and left out.</summary>
    public void Skip() => _left -= LooksPerList;

    public void Add(in ChunkList tickets)
    {
        _left -= LooksPerList + tickets.Count;
        for (var each = new TicketList.Enumerator(in tickets); !IsOverLimit && each.MoveNext();)
        {
            var ticket = each.Current;
            if (ticket.Seq > afterSeq && (queue == 0 || ticket.Queue == queue)
                && ticket.Kind is TicketKind.Job or TicketKind.Retry)
            {
                _seqs.Add(ticket.Seq);
            }
        }
    }
}
