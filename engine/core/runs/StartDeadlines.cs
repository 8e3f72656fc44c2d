using Sched.Wheel;

namespace Sched.Engine;

/// <summary>Start deadlines: a run that no worker started in time expires.</summary>
internal sealed class StartDeadlines(ApplyContext entry, ChunkPool pool, RunTable runs)
{
    // Runs that are past their start deadline but have not been expired yet. They are queued because expiring a run
    // costs more than firing its timer, so one log entry may not be able to expire them all.
    private readonly TicketList _overdue = new(pool);

    public bool HasOverdue => _overdue.Count > 0;

    public void Arm(in Ticket run, long deadlineMs)
    {
        var atMs = run.Due + deadlineMs;
        if (deadlineMs == 0 || atMs > Ticket.DueMax)
        {
            return;
        }

        var timer = Ticket.Create(run.Seq, run.Queue, atMs, run.Priority, 0, TicketKind.StartDeadline, isPlain: false);
        if (atMs > runs.Wheel.Time)
        {
            runs.Wheel.Insert(in timer);
        }
        else
        {
            // The deadline has already passed, which happens when a schedule run waited too long for another run to
            // finish.
            _overdue.Append(in timer);
        }
    }

    public void Arm(int slot)
    {
        if (runs.TryGetOptionSlot(runs[slot].Seq, out var optionSlot))
        {
            ref readonly var run = ref runs[slot];
            Arm(run.Ticket.At(run.FirstDueMs), runs.OptionRows.Peek(optionSlot).Options.StartDeadlineMs);
        }
    }

    /// <summary>
    /// Whether a timer matches its run's current start deadline. Timers that do not match are dropped from the timing
    /// wheel, so every change to <see cref="RunRow.FirstDueMs"/> must set a new timer.
    /// </summary>
    public bool IsCurrent(in Ticket timer) =>
        !runs.TryGetSlot(timer.Seq, out var slot)
        || (runs.TryGetOptionSlot(timer.Seq, out var optionSlot)
            && runs[slot].FirstDueMs + runs.OptionRows.Peek(optionSlot).Options.StartDeadlineMs == timer.Due);

    public void Fire(in Ticket timer)
    {
        Invariant.Holds(timer.Kind == TicketKind.StartDeadline);
        _overdue.Append(in timer);
    }

    /// <summary>Expires overdue runs. Returns false if this log entry's work budget ran out first.</summary>
    public bool ExpireOverdue(RunTransitions transitions)
    {
        while (_overdue.TryPeek(out var timer))
        {
            if (!entry.TrySpend(1))
            {
                return false;
            }

            _overdue.RemoveFirst();
            if (runs.Live[timer.Seq])
            {
                Expire(in timer, transitions);
            }
        }

        return true;
    }

    public void SerializeFields(ref SnapshotFields fields) => fields.Serialize(_overdue);

    private void Expire(in Ticket timer, RunTransitions transitions)
    {
        if (!runs.TryGetSlot(timer.Seq, out var slot))
        {
            // A run without a row is always Ready here, because its due time precedes its deadline.
            transitions.FinishWithoutRow(in timer, RunState.Ready, RunState.Expired);
        }
        else if (runs.IsTooLateToStart(in runs[slot], runs.Wheel.Time))
        {
            transitions.Finish(slot, RunState.Expired, default);
        }
    }
}
