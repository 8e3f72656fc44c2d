namespace Sched.Wheel;

/// <summary>
/// Receives tickets from the timing wheel when they become due. An implementation may insert new tickets into the
/// wheel, even for the due time that is currently being handled.
/// </summary>
public interface IDueSink
{
    void OnTicketDue(in Ticket ticket);

    /// <summary>
    /// Receives jobs of one queue and priority that are due together, in order. The implementation must remove all
    /// tickets from the list. <paramref name="live"/> is the number of tickets that were not withdrawn.
    /// </summary>
    void OnTicketsDueTogether(uint queue, int priority, TicketList tickets, long live);
}
