namespace Sched.Engine;

/// <summary>
/// Handles saves and suspensions. Unlike an ack, a save needs a lease that has not ended: the next attempt may already
/// have received the state. Within a lease, the save's number decides, so a delayed save never replaces a later save.
/// </summary>
internal sealed partial class SaveHandler(
    ApplyContext entry,
    RunTable runs,
    QueueTable queues,
    ReadyRuns ready,
    BatchTable batches,
    WaitTable waits,
    SavedStateTable savedStates,
    FamilyTable families,
    PrecedenceTable precedence,
    AdmissionHandler admission,
    RunTransitions transitions,
    RunLookup lookup)
{
    public Result Save(SaveState save)
    {
        if (!IsWithinBounds(save))
        {
            return Result.FromCode(ResultCode.OutOfBounds);
        }

        var slot = lookup.FindLeasedSlot(save.Lease);
        if (slot < 0)
        {
            return Result.FromCode(
                IsRepeatedSuspension(save) ? ResultCode.Duplicate
                : lookup.GetWaitAfterLease(save.Lease) == FamilyWait.Capacity ? ResultCode.WaitsForCapacity
                : ResultCode.LeaseLost);
        }

        var run = runs[slot];
        if (queues.GetRunPolicy(in run).EffectiveMaxAttempts == 1)
        {
            return Result.FromCode(ResultCode.SingleAttempt);
        }

        var row = savedStates.Find(run.Seq)
            ?? new SavedStateView(run.Seq, queues[run.QueueId].NamespaceNumber);
        if (row.SaveToken == save.Lease.Token && save.Number <= row.SaveNumber)
        {
            return save.Suspension is null
                ? Result.FromCode(ResultCode.Duplicate, run.IsCancelling ? 1 : 0)
                : Result.FromCode(ResultCode.InvalidState);
        }

        var code = CheckSuspension(in run, row, save.Suspension, out var targets);
        if (code != ResultCode.Done)
        {
            return Result.FromCode(code);
        }

        if (!entry.Rules.WaitsForCapacity)
        {
            return SaveOrReject(slot, save, row, targets);
        }

        if (!AdmitOrSuspend(slot, save, targets))
        {
            return Result.FromCode(ResultCode.WaitsForCapacity, run.IsCancelling ? 1 : 0);
        }

        // From here on the command cannot fail.
        Store(savedStates.Find(run.Seq)!, save);
        if (save.Suspension is { } suspension)
        {
            SuspendOrCancel(slot, row.NamespaceNumber, targets, suspension);
        }
        else if (!save.WithoutProgress && !save.State.Span.SequenceEqual(row.State.Span))
        {
            transitions.RecordProgress(slot);
        }

        return Result.FromCode(ResultCode.Done, run.IsCancelling ? 1 : 0);
    }

    private static bool IsWithinBounds(SaveState save) =>
        save is { Number: >= 1, State.Length: <= Limits.MaxSavedStateBytes, Step.Length: <= Limits.MaxNameChars }
        && save.ResumeLimits.IsValid
        && (save.Suspension is not { } suspension
            || (suspension.Targets.Length is > 0 and <= Limits.MaxWaitTargets
                && suspension is { MinMs: >= Limits.MinSuspensionMs, TimeoutMs: <= Limits.MaxSuspensionMs }
                && suspension.MinMs <= suspension.TimeoutMs));

    // A suspension ends its lease, so a retry after a lost response finds no lease.
    private bool IsRepeatedSuspension(SaveState save) =>
        save.Suspension is not null
        && savedStates.Find(save.Lease.Seq) is { SuspendToken.IsNone: false } row
        && row.SuspendToken == save.Lease.Token
        && row.SaveNumber == save.Number;

    private ResultCode CheckSuspension(
        in RunRow run, SavedStateView row, Suspension? suspension, out TargetView[] targets)
    {
        targets = [];
        if (suspension is null)
        {
            return ResultCode.Done;
        }

        if (row.SuspensionCount >= Limits.MaxSuspensionsPerJob)
        {
            return ResultCode.TooManySuspensions;
        }

        // The run's own batch is checked first, because closing it would not make it a valid target.
        if (batches.FindByJob(run.Seq) is { } batch
            && Array.IndexOf(suspension.Targets, new WaitTarget(batch.Number, IsBatch: true)) >= 0)
        {
            return ResultCode.WaitCycle;
        }

        var code = lookup.ResolveTargets(suspension.Targets, out targets);
        return code == ResultCode.Done && IsAnyJobHeldUpBy(in run, suspension.Targets) ? ResultCode.WaitCycle : code;
    }

    // Whether a target cannot finish before the run: it is the run itself, or waits for its ordered or unique key.
    private bool IsAnyJobHeldUpBy(in RunRow run, WaitTarget[] targets)
    {
        var (seq, keyHash) = (run.Seq, ready.Lines.HasOrderedKey(run.Ticket) ? ready.Keys.GetHash(run.Seq) : 0);
        return Array.Exists(targets, target => !target.IsBatch
            && (target.Seq == seq
                || (entry.Rules.ProtectsBegunJobs && target.Seq == runs.KeyTakeovers.FindWaitingRun(seq))
                || (keyHash != 0 && runs.IsLive(target.Seq) && ready.Keys.GetHash(target.Seq) == keyHash)));
    }

    // A run that has a row needs to be admitted only for a suspension.
    private bool AdmitOrSuspend(int slot, SaveState save, TargetView[] targets)
    {
        var (seq, ns) = (save.Lease.Seq, queues[runs[slot].QueueId].NamespaceNumber);
        var need = new CapacityNeed(0, 0, WaitTable.CountReferences(targets));
        return (targets.Length == 0 && savedStates.Find(seq) is not null)
            || admission.AdmitOrSuspend(slot, new CapacityClaim(families.GetPath(seq), ns, need, save.ResumeLimits));
    }

    private void Store(SavedStateView row, SaveState save)
    {
        var suspends = save.Suspension is not null;
        savedStates.Put(row with
        {
            HasState = true,
            State = save.State.ToArray(),
            Step = save.Step,
            SaveToken = save.Lease.Token,
            SaveNumber = save.Number,
            SuspendToken = suspends ? save.Lease.Token : row.SuspendToken,
            SuspensionCount = row.SuspensionCount + (suspends ? 1 : 0),
        });
        runs.NotifyWatchers(row.RunSeq);
        families.MovePastFinishedGroups(row.RunSeq);
        precedence.RecordActivity(row.NamespaceNumber, families.GetPath(row.RunSeq));
    }

    private void SuspendOrCancel(int slot, uint ns, TargetView[] targets, Suspension suspension)
    {
        if (runs[slot].IsCancelling)
        {
            transitions.FinishRun(slot, RunState.Cancelled, default);
            return;
        }

        // The wait comes first, because the transition may cancel the run, and then removes its waits.
        waits.Add(runs[slot].Seq, ns, WaitKind.Suspension, targets, entry.SteadyMs + suspension.MinMs);
        transitions.Suspend(slot, suspension.TimeoutMs);
    }
}
