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
    ClaimTable claims,
    PrecedenceTable precedence,
    AdmissionHandler admission,
    RunTransitions transitions,
    RunLookup lookup)
{
    public Result Save(SaveCommand save)
    {
        if (!CommandBounds.IsValid(save))
        {
            return Result.FromCode(ResultCode.OutOfBounds);
        }

        var slot = lookup.FindLeasedSlot(save.Lease);
        if (slot < 0)
        {
            return Result.FromCode(
                !IsRepeatedSuspension(save) ? GetCodeAfterLease(save.Lease)
                : save is SaveStep ? ResultCode.Suspended
                : ResultCode.Duplicate);
        }

        var run = runs[slot];
        if (queues.GetRunPolicy(in run).EffectiveMaxAttempts == 1)
        {
            return Result.FromCode(ResultCode.SingleAttempt);
        }

        var row = savedStates.Find(run.Seq)
            ?? new SavedStateView(run.Seq, queues[run.QueueId].NamespaceNumber);
        if (save is SaveStep { Status: StepStatus.AwaitsSignal } && row.Journal?.FindSignal(save.Step) >= 0)
        {
            save = save with { Suspension = null };
        }

        if (row.SaveToken == save.Lease.Token && save.Number <= row.SaveNumber)
        {
            return save.Suspension is null
                ? Result.FromCode(ResultCode.Duplicate, run.IsCancelling ? 1 : 0)
                : Result.FromCode(ResultCode.InvalidState);
        }

        var code = CheckSuspension(in run, row, save.Suspension, out var targets);
        return code != ResultCode.Done ? Result.FromCode(code)
            : entry.Rules.WaitsForCapacity ? SaveOrWait(slot, save, row.Journal ?? Journal.Empty, targets)
            : SaveOrReject(slot, (SaveState)save, row, targets);
    }

    public Result Defer(LeaseRef lease)
    {
        var slot = lookup.FindLeasedSlot(lease);
        if (slot < 0)
        {
            return Result.FromCode(GetCodeAfterLease(lease));
        }

        var isCancelling = runs[slot].IsCancelling;
        if (queues.GetRunPolicy(in runs[slot]).EffectiveMaxAttempts == 1)
        {
            return Result.FromCode(ResultCode.SingleAttempt);
        }

        if (isCancelling)
        {
            transitions.FinishRun(slot, RunState.Cancelled, default);
        }
        else
        {
            transitions.SuspendForRetry(slot, claims.CountRetry(lease));
        }

        return Result.FromCode(ResultCode.WaitsForCapacity, isCancelling ? 1 : 0);
    }

    // A suspension ends its lease, so a retry after a lost response finds no lease.
    private bool IsRepeatedSuspension(SaveCommand save) =>
        save.Suspension is not null
        && savedStates.Find(save.Lease.Seq) is { SuspendToken.IsNone: false } row
        && row.SuspendToken == save.Lease.Token
        && row.SaveNumber == save.Number;

    private ResultCode GetCodeAfterLease(LeaseRef lease) => lookup.GetWaitAfterLease(lease) switch
    {
        FamilyWait.Capacity => ResultCode.WaitsForCapacity,
        FamilyWait.Retry when entry.Rules.StoresValues => ResultCode.WaitsForCapacity,
        _ => ResultCode.LeaseLost,
    };

    private Result SaveOrWait(int slot, SaveCommand save, Journal journal, TargetView[] targets)
    {
        var isCancelling = runs[slot].IsCancelling ? 1 : 0;
        journal = save is SaveStep { Status: not StepStatus.None } step ? journal.WithStep(step) : journal;
        if (journal is { StepCount: > Limits.MaxStepsPerJob } or { StepBytes: > Limits.MaxValueBytesPerJob })
        {
            return Result.FromCode(ResultCode.StepsTooLarge);
        }

        if (!AdmitOrSuspend(slot, save, targets))
        {
            return Result.FromCode(ResultCode.WaitsForCapacity, isCancelling);
        }

        // From here on the command cannot fail.
        var row = savedStates.Find(save.Lease.Seq)!;
        if (Store(row, save, journal))
        {
            transitions.RecordProgress(slot);
        }

        if (save.Suspension is { } suspension)
        {
            SuspendOrCancel(slot, row.NamespaceNumber, targets, suspension);
        }

        return Result.FromCode(
            save is SaveStep { Suspension: not null } ? ResultCode.Suspended : ResultCode.Done, isCancelling);
    }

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
    private bool AdmitOrSuspend(int slot, SaveCommand save, TargetView[] targets)
    {
        var (seq, ns) = (save.Lease.Seq, queues[runs[slot].QueueId].NamespaceNumber);
        var need = new CapacityNeed(0, 0, WaitTable.CountReferences(targets));
        return (targets.Length == 0 && savedStates.Find(seq) is not null)
            || admission.AdmitOrSuspend(slot, new CapacityClaim(families.GetPath(seq), ns, need, save.ResumeLimits));
    }

    // Takes the journal with the command's step. Returns whether the save is progress.
    private bool Store(SavedStateView old, SaveCommand save, Journal journal)
    {
        var suspends = save.Suspension is not null;
        var row = old with
        {
            HasState = true,
            Step = save.Step,
            SaveToken = save.Lease.Token,
            SaveNumber = save.Number,
            SuspendToken = suspends ? save.Lease.Token : old.SuspendToken,
            SuspensionCount = old.SuspensionCount + (suspends ? 1 : 0),
            Journal = !entry.Rules.StoresValues ? null
                : suspends ? journal with { WaitingStep = save is SaveStep ? save.Step : "" }
                : journal,
        };
        var isProgress = false;
        switch (save)
        {
            case SaveState raw:
                isProgress = savedStates.PutState(row, raw.State) && !raw.WithoutProgress && !suspends;
                break;
            case SaveStep { Status: not StepStatus.None } step:
                savedStates.PutStep(row, step);
                isProgress = step.Status is StepStatus.Finished or StepStatus.AwaitsSignal
                    || (step is { Suspension: null, Value.IsEmpty: false }
                        && journal.LastStep.Identity != old.Journal?.LastStep.Identity);
                break;
            default:
                savedStates.Put(row with { Step = old.Step });
                break;
        }

        runs.NotifyWatchers(row.RunSeq);
        families.MovePastFinishedGroups(row.RunSeq);
        precedence.RecordActivity(row.NamespaceNumber, families.GetPath(row.RunSeq));
        return isProgress;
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
