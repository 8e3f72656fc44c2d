namespace Sched.Engine;

/// <summary>Tracks the live runs of each schedule, and reports their outcomes to the schedule.</summary>
internal sealed class ScheduleRuns(
    ApplyContext entry, RunTable runs, BatchTable batches, ScheduleTable schedules, SavedStateTable savedStates)
{
    // Each schedule's live runs except the oldest. The oldest is stored in the schedule's row, so the common case of a
    // single run needs no entry here.
    private readonly SortedSet<(long Schedule, long Seq)> _liveRunsExceptOldest = [];

    /// <summary>
    /// The schedule that a run belongs to; 0 for none. A manually requeued run may have outlived its schedule; the
    /// current schedule with that name then adopts it.
    /// </summary>
    public long GetOwningScheduleId(in JobRecord job)
    {
        if (job.Occurrence is not { } occurrence || schedules.TryGetSlot(occurrence.ScheduleId, out _))
        {
            return job.Occurrence?.ScheduleId ?? 0;
        }

        return schedules.TryGetSlotByName(job.NamespaceId, occurrence.ScheduleName.Span, out var slot)
            ? schedules.PeekRow(slot).ScheduleId
            : 0;
    }

    /// <summary>
    /// Checks that a manual run would not exceed the schedule's concurrency limit. Returns null if the run may start.
    /// At the limit, the result identifies the schedule's oldest live run.
    /// </summary>
    public ItemResult? CheckManualRun(uint ns, ReadOnlyMemory<byte> name, out OccurrenceRef? occurrence)
    {
        occurrence = null;
        if (!schedules.TryGetSlotByName(ns, name.Span, out var slot))
        {
            return new ItemResult(ResultCode.ScheduleNotFound);
        }

        ref readonly var row = ref schedules.PeekRow(slot);
        if (entry.CommandRestrictions.IsNewerThanAuthorized(row.Revision))
        {
            return new ItemResult(ResultCode.ChangedConcurrently);
        }

        if (!row.CanStartRun)
        {
            return new ItemResult(ResultCode.InvalidState, row.OldestLiveRunSeq);
        }

        occurrence = new OccurrenceRef(name, row.ScheduleId, entry.RequestTimeMs);
        return null;
    }

    /// <summary>Whether a requeue of this finished job would overlap a run of a schedule with a fixed delay.</summary>
    public bool WouldOverlap(in JobRecord job)
    {
        if (GetOwningScheduleId(in job) is not (> 0 and var schedule) || !schedules.TryGetSlot(schedule, out var slot))
        {
            return false;
        }

        // The job itself still counts as a live run while its batch is unfinished.
        ref readonly var row = ref schedules.PeekRow(slot);
        return row.HasFixedDelay && row.LiveRunCount > (row.OldestLiveRunSeq == job.Seq ? 1 : 0);
    }

    /// <summary>Adds a new run to its schedule's live runs.</summary>
    /// <param name="optionSlot">The slot of the run's option row.</param>
    public void AddRun(int optionSlot) =>
        AddRun(runs.OptionRows[optionSlot].ScheduleId, runs.OptionRows[optionSlot].RunSeq);

    /// <summary>Rebuilds the lists from the runs and batches, after the schedules were read from a snapshot.</summary>
    public void RebuildFromSnapshot()
    {
        foreach (var optionSlot in runs.OptionRows.EnumerateUsedSlots())
        {
            AddRun(optionSlot);
        }

        foreach (var batch in batches.Index.AllBatches)
        {
            AddRun(batch.ScheduleRun.IsCountedAsLive ? batch.ScheduleRun.ScheduleSeq : 0, batch.Number);
        }
    }

    /// <summary>
    /// Handles a finished schedule run. Waiting occurrences may start now, and failures may pause the schedule.
    /// </summary>
    /// <param name="schedule">The run's schedule; 0 for none.</param>
    public void OnRunFinished(long schedule, long seq, RunState state)
    {
        if (schedule == 0)
        {
            schedules.OrphanRuns.Remove(seq);
            return;
        }

        var isKnown = schedules.TryGetSlot(schedule, out var slot);
        Invariant.Holds(isKnown);
        ref var row = ref schedules[slot];
        RemoveRun(ref row, seq);
        schedules.History.RecordFinish(ref row);
        schedules.UnplannedSchedules.UpdateMembership(ref row);
        if (row.WaitingOccurrenceCount > 0 || row.IsBackfill)
        {
            schedules.Timers.RequestRecheck(in row);
        }

        if (state.IsFinalFailure())
        {
            schedules.History.RecordFailure(ref row);
            row.ConsecutiveFailures = (short)Math.Min(row.ConsecutiveFailures + 1, short.MaxValue);
            if (row.ConsecutiveFailures == row.PauseAfterFailures && !row.IsPaused)
            {
                schedules.Pause(slot);
                schedules.WriteChange(slot, ScheduleChangeKind.Pause, new ChangeAuthor(""));
            }
        }
    }

    /// <summary>
    /// Records a run's outcome in its schedule's history. If a dead run later reports success, the success replaces the
    /// failure; if it is later cancelled or deleted, it still counts as failed. The daily stats use only a run's first
    /// outcome.
    /// </summary>
    /// <param name="outcome">The outcome.</param>
    /// <param name="outcomeSeq">The outcome's cluster-wide sequence number.</param>
    public void RecordOutcome(in OutcomeRecord outcome, long outcomeSeq)
    {
        if (!schedules.TryGetSlot(outcome.ScheduleId, out var slot))
        {
            if (IsListedUnderName(outcome.Seq, out var name))
            {
                schedules.SetNewestOutcomeSeqByName(name, outcomeSeq);
            }

            batches.FindByScheduleRun(outcome.Seq)?.ScheduleRun.LastAttemptStartedAtMs =
                entry.ClockMs - outcome.DurationMs;
            return;
        }

        schedules[slot].NewestOutcomeSeq = outcomeSeq;
        var day = runs.TryGetOptionSlot(outcome.Seq, out var optionSlot)
            ? runs.OptionRows[optionSlot].Options.OccurrenceDay
            : 0;
        if (batches.FindByScheduleRun(outcome.Seq) is { } batch)
        {
            batch.ScheduleRun.ScheduleSeq = outcome.ScheduleId;
            batch.ScheduleRun.LastAttemptStartedAtMs = entry.ClockMs - outcome.DurationMs;
            batch.ScheduleRun.StatsDay = day == 0 ? batch.ScheduleRun.StatsDay : day;
            return;
        }

        schedules.History.RecordOutcome(ref schedules[slot], outcome.Seq, outcome.State, outcome.DurationMs, day);
    }

    /// <summary>
    /// Records the outcomes of schedule runs whose batches have just finished. The same batch can be reported again if
    /// it is reopened and finishes again.
    /// </summary>
    public void RecordFinishedBatches()
    {
        while (batches.TryDequeueFinishedRunBatch(out var batch))
        {
            schedules.OrphanRuns.Remove(batch.Number);
            RecordOutcome(batch);
        }
    }

    /// <summary>Detaches a live run from its schedule, which is about to be deleted. The run continues.</summary>
    public void DetachRun(int slot, long run)
    {
        if (runs.TryGetOptionSlot(run, out var optionSlot))
        {
            runs.OptionRows.Set(optionSlot, runs.OptionRows[optionSlot] with { ScheduleId = 0 });
        }
        else if (batches.FindByScheduleRun(run) is { ScheduleRun.IsCountedAsLive: true } batch)
        {
            (batch.ScheduleRun.IsCountedAsLive, batch.ScheduleRun.ScheduleSeq) = (false, 0);
        }
        else
        {
            return;
        }

        RemoveRun(ref schedules[slot], run);
        schedules.OrphanRuns.Add(schedules[slot].NameHash, run);
    }

    /// <summary>Lists a requeued run as an orphan if its schedule was deleted and no other has that name.</summary>
    public void RecordIfOrphan(in JobRecord job)
    {
        if (job.Occurrence is { } occurrence && GetOwningScheduleId(in job) == 0)
        {
            schedules.OrphanRuns.Add(
                JobIds.ComputeKeyHash(entry.HashKey, job.NamespaceId, occurrence.ScheduleName.Span), job.Seq);
        }
    }

    /// <summary>Makes the orphans of a schedule's name its live runs. They count toward no day's stats.</summary>
    public void AdoptOrphans(int slot)
    {
        var schedule = schedules.PeekRow(slot).ScheduleId;
        foreach (var run in schedules.OrphanRuns.ListByScheduleName(schedules.PeekRow(slot).NameHash))
        {
            entry.SpendWorkUnits(1);
            var batch = batches.FindByScheduleRun(run);
            batch?.ScheduleRun.StatsDay = 0;
            if (runs.TryGetOptionSlot(run, out var optionSlot))
            {
                var options = runs.OptionRows[optionSlot];
                (options.ScheduleId, options.Options.OccurrenceDay) = (schedule, 0);
                runs.OptionRows.Set(optionSlot, in options);
            }
            else
            {
                (batch!.ScheduleRun.IsCountedAsLive, batch.ScheduleRun.ScheduleSeq) = (true, schedule);
            }

            AddRun(schedule, run);
        }
    }

    /// <summary>Lists the live runs of a schedule, oldest first.</summary>
    public long[] ListLiveRuns(in ScheduleRow row) => row.LiveRunCount switch
    {
        0 => [],
        1 => [row.OldestLiveRunSeq],
        _ => [row.OldestLiveRunSeq, .. GetRunsExceptOldest(row.ScheduleId).Select(static run => run.Seq)],
    };

    public bool IsManualRun(long run) =>
        !runs.TryGetOptionSlot(run, out var optionSlot)
        || runs.OptionRows[optionSlot].Options.IsManualTrigger;

    /// <summary>Sequence number of the schedule's newest outcome; 0 for none.</summary>
    /// <param name="schedule">The schedule ID. May be 0 or refer to a deleted schedule.</param>
    public long GetNewestOutcomeSeq(long schedule) =>
        schedules.TryGetSlot(schedule, out var slot) ? schedules.PeekRow(slot).NewestOutcomeSeq : 0;

    /// <summary>The outcome that precedes a new one in the list of its schedule's runs; 0 for none.</summary>
    public long GetPreviousOutcomeSeq(in OutcomeRecord outcome) => IsListedUnderName(outcome.Seq, out var name)
        ? schedules.GetNewestOutcomeSeqByName(name)
        : GetNewestOutcomeSeq(outcome.ScheduleId);

    /// <summary>
    /// How many hours to retain a successful run: three times the interval since the previous success, so that it is
    /// still available for comparison if the next run fails.
    /// </summary>
    /// <param name="schedule">The schedule ID. May be 0 or refer to a deleted schedule.</param>
    public int GetSuccessRetentionHours(long schedule) =>
        schedules.TryGetSlot(schedule, out var slot)
            && schedules.History.GetHistory(in schedules.PeekRow(slot)).LastSucceededMs is > 0 and var lastMs
            ? (int)(3 * (entry.ClockMs - lastMs) / RetentionPolicy.HourMs) + 1
            : 0;

    /// <summary>When the oldest run started; 0 if it is waiting.</summary>
    public long GetOldestRunStartMs(in ScheduleRow row) => row.OldestLiveRunSeq switch
    {
        0 => 0,
        var run when batches.FindByScheduleRun(run) is { ScheduleRun.IsCountedAsLive: true } batch =>
            batch.ScheduleRun.LastAttemptStartedAtMs,
        var run when runs.TryGetSlot(run, out var slot) && runs[slot].State == RunState.Leased => runs[slot].LeasedAtMs,
        _ => 0,
    };

    /// <summary>Whether a run gives up a retry that would keep the schedule's next run from starting.</summary>
    /// <param name="run">The run.</param>
    /// <param name="failedMs">When its attempt failed.</param>
    /// <param name="waitMs">How long it would wait for the retry.</param>
    public bool IsRetryAfterNextRun(long run, long failedMs, long waitMs)
    {
        var schedule = runs.GetScheduleId(run);
        if (schedule == 0 || !schedules.TryGetSlot(schedule, out var slot))
        {
            return false;
        }

        ref readonly var row = ref schedules.PeekRow(slot);
        var blocksNextRun = row.HasFixedDelay || (!row.CanStartRun
            && row.OverlapPolicy is not (ScheduleOverlap.CancelOther or ScheduleOverlap.TerminateOther));
        if (entry.Rules.DropsOnlyBlockingRetries && (!blocksNextRun || savedStates.HasStateOrGroups(run)))
        {
            return false;
        }

        return row.HasFixedDelay
            ? waitMs >= row.FixedDelayMs
            : row is { OverlapPolicy: not ScheduleOverlap.AllowAll, IsBackfill: false, ArmedCount: > 0 }
                && failedMs + waitMs >= row.FirstArmed.DueMs;
    }

    // An orphan's outcome joins the list of its deleted schedule, which a new schedule with that name continues.
    private bool IsListedUnderName(long run, out long name) =>
        schedules.OrphanRuns.TryGetNameHash(run, out name) && entry.Rules.ListsOrphanRunsByName;

    private void RecordOutcome(BatchState batch)
    {
        // Skip an outcome that was already recorded. This happens when a batch was accepted as successful despite dead
        // jobs, and those jobs are later cleaned up.
        ref var run = ref batch.ScheduleRun;
        if (!run.IsCountedAsLive && run.RecordedOutcome == batch.ScheduleRunOutcome)
        {
            return;
        }

        run.RecordedOutcome = batch.ScheduleRunOutcome;
        if (run.IsCountedAsLive)
        {
            run.TotalDurationMs = (int)Math.Clamp(entry.ClockMs - run.LastAttemptStartedAtMs, 0, int.MaxValue);
        }

        if (schedules.TryGetSlot(run.ScheduleSeq, out var slot))
        {
            schedules.History.RecordOutcome(
                ref schedules[slot], batch.Number, batch.ScheduleRunOutcome, run.TotalDurationMs, run.StatsDay);
        }

        run.StatsDay = 0;
        if (run.IsCountedAsLive)
        {
            run.IsCountedAsLive = false;
            OnRunFinished(run.ScheduleSeq, batch.Number, batch.ScheduleRunOutcome);
        }
    }

    private void AddRun(long schedule, long seq)
    {
        if (schedule == 0)
        {
            return;
        }

        var isKnown = schedules.TryGetSlot(schedule, out var slot);
        Invariant.Holds(isKnown);
        ref var row = ref schedules[slot];
        Invariant.Holds(seq > 0);
        schedules.OrphanRuns.Remove(seq);

        // A run that is requeued manually may be older than the others.
        var isOldest = row.OldestLiveRunSeq == 0 || seq < row.OldestLiveRunSeq;
        var younger = isOldest ? row.OldestLiveRunSeq : seq;
        row.OldestLiveRunSeq = isOldest ? seq : row.OldestLiveRunSeq;
        if (younger != 0)
        {
            _liveRunsExceptOldest.Add((row.ScheduleId, younger));
        }

        row.LiveRunCount++;
        if (row.HasFixedDelay)
        {
            schedules.DisarmOccurrences(slot);
            schedules.UnplannedSchedules.UpdateMembership(ref row);
        }
    }

    private void RemoveRun(ref ScheduleRow row, long seq)
    {
        row.LiveRunCount--;
        Invariant.Holds(row.LiveRunCount >= 0);
        if (seq == row.OldestLiveRunSeq)
        {
            seq = row.OldestLiveRunSeq = row.LiveRunCount == 0 ? 0 : GetRunsExceptOldest(row.ScheduleId).Min.Seq;
        }

        var isKnown = seq == 0 || _liveRunsExceptOldest.Remove((row.ScheduleId, seq));
        Invariant.Holds(isKnown);
    }

    private SortedSet<(long Schedule, long Seq)> GetRunsExceptOldest(long schedule) =>
        _liveRunsExceptOldest.GetViewBetween((schedule, 0), (schedule + 1, 0));
}
