using Sched.Wheel;

namespace Sched.Engine;

/// <summary>Start deadlines: a run that no worker started in time expires.</summary>
internal sealed class StartDeadlines(ApplyContext entry, ChunkPool pool, RunTable runs)
{
    // Runs that are past their start deadline but have not been expired yet. They are queued because expiring a run
    // costs more than firing its timer, so one log entry may not be able to expire them all.
    private readonly TicketList _overdueTimers = new(pool);

    public bool HasOverdueRuns => _overdueTimers.Count > 0;

    /// <summary>
    /// When a run expires; <see cref="long.MaxValue"/> for never. A start deadline applies only to runs that were never
    /// leased, or were released before they started.
    /// </summary>
    public long GetDeadlineMs(in RunRow row) =>
        row is
        {
            State: not RunState.Leased, AttemptCount: 0, LeaseToken: 0, MayHaveStarted: false, HasDefaultOptions: false,
        }
            ? GetDeadlineMs(row.Seq, row.FirstDueMs)
            : long.MaxValue;

    /// <summary>When a ready run expires; <see cref="long.MaxValue"/> for never.</summary>
    public long GetDeadlineMs(in Ticket ready) =>
        runs.TryGetSlot(ready.Seq, out var slot) ? GetDeadlineMs(in runs[slot]) : GetDeadlineMs(ready.Seq, ready.Due);

    public void SetTimer(in Ticket run, long deadlineMs)
    {
        var atMs = run.Due + deadlineMs;
        if (deadlineMs == 0 || atMs > Ticket.MaxDue)
        {
            return;
        }

        var timer = Ticket.Create(run.Seq, run.Queue, atMs, run.Priority, 0, TicketKind.StartDeadline, isPlain: false);
        if (atMs > runs.TimingWheel.Time)
        {
            runs.TimingWheel.Insert(in timer);
        }
        else
        {
            // The deadline has already passed, which happens when a schedule run waited too long for another run to
            // finish.
            _overdueTimers.Append(in timer);
        }
    }

    public void SetTimer(int slot)
    {
        if (runs.TryGetOptionSlot(runs[slot].Seq, out var optionSlot))
        {
            ref readonly var run = ref runs[slot];
            SetTimer(run.Ticket.At(run.FirstDueMs), runs.GetStartWindowMs(optionSlot));
        }
    }

    /// <summary>Gives a run its whole start deadline, from its new <see cref="RunRow.FirstDueMs"/>.</summary>
    public void Restart(int slot)
    {
        runs.LateRuns.Remove(runs[slot].Seq);
        SetTimer(slot);
    }

    /// <summary>
    /// Whether a timer matches its run's current start deadline. Timers that do not match are dropped from the timing
    /// wheel, so every change to <see cref="RunRow.FirstDueMs"/> must set a new timer.
    /// </summary>
    public bool IsTimerCurrent(in Ticket timer) =>
        !runs.TryGetSlot(timer.Seq, out var slot)
        || (runs.TryGetOptionSlot(timer.Seq, out var optionSlot)
            && runs[slot].FirstDueMs + runs.GetStartWindowMs(optionSlot) == timer.Due);

    public void OnTimerFired(in Ticket timer)
    {
        Invariant.Holds(timer.Kind == TicketKind.StartDeadline);
        _overdueTimers.Append(in timer);
    }

    /// <summary>Expires overdue runs. Returns false if this log entry's work budget ran out first.</summary>
    public bool ExpireOverdueRuns(RunTransitions transitions)
    {
        while (_overdueTimers.TryPeek(out var timer))
        {
            if (!entry.TrySpendWorkUnits(1))
            {
                return false;
            }

            _overdueTimers.RemoveFirst();
            if (runs.LiveSeqs[timer.Seq])
            {
                ExpireRun(in timer, transitions);
            }
        }

        return true;
    }

    public void SerializeFields(ref SnapshotFields fields) => fields.Serialize(_overdueTimers);

    private long GetDeadlineMs(long seq, long firstDueMs) =>
        runs.TryGetOptionSlot(seq, out var slot) && runs.OptionRows[slot].Options.StartDeadlineMs > 0
            ? firstDueMs + runs.GetStartWindowMs(slot)
            : long.MaxValue;

    private void ExpireRun(in Ticket timer, RunTransitions transitions)
    {
        if (!runs.TryGetSlot(timer.Seq, out var slot))
        {
            // A run without a row is always Ready here, because its due time precedes its deadline.
            transitions.FinishWithoutRow(in timer, RunState.Ready, RunState.Expired);
        }
        else if (runs.IsPastStartDeadline(in runs[slot], runs.TimingWheel.Time))
        {
            transitions.FinishRun(slot, RunState.Expired, default);
        }
    }
}
