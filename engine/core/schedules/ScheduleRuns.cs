namespace Sched.Engine;

/// <summary>Tracks the live runs of each schedule, and reports their outcomes to the schedule.</summary>
internal sealed class ScheduleRuns(ApplyContext entry, RunTable runs, BatchTable batches, ScheduleTable schedules)
{
    // Each schedule's live runs except the oldest. The oldest is stored in the schedule's row, so the common case of a
    // single run needs no entry here.
    private readonly SortedSet<(long Schedule, long Seq)> _youngerRuns = [];

    /// <summary>
    /// The schedule that a run belongs to; 0 for none. A manually requeued run may have outlived its schedule; the
    /// current schedule with that name then adopts it.
    /// </summary>
    public long OwnerOf(in JobRecord job)
    {
        if (job.Occurrence is not { } occurrence || schedules.TryGetSlot(occurrence.Schedule, out _))
        {
            return job.Occurrence?.Schedule ?? 0;
        }

        return schedules.TryGetSlotByName(job.Namespace, occurrence.Name.Span, out var slot)
            ? schedules.Peek(slot).Seq
            : 0;
    }

    /// <summary>
    /// Checks that a manual run would not exceed the schedule's concurrency limit. Returns null if the run may start.
    /// At the limit, the result identifies the schedule's oldest live run.
    /// </summary>
    public ItemResult? CheckManualRun(uint space, ReadOnlyMemory<byte> name, out OccurrenceRef? occurrence)
    {
        occurrence = null;
        if (!schedules.TryGetSlotByName(space, name.Span, out var slot))
        {
            return new ItemResult(ResultCode.ScheduleNotFound);
        }

        ref readonly var row = ref schedules.Peek(slot);
        if (entry.Restrictions.IsUnchecked(row.Revision))
        {
            return new ItemResult(ResultCode.ChangedConcurrently);
        }

        if (!row.HasCapacity)
        {
            return new ItemResult(ResultCode.InvalidState, row.OldestRun);
        }

        occurrence = new OccurrenceRef(name, row.Seq, entry.RequestMs);
        return null;
    }

    /// <summary>Whether a requeue of this finished job would overlap a run of a schedule with a fixed delay.</summary>
    public bool WouldOverlap(in JobRecord job)
    {
        if (OwnerOf(in job) is not (> 0 and var schedule) || !schedules.TryGetSlot(schedule, out var slot))
        {
            return false;
        }

        // The job itself still counts as a live run while its batch is unfinished.
        ref readonly var row = ref schedules.Peek(slot);
        return row.HasFixedDelay && row.Running > (row.OldestRun == job.Seq ? 1 : 0);
    }

    /// <summary>Adds a new run to its schedule's live runs.</summary>
    /// <param name="optionSlot">The slot of the run's option row.</param>
    public void AddRun(int optionSlot) =>
        AddRun(runs.OptionRows.Peek(optionSlot).Schedule, runs.OptionRows.Peek(optionSlot).Seq);

