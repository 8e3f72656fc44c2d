using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Handles the tickets that the timing wheel reports as due. A run's ticket makes the run ready. A timer is passed to
/// the start deadline tracker or the schedule table.
/// </summary>
internal sealed class DueTicketHandler(RunTable runs, QueueTable queues, ReadyRuns ready, ScheduleTable schedules)
    : IDueSink
{
    public void Due(in Ticket ticket)
    {
        if (ticket.Kind == TicketKind.StartDeadline)
        {
            runs.StartDeadlines.Fire(in ticket);
        }
        else if (ticket.Kind is TicketKind.Schedule or TicketKind.DoneBackfill)
        {
            schedules.Timers.Fired.Append(in ticket);
        }
        else if (runs.IsWaitingFor(in ticket))
        {
            if (runs.TryGetSlot(ticket.Seq, out var slot))
            {
                runs.MarkReady(slot);
            }

            runs.ReportChange(ticket.Seq);
            var queue = queues[ticket.Queue];
            queues.CountScheduled(queue, ticket.Due, -1);
            ready.Add(queue, in ticket);
        }
    }

    public void DueTogether(uint queue, int priority, TicketList tickets, long live)
    {
        queues.CountScheduled(queues[queue], runs.Wheel.Time + 1, -live);
        ready.AddAll(queues[queue], priority, tickets, live);
        runs.ReportChange(StateChange.AnyRun);
    }
}
