using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// Rules for saving state and suspending: only the current lease may save, and a save never replaces a later one.
/// </summary>
internal sealed class SaveRules(ModelState state)
{
    private readonly ReturnTransitions _moves = new(state);

    public void Check(SaveState save, Result result)
    {
        var run = state.FindLeased(save.Lease);
        var code = !IsInBounds(save) ? ResultCode.OutOfBounds
            : run is not null ? RejectionOf(save, run)
            : IsRepeatedSuspension(save) ? ResultCode.Duplicate
            : ResultCode.LeaseLost;
        Expect.Code(result, code);
        if (code is ResultCode.Done or ResultCode.Duplicate)
        {
            Expect.Number(result.ReturnValue, run is { IsCancelling: true } ? 1 : 0, "The cancelling flag");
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

        var targets = save.Suspension?.Targets ?? [];
        if (targets.Length > 0 && RejectionOf(targets, run) is not ResultCode.Done and var rejection)
        {
            return rejection;
        }

        var bytes = (run.HasSavedState ? 0 : Limits.MaxSavedStateBytes) + state.BytesFor(targets);
        return !state.Waits.HasCapacityForSavedState(run) ? ResultCode.TooManySavedStates
            : bytes > 0 ? state.Namespaces[run.Queue.Namespace].CapacityFor(jobs: null, bytes, state)
            : ResultCode.Done;
    }

    private ResultCode RejectionOf(WaitTarget[] targets, ModelRun run) =>
        run.Saved?.Suspensions >= Limits.MaxSuspensionsPerJob ? ResultCode.TooManySuspensions
        : targets.Any(target => target == run.Batch?.AsTarget) ? ResultCode.WaitCycle
        : state.CheckTargets(targets) is not ResultCode.Done and var unknown ? unknown
        : targets.Any(target => !target.IsBatch && MustWaitFor(state.Runs[target.Seq], run)) ? ResultCode.WaitCycle
        : ResultCode.Done;

    private static bool MustWaitFor(ModelRun target, ModelRun run) => target == run
        || (target.IsLive && run.Queue.Order.AppliesTo(run) && target.Queue == run.Queue && target.Key == run.Key);

    private void Save(SaveState save, ModelRun run)
    {
        var saved = state.Waits.EditSavedState(run);
        saved.LastSave = save with { State = save.State.ToArray() };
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
