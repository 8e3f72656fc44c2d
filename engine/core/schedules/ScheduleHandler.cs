namespace Sched.Engine;

/// <summary>
/// Handles commands that create, change and delete schedules. Before a schedule is changed, its due occurrences are
/// fired, because they belong to the old definition.
/// </summary>
internal sealed partial class ScheduleHandler(
    ApplyContext entry,
    EntryReads reads,
    RunTable runs,
    QueueTable queues,
    RunHistory history,
    ScheduleTable schedules,
    ScheduleRuns scheduleRuns,
    ScheduleFiring firing)
{
    public Result Change(ChangeSchedules change)
    {
        if (!queues.TryFindNamespace(change.Namespace, out var space))
        {
            return Result.Of(ResultCode.NamespaceNotFound);
        }

        if (!CommandBounds.IsValid(change))
        {
            return Result.Of(ResultCode.OutOfBounds);
        }

        var results = new ItemResult[change.Names.Length];
        for (var i = 0; i < results.Length; i++)
        {
            results[i] = Change(space, change.Names[i].Span, change.Versions.ElementAtOrDefault(i), change);
        }

        return new Result(ResultCode.Done, results, []);
    }

    private ItemResult Change(NamespaceState space, ReadOnlySpan<byte> name, long number, ChangeSchedules change)
    {
        var version = queues.Versions.StampForSchedule(space, name, number, change.VersionOwner);
        if (queues.Versions.IsSuperseded(in version))
        {
            return new ItemResult(ResultCode.Superseded);
        }

        var isKnown = schedules.TryGetSlotByName(JobIds.KeyNumberOf(entry.HashKey, space.Number, name), out var slot);
        if (isKnown && entry.Restrictions.IsUnchecked(schedules[slot].Revision))
        {
            return new ItemResult(ResultCode.ChangedConcurrently);
        }

        var capacity = isKnown
            ? queues.Versions.CapacityForRow(space, in version, isRemoval: true)
            : queues.Versions.CapacityFor(space, in version);
        if (capacity != ResultCode.Done)
        {
            return new ItemResult(capacity);
        }

        // A versioned delete of a missing schedule succeeds, because it may have overtaken the put.
        var result = isKnown
            ? Change(slot, change, new ChangeAuthor(entry.Caller, change.Call))
            : new ItemResult(version.IsNone ? ResultCode.ScheduleNotFound : ResultCode.Done);
        if (result.Code == ResultCode.Done)
        {
            queues.Versions.Record(space, in version, isSubmission: !isKnown);
        }

        return result;
    }

    /// <summary>Returns the change's sequence number; 0 if nothing changed.</summary>
    private ItemResult Change(int slot, ChangeSchedules command, ChangeAuthor by)
    {
        var change = command.Change;

        // A set never takes over or ends an operator's pause.
        if ((change == ScheduleChange.PauseUndeclared && schedules[slot].IsPaused)
            || (change == ScheduleChange.ResumeDeclared && !schedules[slot].IsPausedBySet))
        {
            return new ItemResult(ResultCode.Done);
        }

        if (change is ScheduleChange.Resume or ScheduleChange.ResumeAndCatchUp or ScheduleChange.ResumeDeclared)
        {
            return new ItemResult(ResultCode.Done, Resume(slot, change == ScheduleChange.ResumeAndCatchUp, by));
        }

        // There is no need to fire due occurrences before a delete, because the delete would cancel them anyway.
        if (command.IsDelete)
        {
            return Delete(slot, change == ScheduleChange.DeleteAndCancel, by);
        }

        // Fire due occurrences before pausing, so that they are not lost. A backfill does not need this, because it
        // resumes where it left off.
        if (!schedules[slot].IsBackfill && !TrySettle(slot))
        {
            return new ItemResult(ResultCode.NotSettled);
        }

        var wasPaused = schedules[slot].IsPaused;
        schedules.Pause(slot);
        schedules[slot].IsPausedBySet = change == ScheduleChange.PauseUndeclared;
        if (!wasPaused || command.Note.Length > 0)
        {
            schedules.SetNote(slot, command.Note);
        }

        return new ItemResult(
            ResultCode.Done, wasPaused ? 0 : schedules.WriteChange(slot, ScheduleChangeKind.Pause, by, command.Note));
    }

    private long Resume(int slot, bool catchesUp, ChangeAuthor by)
    {
        ref var row = ref schedules[slot];
        if (!row.IsPaused)
        {
            return 0;
        }

        row.IsPaused = row.IsPausedBySet = row.IsDeleting = row.IsSettling = false;
        row.Failures = 0;
        schedules.SetNote(slot, "");
        schedules.History.RejectOlderPlans(ref row);
        if (row.MovesOccurrences)
        {
            schedules.Calendars[row.Seq] = schedules.Calendars[row.Seq] with { SplitMs = null };
        }

        if (!catchesUp && !row.CatchesUp && !row.IsBackfill)
        {
            row.PausedUntilMs = entry.RequestMs;
            schedules.Waiting.DropAll(ref row, ScheduleOutcome.SkippedPaused, entry.ClockMs);
        }

        if (row.Waiting > 0)
        {
            schedules.Timers.Recheck(in row);
        }

        schedules.Unplanned.Update(ref row);
        return schedules.WriteChange(slot, ScheduleChangeKind.Resume, by);
    }

    /// <summary>
    /// Deletes a schedule and its waiting occurrences. If this exceeds the entry's work budget, the result is
    /// <see cref="ResultCode.Partial"/> and the command must be proposed again. The schedule is paused first, so that
    /// no new occurrences fire between the proposals.
    /// </summary>
    private ItemResult Delete(int slot, bool cancelsAll, ChangeAuthor by)
    {
        schedules[slot].IsDeleting |= !schedules[slot].IsPaused;
        schedules.Pause(slot);
        for (var isFirst = true; schedules[slot] is { Waiting: > 0 } or { Running: > 0 }; isFirst = false)
        {
            if (entry.UnitsLeft == 0 && !isFirst)
            {
                return new ItemResult(ResultCode.Partial);
            }

            if (schedules.Waiting.TryTake(ref schedules[slot], out var waiting))
            {
                schedules.Waiting.Release(in waiting);
            }
            else
            {
                CancelOrDetach(slot, schedules[slot].OldestRun, cancelsAll);
            }
        }

        var change = schedules.WriteChange(slot, ScheduleChangeKind.Delete, by);
        schedules.Remove(slot);
        return new ItemResult(ResultCode.Done, change);
    }

    /// <summary>
    /// Cancels a run of a deleted schedule. If the run has already started, it is allowed to finish unless isCancelled
    /// is set.
    /// </summary>
    private void CancelOrDetach(int schedule, long run, bool isCancelled)
    {
        entry.Spend(1);
        var hasBatch = history.Batches.FindByRun(run) is not null;
        if (isCancelled || !(hasBatch || (runs.TryGetSlot(run, out var slot) && runs[slot].State == RunState.Leased)))
        {
            firing.Stop(run, isForced: false);
        }

        scheduleRuns.Detach(schedule, run);
    }

    /// <summary>
    /// Fires all due occurrences before a schedule is changed. Returns false if the change must wait for the leader to
    /// plan more occurrences.
    /// </summary>
    private bool TrySettle(int slot)
    {
        if (schedules[slot].IsPaused)
        {
            return true;
        }

        firing.FireArmed(slot, entry.ClockMs, schedules[slot].MovesOccurrences ? long.MinValue : entry.ClockMs);
        schedules.Unplanned.Update(ref schedules[slot]);
        return schedules[slot] is { Armed: > 0 } or { IsExhausted: true } or { HasFixedDelay: true };
    }
}
