using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// Rules for saving state and suspending: only the current lease may save, and a save never replaces a later one.
/// </summary>
internal sealed class SaveRules(ModelState state, AdmissionRules admission)
{
    private readonly ReturnTransitions _moves = new(state);

    public void Check(SaveCommand save, Result result)
    {
        var (run, isInBounds) = (state.FindLeased(save.Lease), IsInBounds(save));
        if (save is SaveStep { Status: StepStatus.AwaitsSignal } && run?.Saved?.Signals.ContainsKey(save.Step) == true)
        {
            save = save with { Suspension = null };
        }

        var suspended = save is SaveStep { Suspension: not null } ? ResultCode.Suspended : (ResultCode?)null;
        var code = !isInBounds ? ResultCode.OutOfBounds
            : run is not null ? RejectionOf(save, run)
            : IsRepeatedSuspension(save) ? suspended ?? ResultCode.Duplicate
            : CodeAfter(save.Lease);
        var isCancelling = run is { IsCancelling: true };
        code = code == ResultCode.Done && !AdmitOrSuspend(save, run!, result.Code) ? ResultCode.WaitsForCapacity : code;
        Expect.Code(result, code == ResultCode.Done ? suspended ?? code : code);
        if (code is ResultCode.Done or ResultCode.Duplicate or ResultCode.WaitsForCapacity)
        {
            Expect.Number(result.ReturnValue, isCancelling ? 1 : 0, "The cancelling flag");
        }

        if (code == ResultCode.Done)
        {
            Save(save, run!);
        }
    }

    public void Check(DeferRun defer, Result result)
    {
        var run = state.FindLeased(defer.Lease);
        var startsOnce = run is { IsAtMostOnce: true } or { Policy.MaxAttempts: 1 };
        Expect.Code(
            result,
            run is null ? CodeAfter(defer.Lease) : startsOnce ? ResultCode.SingleAttempt : ResultCode.WaitsForCapacity);
        if (run is { IsCancelling: true } && !startsOnce)
        {
            state.Finish(run, RunState.Cancelled);
        }
        else if (run is not null && !startsOnce)
        {
            _moves.RetryLater(run);
        }
    }

    // The generators give each kind of step the suspension that belongs to it.
    private static bool IsInBounds(SaveCommand save) => save is { Number: >= 1, Step.Length: <= 128 }
        and (SaveState { State.Length: <= 4_096 } or SaveStep)
        and ({ Suspension: null or { Targets.Length: >= 1 and <= 100, TimeoutMs: >= 1_000 and <= 30 * 86_400_000L } }
            or SaveStep { Suspension: { Targets: [], TimeoutMs: >= 1_000 } });

    // Returns whether the step is progress.
    private static bool AddStep(ModelSavedState saved, SaveStep step)
    {
        SaveStep[] replaced = [.. saved.Steps.TakeLast(1).Where(last => last.Step == step.Step)];
        saved.Steps.RemoveRange(saved.Steps.Count - replaced.Length, replaced.Length);
        saved.Steps.Add(step with { Value = step.Value.ToArray() });
        if (step.Status == StepStatus.AwaitsSignal)
        {
            saved.Signals.TryAdd(step.Step, []);
        }

        return step.Status is StepStatus.Finished or StepStatus.AwaitsSignal
            || (step is { Suspension: null, Value.IsEmpty: false }
                && !replaced.Any(last => last.Value.Span.SequenceEqual(step.Value.Span)));
    }

    private ResultCode CodeAfter(LeaseRef lease) => state.FamilyWaitAfter(lease) is var wait
        && (wait == FamilyWait.Capacity || (wait == FamilyWait.Retry && state.FeatureLevel >= 3))
            ? ResultCode.WaitsForCapacity
            : ResultCode.LeaseLost;

    private bool IsRepeatedSuspension(SaveCommand save) => save.Suspension is not null
        && state.Runs.GetValueOrDefault(save.Lease.Seq)?.Saved is { SuspendToken.IsNone: false } saved
        && saved.SuspendToken == save.Lease.Token && saved.LastSave?.Number == save.Number;

    private ResultCode RejectionOf(SaveCommand save, ModelRun run)
    {
        if (run.IsAtMostOnce || run.Policy.MaxAttempts == 1)
        {
            return ResultCode.SingleAttempt;
        }

        if (run.HasSavedInLease && save.Number <= run.Saved!.LastSave!.Number)
        {
            return save.Suspension is null ? ResultCode.Duplicate : ResultCode.InvalidState;
        }

        return save.Suspension is { Targets: var targets } ? RejectionOf(targets, run) : ResultCode.Done;
    }

    // Only a first save and a suspension need capacity.
    private bool AdmitOrSuspend(SaveCommand save, ModelRun run, ResultCode actual)
    {
        var need = new CapacityNeed(0, 0, ModelWaits.ReferencesOf(save.Suspension?.Targets ?? []));
        var isAdmitted = actual is ResultCode.Done or ResultCode.Suspended;
        return (run.Saved is not null && save.Suspension is null or { Targets: [] })
            || admission.AdmitOrSuspend(new ModelClaim(run.Path, need, save.ResumeLimits), isAdmitted);
    }

    private ResultCode RejectionOf(WaitTarget[] targets, ModelRun run) =>
        run.Saved?.Suspensions >= Limits.MaxSuspensionsPerJob ? ResultCode.TooManySuspensions
        : targets.Any(target => target == run.Batch?.AsTarget) ? ResultCode.WaitCycle
        : state.CheckTargets(targets) is not ResultCode.Done and var unknown ? unknown
        : targets.Any(target => !target.IsBatch && MustWaitFor(state.Runs[target.Seq], run)) ? ResultCode.WaitCycle
        : ResultCode.Done;

    private bool MustWaitFor(ModelRun target, ModelRun run) => target == run
        || (state.FeatureLevel >= 3 && state.Keys.WaiterFor(run) == target)
        || (target.IsLive && run.Queue.Order.AppliesTo(run) && target.Queue == run.Queue && target.Key == run.Key);

    private void Save(SaveCommand save, ModelRun run)
    {
        var saved = run.Saved!;
        var isProgress = save is SaveState raw
            ? raw is { WithoutProgress: false, Suspension: null } && !raw.State.Span.SequenceEqual(saved.State)
            : save.Step.Length > 0 && AddStep(saved, (SaveStep)save);
        if (isProgress)
        {
            ModelState.NoteProgress(run);
        }

        (saved.LastSave, saved.Step) = (save, save is SaveStep { Step: "" } ? saved.Step : save.Step);
        saved.State = (save as SaveState)?.State.ToArray() ?? saved.State;
        ModelState.MovePastFinishedGroups(run);
        ModelState.PrecedenceOf(run).NoteActivity(run.Path, state.SteadyMs);
        if (save.Suspension is not { } suspension)
        {
            return;
        }

        if (run.IsCancelling)
        {
            state.Finish(run, RunState.Cancelled);
            return;
        }

        saved.SuspendToken = run.Token;
        saved.Suspensions++;
        saved.WaitingStep = save is SaveStep ? save.Step : "";
        state.AddWait(state.CreateWait(run, WaitKind.Suspension, suspension.Targets, suspension.MinMs));
        _moves.Suspend(run, suspension.TimeoutMs);
    }
}