    /// <summary>Rebuilds the lists from the runs and batches, after the schedules were read from a snapshot.</summary>
    public void Restore()
    {
        foreach (var optionSlot in runs.OptionRows.Between(0, runs.OptionRows.SlotCount))
        {
            AddRun(optionSlot);
        }

        foreach (var batch in batches.Index.All)
        {
            AddRun(batch.Run.IsCounted ? batch.Run.Schedule : 0, batch.Number);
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
            schedules.Orphans.Remove(seq);
            return;
        }

        var isKnown = schedules.TryGetSlot(schedule, out var slot);
        Invariant.Holds(isKnown);
        ref var row = ref schedules[slot];
        RemoveRun(ref row, seq);
        schedules.History.RecordFinish(ref row);
        schedules.Unplanned.Update(ref row);
        if (row.Waiting > 0 || row.IsBackfill)
        {
            schedules.Timers.Recheck(in row);
        }

        if (state.IsFinalFailure())
        {
            schedules.History.RecordFailure(ref row);
            row.Failures = (short)Math.Min(row.Failures + 1, short.MaxValue);
            if (row.Failures == row.PauseAfterFailures && !row.IsPaused)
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
    /// <param name="number">The outcome's cluster-wide sequence number.</param>
    public void RecordOutcome(in OutcomeRecord outcome, long number)
    {
        if (!schedules.TryGetSlot(outcome.Schedule, out var slot))
        {
            batches.FindByRun(outcome.Seq)?.Run.StartedMs = entry.ClockMs - outcome.RunMs;
            return;
        }

        schedules[slot].NewestOutcome = number;
        var day = runs.TryGetOptionSlot(outcome.Seq, out var optionSlot)
            ? runs.OptionRows.Peek(optionSlot).Options.Day
            : 0;
        if (batches.FindByRun(outcome.Seq) is { } batch)
        {
            batch.Run.Schedule = outcome.Schedule;
            batch.Run.StartedMs = entry.ClockMs - outcome.RunMs;
            batch.Run.Day = day == 0 ? batch.Run.Day : day;
            return;
        }

        schedules.History.RecordOutcome(ref schedules[slot], outcome.Seq, outcome.State, outcome.RunMs, day);
    }

    /// <summary>
    /// Records the outcomes of schedule runs whose batches have just finished. The same batch can be reported again if
    /// it is reopened and finishes again.
    /// </summary>
    public void RecordFinishedBatches()
    {
        while (batches.TryTakeFinishedRun(out var batch))
        {
            schedules.Orphans.Remove(batch.Number);
            RecordOutcome(batch);
        }
    }

    /// <summary>Detaches a live run from its schedule, which is about to be deleted. The run continues.</summary>
    public void Detach(int slot, long run)
    {
        if (runs.TryGetOptionSlot(run, out var optionSlot))
        {
            runs.OptionRows[optionSlot].Schedule = 0;
        }
        else if (batches.FindByRun(run) is { Run.IsCounted: true } batch)
        {
            (batch.Run.IsCounted, batch.Run.Schedule) = (false, 0);
        }
        else
        {
            return;
        }

        RemoveRun(ref schedules[slot], run);
        schedules.Orphans.Add(schedules[slot].Name, run);
    }

    /// <summary>Lists a requeued run as an orphan if its schedule was deleted and no other has that name.</summary>
    public void RecordIfOrphan(in JobRecord job)
    {
        if (job.Occurrence is { } occurrence && OwnerOf(in job) == 0)
        {
            schedules.Orphans.Add(JobIds.KeyNumberOf(entry.HashKey, job.Namespace, occurrence.Name.Span), job.Seq);
        }
    }

    /// <summary>Makes the orphans of a schedule's name its live runs. They count toward no day's stats.</summary>
    public void AdoptOrphans(int slot)
    {
        var schedule = schedules.Peek(slot).Seq;
        foreach (var run in schedules.Orphans.Of(schedules.Peek(slot).Name))
        {
            entry.Spend(1);
            var batch = batches.FindByRun(run);
            batch?.Run.Day = 0;
            if (runs.TryGetOptionSlot(run, out var optionSlot))
            {
                runs.OptionRows[optionSlot].Schedule = schedule;
                runs.OptionRows[optionSlot].Options = runs.OptionRows.Peek(optionSlot).Options with { Day = 0 };
            }
            else
            {
                (batch!.Run.IsCounted, batch.Run.Schedule) = (true, schedule);
            }

            AddRun(schedule, run);
        }
    }

    /// <summary>Lists the live runs of a schedule, oldest first.</summary>
    public long[] Of(in ScheduleRow row) => row.Running switch
    {
        0 => [],
        1 => [row.OldestRun],
        _ => [row.OldestRun, .. YoungerRunsOf(row.Seq).Select(static run => run.Seq)],
    };

    public bool IsManual(long run) =>
        !runs.TryGetOptionSlot(run, out var optionSlot) || runs.OptionRows.Peek(optionSlot).Options.IsManual;

    /// <summary>Sequence number of the schedule's newest outcome; 0 for none.</summary>
    /// <param name="schedule">The schedule ID. May be 0 or refer to a deleted schedule.</param>
    public long NewestOutcomeOf(long schedule) =>
        schedules.TryGetSlot(schedule, out var slot) ? schedules.Peek(slot).NewestOutcome : 0;

    /// <summary>
    /// How many hours to retain a successful run: three times the interval since the previous success, so that it is
    /// still available for comparison if the next run fails.
    /// </summary>
    /// <param name="schedule">The schedule ID. May be 0 or refer to a deleted schedule.</param>
    public int SuccessHoursOf(long schedule) =>
        schedules.TryGetSlot(schedule, out var slot)
            && schedules.History.Of(in schedules.Peek(slot)).SucceededMs is > 0 and var lastMs
            ? (int)(3 * (entry.ClockMs - lastMs) / RetentionPolicy.HourMs) + 1
            : 0;

    /// <summary>When the oldest run started; 0 if it is waiting.</summary>
    public long RunningSinceMs(in ScheduleRow row) => row.OldestRun switch
    {
        0 => 0,
        var run when batches.FindByRun(run) is { Run.IsCounted: true } batch => batch.Run.StartedMs,
        var run when runs.TryGetSlot(run, out var slot) && runs[slot].State == RunState.Leased => runs[slot].LeasedMs,
        _ => 0,
    };

    /// <summary>Whether a retry of a run would start no earlier than the schedule's next run is due.</summary>
    /// <param name="run">The run.</param>
    /// <param name="failedMs">When its attempt failed.</param>
    /// <param name="waitMs">How long it would wait for the retry.</param>
    public bool IsRetryTooLate(long run, long failedMs, long waitMs)
    {
        var schedule = runs.ScheduleOf(run);
        if (schedule == 0 || !schedules.TryGetSlot(schedule, out var slot))
        {
            return false;
        }

        ref readonly var row = ref schedules.Peek(slot);
        return row.HasFixedDelay
            ? waitMs >= row.FixedDelayMs
            : row is { Overlap: not ScheduleOverlap.AllowAll, IsBackfill: false, Armed: > 0 }
                && failedMs + waitMs >= row.First.DueMs;
    }

    private void RecordOutcome(BatchState batch)
    {
        // Skip an outcome that was already recorded. This happens when a batch was accepted as successful despite dead
        // jobs, and those jobs are later cleaned up.
        ref var run = ref batch.Run;
        if (!run.IsCounted && run.Recorded == batch.RunOutcome)
        {
            return;
        }

        run.Recorded = batch.RunOutcome;
        if (run.IsCounted)
        {
            run.RunMs = (int)Math.Clamp(entry.ClockMs - run.StartedMs, 0, int.MaxValue);
        }

        if (schedules.TryGetSlot(run.Schedule, out var slot))
        {
            schedules.History.RecordOutcome(ref schedules[slot], batch.Number, batch.RunOutcome, run.RunMs, run.Day);
        }

        run.Day = 0;
        if (run.IsCounted)
        {
            run.IsCounted = false;
            OnRunFinished(run.Schedule, batch.Number, batch.RunOutcome);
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
        schedules.Orphans.Remove(seq);

        // A run that is requeued manually may be older than the others.
        var isOldest = row.OldestRun == 0 || seq < row.OldestRun;
        var younger = isOldest ? row.OldestRun : seq;
        row.OldestRun = isOldest ? seq : row.OldestRun;
        if (younger != 0)
        {
            _youngerRuns.Add((row.Seq, younger));
        }

        row.Running++;
        if (row.HasFixedDelay)
        {
            schedules.Disarm(slot);
            schedules.Unplanned.Update(ref row);
        }
    }

    private void RemoveRun(ref ScheduleRow row, long seq)
    {
        row.Running--;
        Invariant.Holds(row.Running >= 0);
        if (seq == row.OldestRun)
        {
            seq = row.OldestRun = row.Running == 0 ? 0 : YoungerRunsOf(row.Seq).Min.Seq;
        }

        var isKnown = seq == 0 || _youngerRuns.Remove((row.Seq, seq));
        Invariant.Holds(isKnown);
    }

    private SortedSet<(long Schedule, long Seq)> YoungerRunsOf(long schedule) =>
        _youngerRuns.GetViewBetween((schedule, 0), (schedule + 1, 0));
}
