using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Handles the tickets that the timing wheel reports as due. A run's ticket makes the run ready. A timer is passed to
/// the start deadline tracker or the schedule table.
/// </summary>
internal sealed class DueTicketHandler(RunTable runs, QueueTable queues, ReadyRuns ready, ScheduleTable schedules)
    : IDueSink
{
    public void OnTicketDue(in Ticket ticket)
    {
        if (ticket.Kind == TicketKind.StartDeadline)
        {
            runs.StartDeadlines.OnTimerFired(in ticket);
        }
        else if (ticket.Kind is TicketKind.Schedule or TicketKind.DoneBackfill)
        {
            schedules.Timers.FiredTimers.Append(in ticket);
        }
        else if (runs.IsWheelTicketValid(in ticket))
        {
            if (runs.TryGetSlot(ticket.Seq, out var slot))
            {
                runs.MarkReady(slot);
            }

            runs.NotifyWatchers(ticket.Seq);
            var queue = queues[ticket.Queue];
            queues.AdjustScheduledCount(queue, ticket.Due, -1);
            ready.AddRun(queue, in ticket);
        }
    }

    public void OnTicketsDueTogether(uint queue, int priority, TicketList tickets, long live)
    {
        queues.AdjustScheduledCount(queues[queue], runs.TimingWheel.Time + 1, -live);
        ready.AddPlainRuns(queues[queue], priority, tickets, live);
        runs.NotifyWatchers(StateChange.ManyRunsMarker);
    }
}
