using Sched.Engine;
using Sched.Tests.Model;

namespace Sched.Tests.Engine;

/// <summary>Compares the engine's waits, saved states and pins with the reference model.</summary>
internal sealed class WaitChecks(JobEngine engine, ModelState state, InMemoryJobStore store)
{
    public void Check()
    {
        foreach (var run in state.Runs.Values)
        {
            CheckWait(run, engine.Waits.FindDependencies(run.Seq), run.Dependencies);
            CheckWait(run, engine.Waits.FindSuspension(run.Seq), run.Suspension);
            CheckSavedState(run, engine.SavedStates.Find(run.Seq));
            if (engine.Waits.IsPinned(run.Seq) != state.Waits.IsPinned(run))
            {
                throw new ModelMismatchException($"{run} must {(state.Waits.IsPinned(run) ? "" : "not ")}be pinned.");
            }
        }

        CheckWaiters();
        CheckBlocked();
    }

    private static void CheckWait(ModelRun run, WaitView? view, ModelWait? wait)
    {
        var isAsKnown = view is null || wait is null
            ? view is null && wait is null
            : (view.Kind, view.HasEnded) == (wait.Kind, wait.HasEnded)
                && view.Targets.Select(static each => each.Target).SequenceEqual(wait.Targets)
                && view.Targets.Select(each => Normalize(each.Status)).SequenceEqual(wait.Statuses.Select(Normalize));
        if (!isAsKnown)
        {
            throw new ModelMismatchException(
                $"The wait of {run} is {view} with [{string.Join(", ", view?.Targets ?? [])}], not {wait}.");
        }

        // The engine may purge a failed target just before or just after the wait ends.
        TargetStatus Normalize(TargetStatus status) =>
            wait is { HasEnded: true } && status == TargetStatus.Gone ? TargetStatus.Failed : status;
    }

    private void CheckSavedState(ModelRun run, SavedStateView? view)
    {
        var isAsKnown = view is null || run.Saved is not { } saved
            ? view is null && run.Saved is null
            : view.HasState == run.HasSavedState
                && (view.StateKey is { } key ? store.ReadValue(key).Value : view.State).Span.SequenceEqual(saved.State)
                && HasValues(view, saved)
                && view.Step == saved.Step
                && view.SuspensionCount == saved.Suspensions
                && (view.EarlierFailureCount, view.Generation) == (saved.EarlierFailures, saved.Generation)
                && view.GroupCount == saved.Groups.Count
                && view.ChildCount == saved.Groups.Sum(static group => group.Request.Count);
        if (!isAsKnown)
        {
            throw new ModelMismatchException($"The saved state of {run} is {view}, not {run.Saved?.LastSave}.");
        }
    }

    private bool HasValues(SavedStateView view, ModelSavedState saved) =>
        (view.Journal?.StepCount ?? 0, view.Journal?.Signals.Length ?? 0) == (saved.Steps.Count, saved.Signals.Count)
        && saved.Steps.Index().All(step => store.ReadValue(view.GetKey(ValueKind.Step, step.Index)) is var record
            && (record.Name, record.Status) == (step.Item.Step, step.Item.Status)
            && record.Value.Span.SequenceEqual(step.Item.Value.Span))
        && saved.Signals.Values.Index().All(signal =>
            store.ReadValue(view.GetKey(ValueKind.Signal, signal.Index)).Value.Span.SequenceEqual(signal.Item));

    private void CheckWaiters()
    {
        var waiters = state.Waits.Unended
            .SelectMany(static wait => wait.Targets.Distinct(), static (wait, target) => (wait.Run.Seq, Target: target))
            .GroupBy(static edge => edge.Target, static edge => edge.Seq);
        foreach (var known in waiters)
        {
            if (!engine.Waits.ListWaiters(known.Key, int.MaxValue).SequenceEqual(known))
            {
                throw new ModelMismatchException($"The waiters of {known.Key} are not [{string.Join(", ", known)}].");
            }
        }
    }

    private void CheckBlocked()
    {
        var shown = engine.Waits.ListBlocked().Sum(static blocked => blocked.Count);
        var known = state.Waits.Unended.Count(
            static wait => wait is { Kind: WaitKind.WaitOnFailure, HasFailedTarget: true });
        if (shown != known)
        {
            throw new ModelMismatchException($"{shown} dependents are blocked instead of {known}.");
        }
    }
}
