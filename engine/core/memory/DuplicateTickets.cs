using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Detects duplicates during one pass over a ticket list. A job or schedule that is changed and then changed back has
/// two tickets that both look current, and only the first of them must be used.
/// </summary>
internal sealed class DuplicateTickets : IDisposable
{
    private readonly List<Ticket> _seenTickets = [];

    // Maps a ticket's identity hash to its index in _seenTickets.
    private readonly SeqIndex _seenIndexByHash = new();

    /// <summary>Remembers a ticket. Returns false if an equivalent ticket was added before.</summary>
    public bool TryAdd(in Ticket ticket)
    {
        var identity = GetIdentity(in ticket);
        var hash = (long)(HashMixer.Combine(HashMixer.Mix((ulong)identity.Seq), (ulong)identity.DueAndKind) >> 2) + 1;
        if (_seenIndexByHash.TryGetSlot(hash, out var position))
        {
            return GetIdentity(_seenTickets[position]) != identity;
        }

        _seenIndexByHash.Add(hash, _seenTickets.Count);
        _seenTickets.Add(ticket);
        return true;
    }

    public void Dispose() => _seenIndexByHash.Dispose();

    // Treats the ticket kinds Job and Retry as equal, because the same job gets a Job ticket when submitted and Retry
    // tickets afterwards.
    private static (long Seq, long DueAndKind) GetIdentity(in Ticket ticket) =>
        (ticket.Seq, (ticket.Due << 3) | (long)(ticket.Kind == TicketKind.Job ? TicketKind.Retry : ticket.Kind));
}
