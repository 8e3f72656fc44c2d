using Sched.Wheel;

namespace Sched.Engine;

/// <summary>The timers of schedules. A timer is a ticket in the timing wheel until it fires.</summary>
internal sealed class ScheduleTimers(ChunkPool pool, RunTable runs)
{
    /// <summary>
    /// Schedule timers that have fired but are not processed yet. They are queued here because starting a run is
    /// expensive, so each log entry processes only a few of them.
    /// </summary>
    public TicketList Fired { get; } = new(pool);

    /// <summary>Sets the timer of the next armed occurrence, if there is one.</summary>
    public void SetNext(in ScheduleRow row)
    {
        if (row.First.Seq == 0)
        {
            return;
        }

        var timer = TimerOf(in row, row.First.DueMs);
        if (timer.Due > runs.Wheel.Time)
        {
            runs.Wheel.Insert(in timer);
        }
        else
        {
            Fired.Append(in timer);
        }
    }

    /// <summary>Sets the timer of a waiting occurrence, unless it is already due.</summary>
    public void Set(in ScheduleRow row, in WaitingOccurrence occurrence)
    {
        if (occurrence.Ticket.Due > runs.Wheel.Time)
        {
            runs.Wheel.Insert(TimerOf(in row, occurrence.Ticket.Due));
        }
    }

    /// <summary>Queues the schedule to be rechecked on the next time advance.</summary>
    public void Recheck(in ScheduleRow row) => Fired.Append(TimerOf(in row, runs.Wheel.Time));

    private static Ticket TimerOf(in ScheduleRow row, long dueMs) =>
        Ticket.Create(row.Seq, row.Terms.Queue, dueMs, row.Priority, 0, TicketKind.Schedule, isPlain: false);
}
