namespace Sched.Engine;

/// <summary>
/// Handles commands that create, change and delete schedules. Before a schedule is changed, its due occurrences are
/// fired, because they belong to the old definition.
/// </summary>
internal sealed partial class ScheduleHandler(
    ApplyContext entry,
    EntryRecordCache reads,
    RunTable runs,
    QueueTable queues,
    RunHistory history,
    ScheduleTable schedules,
    ScheduleRuns scheduleRuns,
    BatchTable batches,
    ScheduleChangeLog changeLog,
    VersionTable keyVersions,
    SavedStateTable savedStates,
    ScheduleFiring firing)
{
    public Result ApplyChange(ChangeSchedules change)
    {
        if (!queues.TryFindNamespace(change.Namespace, out var ns))
        {
            return Result.FromCode(ResultCode.NamespaceNotFound);
        }

        if (!CommandBounds.IsValid(change))
        {
            return Result.FromCode(ResultCode.OutOfBounds);
        }

        var results = new ItemResult[change.Names.Length];
        for (var i = 0; i < results.Length; i++)
        {
            results[i] = ApplyChange(ns, change.Names[i].Span, change.Versions.ElementAtOrDefault(i), change);
        }

        return new Result(ResultCode.Done, results, []);
    }

    private ItemResult ApplyChange(
        NamespaceState ns, ReadOnlySpan<byte> name, long versionNumber, ChangeSchedules change)
    {
        var version = keyVersions.CreateScheduleStamp(ns, name, versionNumber, change.VersionOwner);
        if (keyVersions.IsSuperseded(in version))
        {
            return new ItemResult(ResultCode.Superseded);
        }

        var isKnown = schedules.TryGetSlotByName(JobIds.ComputeKeyHash(entry.HashKey, ns.Number, name), out var slot);
        if (isKnown && entry.CommandRestrictions.IsNewerThanAuthorized(schedules[slot].Revision))
        {
            return new ItemResult(ResultCode.ChangedConcurrently);
        }

        var capacity = isKnown
            ? keyVersions.CheckRowQuota(ns, in version, isRemoval: true)
            : keyVersions.CheckQuotas(ns, in version);
        if (capacity != ResultCode.Done)
        {
            return new ItemResult(capacity);
        }

        // A versioned delete of a missing schedule succeeds, because it may have overtaken the put.
        var result = isKnown
            ? ApplyChange(slot, change, new ChangeAuthor(entry.CallerName, change.Call))
            : new ItemResult(version.IsNone ? ResultCode.ScheduleNotFound : ResultCode.Done);
        if (result.Code == ResultCode.Done)
        {
            keyVersions.RecordVersion(ns, in version, isSubmission: !isKnown);
        }

        return result;
    }

    /// <summary>Returns the change's sequence number; 0 if nothing changed.</summary>
    private ItemResult ApplyChange(int slot, ChangeSchedules command, ChangeAuthor author)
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
            return new ItemResult(ResultCode.Done, Resume(slot, change == ScheduleChange.ResumeAndCatchUp, author));
        }

        // There is no need to fire due occurrences before a delete, because the delete would cancel them anyway.
        if (command.IsDelete)
        {
            return Delete(slot, change == ScheduleChange.DeleteAndCancel, author);
        }

        // Fire due occurrences before pausing, so that they are not lost. A backfill does not need this, because it
        // resumes where it left off.
        if (!schedules[slot].IsBackfill && !TryFireDueOccurrences(slot))
        {
            return new ItemResult(ResultCode.NotSettled);
        }

        var wasPaused = schedules[slot].IsPaused;
        schedules.Pause(slot);
        schedules[slot].IsPausedBySet = change == ScheduleChange.PauseUndeclared;
        if (!wasPaused || command.Note.Length > 0)
        {
            schedules.SetPauseNote(slot, command.Note);
        }

        return new ItemResult(
            ResultCode.Done,
            wasPaused ? 0 : schedules.WriteChange(slot, ScheduleChangeKind.Pause, author, command.Note));
    }

    private long Resume(int slot, bool catchesUp, ChangeAuthor author)
    {
        ref var row = ref schedules[slot];
        if (!row.IsPaused)
        {
            return 0;
        }

        row.IsPaused = row.IsPausedBySet = row.IsDeleting = row.IsPutAwaitingSkips = false;
        row.ConsecutiveFailures = 0;
        var note = GetEndedPauseNote(slot);
        schedules.SetPauseNote(slot, "");
        schedules.History.InvalidateOlderPlans(ref row);
        if (row.CalendarMovesRuns)
        {
            schedules.Calendars[row.ScheduleId] = schedules.Calendars[row.ScheduleId] with { MergeBoundaryMs = null };
        }

        if (!catchesUp && !row.CatchesUpOnResume && !row.IsBackfill)
        {
            row.PausedUntilMs = entry.RequestTimeMs;
            schedules.WaitingOccurrences.DropAllDueBy(ref row, ScheduleOutcome.SkippedPaused, entry.ClockMs);
        }

        if (row.WaitingOccurrenceCount > 0)
        {
            schedules.Timers.RequestRecheck(in row);
        }

        schedules.UnplannedSchedules.UpdateMembership(ref row);
        return schedules.WriteChange(slot, ScheduleChangeKind.Resume, author, note);
    }

    private string GetEndedPauseNote(int slot) =>
        entry.Rules.RecordsEndedPauseNotes ? schedules.GetPauseNote(schedules.PeekRow(slot).ScheduleId) : "";

    /// <summary>
    /// Deletes a schedule and its waiting occurrences. If this exceeds the entry's work budget, the result is
    /// <see cref="ResultCode.Partial"/> and the command must be proposed again. The schedule is paused first, so that
    /// no new occurrences fire between the proposals.
    /// </summary>
    private ItemResult Delete(int slot, bool cancelsAll, ChangeAuthor author)
    {
        schedules[slot].IsDeleting |= !schedules[slot].IsPaused;
        schedules.Pause(slot);
        for (var isFirst = true;
            schedules[slot] is { WaitingOccurrenceCount: > 0 } or { LiveRunCount: > 0 };
            isFirst = false)
        {
            if (entry.WorkUnitsLeft == 0 && !isFirst)
            {
                return new ItemResult(ResultCode.Partial);
            }

            if (schedules.WaitingOccurrences.TryDequeue(ref schedules[slot], out var waiting))
            {
                schedules.WaitingOccurrences.ReleaseResources(in waiting);
            }
            else
            {
                CancelOrDetachRun(slot, schedules[slot].OldestLiveRunSeq, cancelsAll);
            }
        }

        var change = schedules.WriteChange(slot, ScheduleChangeKind.Delete, author, GetEndedPauseNote(slot));
        schedules.Remove(slot);
        return new ItemResult(ResultCode.Done, change);
    }

    /// <summary>
    /// Cancels a run of a deleted schedule. If the run has already started, it is allowed to finish unless isCancelled
    /// is set.
    /// </summary>
    private void CancelOrDetachRun(int schedule, long run, bool isCancelled)
    {
        entry.SpendWorkUnits(1);
        var hasBegun = batches.FindByScheduleRun(run) is not null || savedStates.HasBegun(run)
            || (runs.TryGetSlot(run, out var slot) && runs[slot].State == RunState.Leased);
        if (isCancelled || !hasBegun)
        {
            firing.CancelRun(run, isForced: false);
        }

        scheduleRuns.DetachRun(schedule, run);
    }

    /// <summary>
    /// Fires all due occurrences before a schedule is changed. Returns false if the change must wait for the leader to
    /// plan more occurrences.
    /// </summary>
    private bool TryFireDueOccurrences(int slot)
    {
        if (schedules[slot].IsPaused)
        {
            return true;
        }

        firing.FireArmedOccurrences(
            slot, entry.ClockMs, schedules[slot].CalendarMovesRuns ? long.MinValue : entry.ClockMs);
        schedules.UnplannedSchedules.UpdateMembership(ref schedules[slot]);
        return schedules[slot] is { ArmedCount: > 0 } or { IsExhausted: true } or { HasFixedDelay: true };
    }
}
