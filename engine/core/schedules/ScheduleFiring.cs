using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Fires occurrences. Each occurrence starts a run, waits for its due time or for another run to finish, or is skipped.
/// The outcome is recorded in the occurrence history.
/// </summary>
internal sealed class ScheduleFiring(
    ApplyContext entry,
    EntryReads reads,
    RunTable runs,
    QueueTable queues,
    ReadyRuns ready,
    RunHistory history,
    ScheduleTable schedules,
    RunTransitions transitions) : ITimedPart
{
    // A fixed overhead charged per record, so that a log entry's byte budget also limits the number of small records.
    private const int RecordOverheadBytes = 256;

    public bool IsUnfinished => schedules.Timers.Fired.Count > 0;

    // Never due: the timing wheel tracks schedule timers.
    public long NextDueMs => long.MaxValue;

    /// <summary>
    /// Processes schedules whose timer has fired. Returns false if this log entry's work budget ran out first.
    /// </summary>
    public bool DoDueWork()
    {
        while (schedules.Timers.Fired.TryPeek(out var timer))
        {
            if (!entry.TrySpend(Limits.UnitsPerOccurrence))
            {
                return false;
            }

            schedules.Timers.Fired.RemoveFirst();
            if (schedules.TryGetSlot(timer.Seq, out var slot))
            {
                Process(slot, timer.Kind);
            }
        }

        return true;
    }

    /// <summary>
    /// Fires the armed occurrences up to the given due time or fire time. If one is overdue by more than the misfire
    /// threshold, disarms them all for replanning, because only the leader can compute which occurrences were missed.
    /// The same applies if the schedule's calendar has changed.
    /// </summary>
    public void FireArmed(int slot, long dueMs, long fireTimeMs)
    {
        var before = schedules[slot].First.Seq;
        while (schedules[slot].First is { Seq: > 0 } next && (next.DueMs <= dueMs || next.FireTimeMs <= fireTimeMs))
        {
            if (entry.ClockMs - next.DueMs > schedules[slot].MisfireThresholdMs
                || schedules.Calendars.IsOutdated(in schedules[slot]))
            {
                schedules.Disarm(slot);
                return;
            }

            ref var row = ref schedules[slot];
            (row.First, row.Second) = (row.Second, default);
            queues.CountDue(next.DueMs, -1);
            Fire(slot, in next, OccurrenceKind.OnTime, DueTimeBase.Date);
        }

        if (schedules[slot].First.Seq != before)
        {
            schedules.Timers.SetNext(in schedules[slot]);
        }
    }

    /// <summary>Fires an occurrence. The overlap policy decides whether its run starts, waits or is skipped.</summary>
    /// <param name="slot">The schedule.</param>
    /// <param name="armed">The occurrence to fire.</param>
    /// <param name="kind">Whether the occurrence was missed.</param>
    /// <param name="basis">Whether the run is due at its scheduled time, or now because that time has passed.</param>
    public void Fire(int slot, in ArmedOccurrence armed, OccurrenceKind kind, DueTimeBase basis)
    {
        ref var row = ref schedules[slot];
        schedules.History.RecordFired(ref row, in armed);
        if (row.MovesOccurrences)
        {
            RecordMoved(ref row, armed.FireTimeMs);
        }

        var occurrence = RunOf(in row, in armed, isLate: kind != OccurrenceKind.OnTime, basis);
        if (runs.IsFull)
        {
            Skip(ref row, in occurrence, ScheduleOutcome.SkippedOverlap);
            return;
        }

        // The quota precedes the overlap policy, so that no run is stopped for a run that cannot start.
        var isDue = armed.DueMs <= entry.ClockMs;
        if (isDue && TrySkipForQuota(ref row, in occurrence))
        {
            return;
        }

        if (isDue && row.HasCapacity && !schedules.Waiting.HasDue(in row, armed.DueMs))
        {
            Start(slot, in occurrence);
            return;
        }

        var waitingMax = !isDue || kind == OccurrenceKind.CatchUp ? Limits.MissedWaitingPerSchedule : row.Overlap switch
        {
            ScheduleOverlap.BufferOne => 1,
            ScheduleOverlap.BufferAll => Limits.WaitingPerSchedule,
            _ => 0,
        };
        if (row.Waiting < waitingMax)
        {
            schedules.Waiting.Add(ref row, in occurrence);
        }
        else if (waitingMax > 1)
        {
            schedules.Waiting.Drop(ref row, in occurrence, ScheduleOutcome.DroppedBuffer);
        }
        else if (row.Overlap is ScheduleOverlap.CancelOther or ScheduleOverlap.TerminateOther)
        {
            ReplaceOldest(slot, in occurrence);
        }
        else
        {
            schedules.Waiting.Drop(ref row, in occurrence, ScheduleOutcome.SkippedOverlap);
        }
    }

    /// <summary>
    /// Writes an occurrence's run record in advance, so that firing needs no I/O and the payload is stored like any
    /// other job's.
    /// </summary>
    /// <param name="row">The schedule.</param>
    /// <param name="job">The job to run, with the schedule's name as its ID.</param>
    /// <param name="occurrence">The occurrence.</param>
    /// <param name="submittedMs">The submit time to record for the run.</param>
    public long WriteRun(in ScheduleRow row, in NewJob job, in PlannedOccurrence occurrence, long submittedMs)
    {
        var run = new JobRecord
        {
            Seq = runs.NextSeq(),
            Namespace = row.Namespace,
            Queue = row.Terms.Queue,
            DueMs = occurrence.DueMs,
            SubmittedMs = submittedMs,
            Spec = job.Spec,
            Occurrence = new OccurrenceRef(job.Id, row.Seq, occurrence.FireTimeMs),
        };
        reads.Put(in run);
        history.PinRecord(run.Seq);
        entry.Spend(Limits.UnitsPerOutcome);
        entry.ScheduleBytesLeft -= RecordOverheadBytes + job.Spec.Bytes;
        return run.Seq;
    }

    /// <summary>Updates waiting occurrences to run the schedule's new job.</summary>
    public void ChangeWaiting(int slot, in NewJob job)
    {
        var waiting = new List<WaitingOccurrence>(schedules[slot].Waiting);
        while (schedules.Waiting.TryTake(ref schedules[slot], out var next))
        {
            waiting.Add(next);
        }

        ref var row = ref schedules[slot];
        foreach (var old in waiting)
        {
            schedules.Waiting.Release(in old);
            var (dueMs, basis) = (old.Ticket.Due, old.Ticket.Basis);
            var occurrence = new PlannedOccurrence(old.FireTimeMs, dueMs, OccurrenceKind.OnTime);
            var seq = WriteRun(in row, in job, in occurrence, Math.Min(dueMs, entry.ClockMs));
            var day = old.OptionRow.Options.Day;
            var armed = new ArmedOccurrence { FireTimeMs = old.FireTimeMs, DueMs = dueMs, Seq = seq, Day = day };
            schedules.Waiting.Add(ref row, RunOf(in row, in armed, old.IsLate, basis));
        }
    }

    /// <summary>Cancels a schedule run and its batch. Unless forced, running jobs are only asked to stop.</summary>
    public void Stop(long seq, bool isForced)
    {
        if (history.Batches.FindByRun(seq) is { } batch)
        {
            history.Cancel(batch, isForced);
        }

        if (!runs.Live[seq])
        {
            return;
        }

        if (!runs.TryGetSlot(seq, out var slot))
        {
            // A live schedule run without a run table row has fired but was never leased, so it is Ready.
            var isKnown = runs.TryGetOptionSlot(seq, out var optionSlot);
            Invariant.Holds(isKnown);
            var ticket = Ticket.Create(
                seq, runs.OptionRows.Peek(optionSlot).Options.Queue, runs.Wheel.Time, 0, 0, TicketKind.Retry,
                isPlain: false);
            transitions.FinishWithoutRow(in ticket, RunState.Ready, RunState.Cancelled);
        }
        else if (runs[slot].State == RunState.Leased && !isForced)
        {
            transitions.RequestCancel(slot);
        }
        else
        {
            transitions.CancelNow(slot);
        }
    }

    // The occurrences that land on the same time count as processed together, so that no replan can separate them.
    private void RecordMoved(ref ScheduleRow row, long fireTimeMs)
    {
        row.PlannedUntilMs = fireTimeMs;
        if (schedules.Calendars[row.Seq].Merged is { Count: > 0 } merged)
        {
            row.PlannedUntilMs = Math.Max(fireTimeMs, merged.LastMs);
            schedules.History.AddMerged(ref row, in merged);
        }
    }

    // Handles a fired timer. The timer may be stale if the schedule has changed since it was set.
    private void Process(int slot, TicketKind timer)
    {
        while (schedules[slot] is { IsPaused: false, HasCapacity: true }
            && schedules.Waiting.TryTake(ref schedules[slot], out var waiting, runs.Wheel.Time))
        {
            if (!TrySkipForQuota(ref schedules[slot], in waiting))
            {
                Start(slot, in waiting);
            }
        }

        FireArmed(slot, runs.Wheel.Time, long.MinValue);
        ref var row = ref schedules[slot];
        if (row.IsBackfill && row.IsExhausted && row.Running == 0 && row.Waiting == 0)
        {
            if (timer == TicketKind.DoneBackfill)
            {
                schedules.Remove(slot);
                return;
            }

            KeepDoneBackfill(in row);
        }

        schedules.Unplanned.Update(ref row);
    }

    /// <summary>
    /// Retains a completed backfill for as long as its runs' history, so that a retried request does not start it
    /// again.
    /// </summary>
    private void KeepDoneBackfill(in ScheduleRow row)
    {
        var untilMs = Math.Min(runs.Wheel.Time + (Limits.FailureKeptHours * RetentionPolicy.HourMs), Ticket.DueMax);
        runs.Wheel.Insert(Ticket.Create(
            row.Seq, row.Terms.Queue, untilMs, row.Priority, 0, TicketKind.DoneBackfill, isPlain: false));
    }

    /// <summary>Builds an occurrence's run with the options that it inherits from its schedule.</summary>
    private WaitingOccurrence RunOf(in ScheduleRow row, in ArmedOccurrence armed, bool isLate, DueTimeBase basis)
    {
        if (row.Terms.Policy >= 0)
        {
            runs.Policies.Acquire(row.Terms.Policy);
        }

        var ticket = Ticket.Create(
            armed.Seq, row.Terms.Queue, armed.DueMs, row.Priority, row.Terms.SizeClass, TicketKind.Retry,
            isPlain: false).With(basis);
        var optionRow = new RunOptionsRow
        {
            Seq = armed.Seq,
            Schedule = row.Seq,
            Options = row.Terms with { Day = armed.Day },
        };
        return new WaitingOccurrence(row.Seq, armed.FireTimeMs, ticket, optionRow, isLate);
    }

    /// <summary>
    /// The newest occurrence replaces all waiting occurrences, and the oldest run is stopped to free capacity.
    /// </summary>
    private void ReplaceOldest(int slot, in WaitingOccurrence occurrence)
    {
        ref var row = ref schedules[slot];
        schedules.Waiting.DropAll(ref row, ScheduleOutcome.DroppedBuffer, occurrence.Ticket.Due);
        if (!row.HasCapacity)
        {
            Stop(row.OldestRun, isForced: row.Overlap == ScheduleOverlap.TerminateOther);
        }

        if (row.HasCapacity)
        {
            Start(slot, in occurrence);
        }
        else
        {
            schedules.Waiting.Add(ref row, in occurrence);
        }
    }

    /// <summary>Skips a due occurrence if its namespace is far above a quota.</summary>
    private bool TrySkipForQuota(ref ScheduleRow row, in WaitingOccurrence occurrence)
    {
        var space = queues.Namespace(row.Namespace);
        if (space.CapacityForRun == ResultCode.Done)
        {
            return false;
        }

        space.LastSkip = (space.CapacityForRun, entry.SteadyMs);
        Skip(ref row, in occurrence, ScheduleOutcome.SkippedQuota);
        return true;
    }

    private void Skip(ref ScheduleRow row, in WaitingOccurrence occurrence, ScheduleOutcome outcome)
    {
        // Without a new finish time, a schedule with a fixed delay would be due again immediately.
        if (row.HasFixedDelay)
        {
            schedules.History.RecordFinish(ref row);
        }

        schedules.Waiting.Drop(ref row, in occurrence, outcome);
    }

    /// <summary>Starts the run of an occurrence.</summary>
    private void Start(int slot, in WaitingOccurrence occurrence)
    {
        var ticket = occurrence.Ticket;
        transitions.MarkLive(occurrence.OptionRow);
        history.UnpinRecord(occurrence.Seq);
        if (ticket.Due > runs.Wheel.Time)
        {
            // Give the run a row that marks it Ready. Without a row it would count as Scheduled, because the timing
            // wheel has not reached its due time.
            transitions.Enqueue(runs.AddRow(in ticket, RunState.Ready));
        }
        else
        {
            ready.Add(queues[ticket.Queue], in ticket);
        }

        runs.StartDeadlines.Arm(in ticket, occurrence.OptionRow.Options.StartDeadlineMs);
        ref var row = ref schedules[slot];
        var outcome = occurrence.IsLate ? ScheduleOutcome.FiredLate : ScheduleOutcome.Fired;
        schedules.History.AddRun(ref row, outcome, in occurrence);
        if (row.RunsLeft > 0 && --row.RunsLeft == 0)
        {
            schedules.Exhaust(slot);
        }
    }
}
