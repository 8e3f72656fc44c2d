using Sched.Wheel;

namespace Sched.Tests.Wheel;

/// <summary>Records the tickets that the wheel fires, in order, and the number of calls.</summary>
internal sealed class RecordingSink : IDueSink
{
    public List<Ticket> Fired { get; } = [];

    /// <summary>Number of ticket lists delivered as a whole.</summary>
    public int Lists { get; private set; }

    public void OnTicketDue(in Ticket ticket) => Fired.Add(ticket);

    public void OnTicketsDueTogether(uint queue, int priority, TicketList tickets, long live)
    {
        Lists++;
        while (tickets.TryPeek(out _))
        {
            Fired.Add(tickets.RemoveFirst());
        }
    }
}
