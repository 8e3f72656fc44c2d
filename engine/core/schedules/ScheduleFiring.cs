using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Fires occurrences. Each occurrence starts a run, waits for its due time or for another run to finish, or is skipped.
/// The outcome is recorded in the occurrence history.
/// </summary>
internal sealed class ScheduleFiring(
    ApplyContext entry,
    EntryRecordCache reads,
    RunTable runs,
    QueueTable queues,
    ReadyRuns ready,
    RunHistory history,
    ScheduleTable schedules,
    BatchTable batches,
    RunTransitions transitions) : ITimedPart
{
    // A fixed overhead charged per record, so that a log entry's byte budget also limits the number of small records.
    private const int RecordOverheadBytes = 256;

    public bool HasLeftoverWork => schedules.Timers.FiredTimers.Count > 0;

    // Never due: the timing wheel tracks schedule timers.
    public long NextDueMs => long.MaxValue;

    /// <summary>
    /// Processes schedules whose timer has fired. Returns false if this log entry's work budget ran out first.
    /// </summary>
    public bool DoDueWork()
    {
        while (schedules.Timers.FiredTimers.TryPeek(out var timer))
        {
            if (!entry.TrySpendWorkUnits(Limits.WorkUnitsPerOccurrence))
            {
                return false;
            }

            schedules.Timers.FiredTimers.RemoveFirst();
            if (!schedules.TryGetSlot(timer.Seq, out var slot))
            {
                continue;
            }

            if (!TryStartWaitingRuns(slot))
            {
                schedules.Timers.RequestRecheck(in schedules[slot]);
                return false;
            }

            HandleTimer(slot, timer.Kind);
        }

        return true;
    }

    /// <summary>
    /// Fires the armed occurrences up to the given due time or fire time. If one is overdue by more than the misfire
    /// threshold, disarms them all for replanning, because only the leader can compute which occurrences were missed.
    /// The same applies if the schedule's calendar has changed.
    /// </summary>
    public void FireArmedOccurrences(int slot, long dueMs, long fireTimeMs)
    {
        var firstSeqBefore = schedules[slot].FirstArmed.RunSeq;
        while (schedules[slot].FirstArmed is { RunSeq: > 0 } next
            && (next.DueMs <= dueMs || next.FireTimeMs <= fireTimeMs))
        {
            if (entry.ClockMs - next.DueMs > schedules[slot].MisfireThresholdMs
                || schedules.Calendars.NeedsReplan(in schedules[slot]))
            {
                schedules.DisarmOccurrences(slot);
                return;
            }

            ref var row = ref schedules[slot];
            (row.FirstArmed, row.SecondArmed) = (row.SecondArmed, default);
            queues.AdjustDueCount(next.DueMs, -1);
            FireOccurrence(slot, in next, OccurrenceKind.OnTime, DueTimeBase.Date);
        }

        if (schedules[slot].FirstArmed.RunSeq != firstSeqBefore)
        {
            schedules.Timers.SetNextArmedTimer(in schedules[slot]);
        }
    }

    /// <summary>Fires an occurrence. The overlap policy decides whether its run starts, waits or is skipped.</summary>
    /// <param name="slot">The schedule.</param>
    /// <param name="armed">The occurrence to fire.</param>
    /// <param name="kind">Whether the occurrence was missed.</param>
    /// <param name="basis">Whether the run is due at its scheduled time, or now because that time has passed.</param>
    public void FireOccurrence(int slot, in ArmedOccurrence armed, OccurrenceKind kind, DueTimeBase basis)
    {
        ref var row = ref schedules[slot];
        schedules.History.RecordFired(ref row, in armed);
        if (row.CalendarMovesRuns)
        {
            RecordMovedOccurrence(ref row, armed.FireTimeMs);
        }

        var occurrence = CreateWaitingRun(in row, in armed, isLate: kind != OccurrenceKind.OnTime, basis);
        if (runs.IsFull)
        {
            SkipOccurrence(ref row, in occurrence, ScheduleOutcome.SkippedOverlap);
            return;
        }

        // The quota precedes the overlap policy, so that no run is stopped for a run that cannot start.
        var isDue = armed.DueMs <= entry.ClockMs;
        if (isDue && TrySkipForQuota(ref row, in occurrence))
        {
            return;
        }

        if (isDue && row.CanStartRun && !schedules.WaitingOccurrences.HasDueBy(in row, armed.DueMs))
        {
            StartRun(slot, in occurrence);
            return;
        }

        var maxWaiting = !isDue || kind == OccurrenceKind.CatchUp
            ? Limits.MaxWaitingMissedOccurrences
            : row.OverlapPolicy switch
            {
                ScheduleOverlap.BufferOne => 1,
                ScheduleOverlap.BufferAll => Limits.MaxWaitingOccurrences,
                _ => 0,
            };
        if (row.WaitingOccurrenceCount < maxWaiting)
        {
            schedules.WaitingOccurrences.Add(ref row, in occurrence);
        }
        else if (maxWaiting > 1)
        {
            schedules.WaitingOccurrences.DropOccurrenceAndRecord(ref row, in occurrence, ScheduleOutcome.DroppedBuffer);
        }
        else if (row.OverlapPolicy is ScheduleOverlap.CancelOther or ScheduleOverlap.TerminateOther)
        {
            ReplaceOldestRun(slot, in occurrence);
        }
        else
        {
            schedules.WaitingOccurrences.DropOccurrenceAndRecord(
                ref row, in occurrence, ScheduleOutcome.SkippedOverlap);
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
    public long WriteRunRecord(in ScheduleRow row, in NewJob job, in PlannedOccurrence occurrence, long submittedMs)
    {
        var run = new JobRecord
        {
            Seq = runs.AllocateSeq(),
            NamespaceId = row.NamespaceId,
            QueueId = row.Terms.OriginalQueueId,
            DueMs = occurrence.DueMs,
            SubmittedMs = submittedMs,
            Spec = job.Spec,
            Occurrence = new OccurrenceRef(job.Id, row.ScheduleId, occurrence.FireTimeMs),
        };
        reads.Put(in run);
        history.PinRecord(run.Seq);
        entry.SpendWorkUnits(Limits.WorkUnitsPerOutcome);
        entry.ScheduleRunBytesLeft -= RecordOverheadBytes + job.Spec.VariableFieldBytes;
        return run.Seq;
    }

    /// <summary>
    /// Updates waiting occurrences to run the schedule's new job. From feature level 2, those beyond the entry's byte
    /// budget are updated when they start. Until then, their runs are older than the schedule's revision.
    /// </summary>
    public void RewriteWaitingRuns(int slot, in NewJob job)
    {
        var waiting = new List<WaitingOccurrence>(schedules[slot].WaitingOccurrenceCount);
        while (schedules.WaitingOccurrences.TryDequeue(ref schedules[slot], out var next))
        {
            waiting.Add(next);
        }

        ref var row = ref schedules[slot];
        foreach (var old in waiting)
        {
            var isPostponed = entry.ScheduleRunBytesLeft <= 0 && entry.Rules.HasByteBudgets;
            schedules.WaitingOccurrences.Add(ref row, isPostponed ? old : RewriteRun(in row, in old, in job));
        }
    }

    /// <summary>Cancels a schedule run and its batch. Unless forced, running jobs are only asked to stop.</summary>
    public void CancelRun(long seq, bool isForced)
    {
        if (batches.FindByScheduleRun(seq) is { } batch)
        {
            history.CancelBatch(batch, isForced);
        }

        if (!runs.LiveSeqs[seq])
        {
            return;
        }

        if (!runs.TryGetSlot(seq, out var slot))
        {
            // A live schedule run without a run table row has fired but was never leased, so it is Ready.
            var isKnown = runs.TryGetOptionSlot(seq, out var optionSlot);
            Invariant.Holds(isKnown);
            var ticket = Ticket.Create(
                seq, runs.OptionRows[optionSlot].Options.OriginalQueueId, runs.TimingWheel.Time, 0, 0,
                TicketKind.Retry, isPlain: false);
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
    private void RecordMovedOccurrence(ref ScheduleRow row, long fireTimeMs)
    {
        row.PlannedUntilMs = fireTimeMs;
        if (schedules.Calendars[row.ScheduleId].MergedOccurrences is { Count: > 0 } merged)
        {
            row.PlannedUntilMs = Math.Max(fireTimeMs, merged.LastMs);
            schedules.History.RecordMergedOccurrences(ref row, in merged);
        }
    }

    private WaitingOccurrence RewriteRun(in ScheduleRow row, in WaitingOccurrence old, in NewJob job)
    {
        schedules.WaitingOccurrences.ReleaseResources(in old);
        var (dueMs, basis) = (old.Ticket.Due, old.Ticket.Basis);
        var occurrence = new PlannedOccurrence(old.FireTimeMs, dueMs, OccurrenceKind.OnTime);
        var seq = WriteRunRecord(in row, in job, in occurrence, Math.Min(dueMs, entry.ClockMs));
        var day = old.OptionRow.Options.OccurrenceDay;
        var armed = new ArmedOccurrence { FireTimeMs = old.FireTimeMs, DueMs = dueMs, RunSeq = seq, EpochDay = day };
        return CreateWaitingRun(in row, in armed, old.IsLate, basis);
    }

    // Returns false if a run needs the schedule's new job, and the entry's byte budget is spent.
    private bool TryStartWaitingRuns(int slot)
    {
        while (schedules[slot] is { IsPaused: false, CanStartRun: true }
            && schedules.WaitingOccurrences.TryDequeue(ref schedules[slot], out var waiting, runs.TimingWheel.Time))
        {
            if (waiting.RunSeq < schedules[slot].Revision)
            {
                if (entry.ScheduleRunBytesLeft <= 0)
                {
                    schedules.WaitingOccurrences.Add(ref schedules[slot], in waiting);
                    return false;
                }

                var revision = reads.ReadRevision(schedules[slot].Revision);
                waiting =
                    RewriteRun(in schedules[slot], in waiting, new NewJob { Id = revision.Id, Spec = revision.Spec });
            }

            if (!TrySkipForQuota(ref schedules[slot], in waiting))
            {
                StartRun(slot, in waiting);
            }
        }

        return true;
    }

    // Handles a fired timer. The timer may be stale if the schedule has changed since it was set.
    private void HandleTimer(int slot, TicketKind timer)
    {
        FireArmedOccurrences(slot, runs.TimingWheel.Time, long.MinValue);
        ref var row = ref schedules[slot];
        if (row.IsBackfill && row.IsExhausted && row.LiveRunCount == 0 && row.WaitingOccurrenceCount == 0)
        {
            if (timer == TicketKind.DoneBackfill)
            {
                schedules.Remove(slot);
                return;
            }

            SetBackfillCleanupTimer(in row);
        }

        schedules.UnplannedSchedules.UpdateMembership(ref row);
    }

    /// <summary>
    /// Retains a completed backfill for as long as its runs' history, so that a retried request does not start it
    /// again.
    /// </summary>
    private void SetBackfillCleanupTimer(in ScheduleRow row)
    {
        var untilMs = Math.Min(
            runs.TimingWheel.Time + (Limits.DefaultFailureRetentionHours * RetentionPolicy.HourMs), Ticket.MaxDue);
        runs.TimingWheel.Insert(Ticket.Create(
            row.ScheduleId, row.Terms.OriginalQueueId, untilMs, row.Priority, 0, TicketKind.DoneBackfill,
            isPlain: false));
    }

    /// <summary>Builds an occurrence's run with the options that it inherits from its schedule.</summary>
    private WaitingOccurrence CreateWaitingRun(
        in ScheduleRow row, in ArmedOccurrence armed, bool isLate, DueTimeBase basis)
    {
        if (row.Terms.PolicyIndex >= 0)
        {
            runs.Policies.AddReference(row.Terms.PolicyIndex);
        }

        var ticket = Ticket.Create(
            armed.RunSeq, row.Terms.OriginalQueueId, armed.DueMs, row.Priority, row.Terms.SizeBytesLog2,
            TicketKind.Retry, isPlain: false).With(basis);
        var optionRow = new RunOptionsRow
        {
            RunSeq = armed.RunSeq,
            ScheduleId = row.ScheduleId,
            Options = row.Terms with { OccurrenceDay = armed.EpochDay },
        };
        return new WaitingOccurrence(row.ScheduleId, armed.FireTimeMs, ticket, optionRow, isLate);
    }

    /// <summary>
    /// The newest occurrence replaces all waiting occurrences, and the oldest run is stopped to free capacity.
    /// </summary>
    private void ReplaceOldestRun(int slot, in WaitingOccurrence occurrence)
    {
        ref var row = ref schedules[slot];
        schedules.WaitingOccurrences.DropAllDueBy(ref row, ScheduleOutcome.DroppedBuffer, occurrence.Ticket.Due);
        if (!row.CanStartRun)
        {
            CancelRun(row.OldestLiveRunSeq, isForced: row.OverlapPolicy == ScheduleOverlap.TerminateOther);
        }

        if (row.CanStartRun)
        {
            StartRun(slot, in occurrence);
        }
        else
        {
            schedules.WaitingOccurrences.Add(ref row, in occurrence);
        }
    }

    /// <summary>Skips a due occurrence if its namespace is far above a quota.</summary>
    private bool TrySkipForQuota(ref ScheduleRow row, in WaitingOccurrence occurrence)
    {
        var ns = queues.GetNamespace(row.NamespaceId);
        if (ns.QuotaBlockingScheduleRuns == ResultCode.Done)
        {
            return false;
        }

        ns.LastRunSkippedByQuota = (ns.QuotaBlockingScheduleRuns, entry.SteadyMs);
        SkipOccurrence(ref row, in occurrence, ScheduleOutcome.SkippedQuota);
        return true;
    }

    private void SkipOccurrence(ref ScheduleRow row, in WaitingOccurrence occurrence, ScheduleOutcome outcome)
    {
        // Without a new finish time, a schedule with a fixed delay would be due again immediately.
        if (row.HasFixedDelay)
        {
            schedules.History.RecordFinish(ref row);
        }

        schedules.WaitingOccurrences.DropOccurrenceAndRecord(ref row, in occurrence, outcome);
    }

    /// <summary>Starts the run of an occurrence.</summary>
    private void StartRun(int slot, in WaitingOccurrence occurrence)
    {
        var ticket = occurrence.Ticket;
        transitions.MarkLive(occurrence.OptionRow);
        history.UnpinRecord(occurrence.RunSeq);
        if (ticket.Due > runs.TimingWheel.Time)
        {
            // Give the run a row that marks it Ready. Without a row it would count as Scheduled, because the timing
            // wheel has not reached its due time.
            transitions.EnqueueRun(runs.AddRow(in ticket, RunState.Ready));
        }
        else
        {
            ready.AddRun(queues[ticket.Queue], in ticket);
        }

        runs.StartDeadlines.SetTimer(in ticket, occurrence.OptionRow.Options.StartDeadlineMs);
        ref var row = ref schedules[slot];
        var outcome = occurrence.IsLate ? ScheduleOutcome.FiredLate : ScheduleOutcome.Fired;
        schedules.History.RecordRunStart(ref row, outcome, in occurrence);
        if (row.RemainingRunCount > 0 && --row.RemainingRunCount == 0)
        {
            schedules.MarkRunLimitReached(slot);
        }
    }
}
