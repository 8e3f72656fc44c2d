namespace Sched.Engine;

/// <summary>
/// Decides which jobs of a bulk cancellation can be restored, and restores them. A job qualifies only if its
/// cancellation has affected nothing else, so that restoring it needs no other job to change.
/// </summary>
internal sealed class UndoHandler(
    ApplyContext entry,
    RunTable runs,
    BatchTable batches,
    WaitTable waits,
    PinTable pins,
    SavedStateTable savedStates,
    FamilyTable families,
    RunLookup lookup,
    UniqueKeys uniqueKeys,
    JobMutationHandler mutations,
    RunTransitions transitions,
    UndoTable undo)
{
    /// <summary>Cancels a job, and either retains it or counts the reason why it cannot be restored.</summary>
    public ResultCode Cancel(UndoableCancellation cancellation, long seq, bool isForced)
    {
        var reason = FindSkipReasonBeforeCancel(seq);
        if (reason == UndoSkipReason.None)
        {
            // With a row, the run has superseded its first ticket, which must not count when the run is live again.
            var slot = mutations.GetOrAddRow(seq);
            undo.Add(cancellation, in runs[slot], runs.LateRuns.GetLatenessMs(seq));
        }

        var code = mutations.Cancel(seq, isForced).Code;
        if (code == ResultCode.Done && reason != UndoSkipReason.None)
        {
            cancellation.CountSkip(reason);
        }

        return code;
    }

    /// <summary>
    /// Restores or skips a cancellation's first jobs. Stops at a job that a limit rejects, which keeps it and the later
    /// jobs for another undo, so that none overtakes it.
    /// </summary>
    /// <param name="cancellation">The cancellation.</param>
    /// <param name="seqs">The jobs, whose records were read. Nothing happens from the first that is not next.</param>
    public (long RestoredCount, ResultCode Rejection) Restore(
        UndoableCancellation cancellation, ReadOnlySpan<long> seqs)
    {
        var restored = 0;
        foreach (var seq in seqs)
        {
            var row = undo.PeekFirst(cancellation);
            if (row.Seq == 0 || row.Seq != seq)
            {
                break;
            }

            entry.SpendWorkUnits(Limits.WorkUnitsPerOutcome);
            if (FindSkipReasonAtUndo(in row) is not UndoSkipReason.None and var reason)
            {
                cancellation.CountSkip(reason);
                undo.RemoveFirst(cancellation);
                continue;
            }

            if (mutations.Restore(in row) is not ResultCode.Done and var rejection)
            {
                return (restored, rejection);
            }

            restored++;
            undo.RemoveFirst(cancellation);
            transitions.ExpireIfTooLate(seq);
        }

        return (restored, ResultCode.Done);
    }

    /// <summary>Skips a job without reading its records. Does nothing unless the job is next.</summary>
    public void SkipCorruptJob(UndoableCancellation cancellation, long seq)
    {
        var row = undo.PeekFirst(cancellation);
        if (row.Seq != 0 && row.Seq == seq)
        {
            cancellation.CountSkip(row.SkipReason == UndoSkipReason.None ? UndoSkipReason.Corrupt : row.SkipReason);
            undo.RemoveFirst(cancellation);
        }
    }

    private UndoSkipReason FindSkipReasonBeforeCancel(long seq) => seq switch
    {
        _ when !runs.IsLive(seq) =>
            entry.Rules.MarksBeforeSweep && lookup.GetReservedOutcome(seq).State == RunState.Cancelled
                ? UndoSkipReason.CancelledAgain
                : UndoSkipReason.WasLeased,
        _ when lookup.GetJobRecord(seq).Occurrence is not null => UndoSkipReason.ScheduleRun,
        _ when families.IsChild(seq) || families.HasChildren(seq) => UndoSkipReason.InFamily,
        _ when batches.FindByJob(seq) is not null => UndoSkipReason.InBatch,
        _ when runs.TryGetSlot(seq, out var slot) && WasLeased(in runs[slot]) => UndoSkipReason.WasLeased,
        _ when savedStates.Find(seq) is { HasSignals: true } => UndoSkipReason.HadSignals,
        _ when waits.FindDependencies(seq) is not null => UndoSkipReason.HasDependencies,
        _ when pins.IsPinned(seq) => UndoSkipReason.HasDependents,
        _ when runs.KeyTakeovers.TryFindByNewerRun(seq, out _) => UndoSkipReason.UniqueKeyShared,
        _ => UndoSkipReason.None,
    };

    private UndoSkipReason FindSkipReasonAtUndo(in UndoRow row) =>
        row.SkipReason != UndoSkipReason.None ? row.SkipReason
        : uniqueKeys.HasLostKey(lookup.GetJobRecord(row.Seq)) ? UndoSkipReason.UniqueKeyUsed
        : UndoSkipReason.None;

    private static bool WasLeased(in RunRow run) =>
        run.LeaseToken != 0 || run.LastAttemptToken != 0 || run.MayHaveStarted;
}
