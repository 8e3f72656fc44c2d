using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// Rules for saving state and suspending: only the current lease may save, and a save never replaces a later one.
/// </summary>
internal sealed class SaveRules(ModelState state, AdmissionRules admission)
{
    private readonly ReturnTransitions _moves = new(state);

    public void Check(SaveState save, Result result)
    {
        var run = state.FindLeased(save.Lease);
        var code = !IsInBounds(save) ? ResultCode.OutOfBounds
            : run is not null ? RejectionOf(save, run)
            : IsRepeatedSuspension(save) ? ResultCode.Duplicate
            : state.FamilyWaitAfter(save.Lease) == FamilyWait.Capacity ? ResultCode.WaitsForCapacity
            : ResultCode.LeaseLost;
        var isCancelling = run is { IsCancelling: true };
        code = code == ResultCode.Done && !AdmitOrSuspend(save, run!, result.Code) ? ResultCode.WaitsForCapacity : code;
        Expect.Code(result, code);
        if (code is ResultCode.Done or ResultCode.Duplicate or ResultCode.WaitsForCapacity)
        {
            Expect.Number(result.ReturnValue, isCancelling ? 1 : 0, "The cancelling flag");
        }

        if (code == ResultCode.Done)
        {
            Save(save, run!);
        }
    }

    private static bool IsInBounds(SaveState save) => save is
    {
        Number: >= 1,
        State.Length: <= 4_096,
        Step.Length: <= 128,
        Suspension: null or { Targets.Length: >= 1 and <= 100, TimeoutMs: >= 1_000 and <= 30 * 86_400_000L },
    };

    private bool IsRepeatedSuspension(SaveState save) => save.Suspension is not null
        && state.Runs.GetValueOrDefault(save.Lease.Seq)?.Saved is { SuspendToken.IsNone: false } saved
        && saved.SuspendToken == save.Lease.Token && saved.LastSave?.Number == save.Number;

    private ResultCode RejectionOf(SaveState save, ModelRun run)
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
    private bool AdmitOrSuspend(SaveState save, ModelRun run, ResultCode actual)
    {
        var need = new CapacityNeed(0, 0, ModelWaits.ReferencesOf(save.Suspension?.Targets ?? []));
        return (run.Saved is not null && save.Suspension is null)
            || admission.AdmitOrSuspend(new ModelClaim(run.Path, need, save.ResumeLimits), actual == ResultCode.Done);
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

    private void Save(SaveState save, ModelRun run)
    {
        var saved = run.Saved!;
        if (save is { WithoutProgress: false, Suspension: null }
            && !save.State.Span.SequenceEqual((saved.LastSave?.State ?? default).Span))
        {
            ModelState.NoteProgress(run);
        }

        saved.LastSave = save with { State = save.State.ToArray() };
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
        state.AddWait(state.CreateWait(run, WaitKind.Suspension, suspension.Targets, suspension.MinMs));
        _moves.Suspend(run, suspension.TimeoutMs);
    }
}
