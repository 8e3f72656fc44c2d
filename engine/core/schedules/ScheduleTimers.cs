using Sched.Wheel;

namespace Sched.Engine;

/// <summary>The timers of schedules. A timer is a ticket in the timing wheel until it fires.</summary>
internal sealed class ScheduleTimers(ChunkPool pool, RunTable runs)
{
    /// <summary>
    /// Schedule timers that have fired but are not processed yet. They are queued here because starting a run is
    /// expensive, so each log entry processes only a few of them.
    /// </summary>
    public TicketList FiredTimers { get; } = new(pool);

    /// <summary>Sets the timer of the next armed occurrence, if there is one.</summary>
    public void SetNextArmedTimer(in ScheduleRow row)
    {
        if (row.FirstArmed.RunSeq == 0)
        {
            return;
        }

        var timer = CreateTimer(in row, row.FirstArmed.DueMs);
        if (timer.Due > runs.TimingWheel.Time)
        {
            runs.TimingWheel.Insert(in timer);
        }
        else
        {
            FiredTimers.Append(in timer);
        }
    }

    /// <summary>Sets the timer of a waiting occurrence, unless it is already due.</summary>
    public void SetWaitingTimer(in ScheduleRow row, in WaitingOccurrence occurrence)
    {
        if (occurrence.Ticket.Due > runs.TimingWheel.Time)
        {
            runs.TimingWheel.Insert(CreateTimer(in row, occurrence.Ticket.Due));
        }
    }

    /// <summary>Queues the schedule to be rechecked on the next time advance.</summary>
    public void RequestRecheck(in ScheduleRow row) => FiredTimers.Append(CreateTimer(in row, runs.TimingWheel.Time));

    private static Ticket CreateTimer(in ScheduleRow row, long dueMs) =>
        Ticket.Create(
            row.ScheduleId, row.Terms.OriginalQueueId, dueMs, row.Priority, 0, TicketKind.Schedule, isPlain: false);
}
