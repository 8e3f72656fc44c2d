namespace Sched.Tests.Model;

/// <summary>Runs that wait for their dependencies, or for an older run with the same unique key.</summary>
internal sealed partial class ModelState
{
    private bool MustHoldBack(ModelRun run) =>
        run.IsWaitingForDependencies || (Keys.AwaitedBy(run) is { } older && !WaitsInLine(run, older));

    // A run with an ordered key waits in its line, unless it could hold up the children of the older run there.
    private static bool WaitsInLine(ModelRun run, ModelRun older) => run.Queue.Order.AppliesTo(run)
        && (!older.IsHalfDone || (older.Key == run.Key && run.Queue.Order.HasStarted(older)));

    // Like the engine, the model blocks a due run by setting a due time beyond the maximum.
    private void HoldBack(ModelRun run)
    {
        if (!run.WasTouched)
        {
            run.FirstDueMs = Math.Min(run.FirstDueMs, ClockMs);
        }

        run.WasTouched = true;
        Schedule(run, ModelRun.HeldMs);
    }

    private void LetGo(ModelRun run)
    {
        if (run.DelayEra == 0 && run.FirstDueMs > ClockMs)
        {
            Schedule(run, run.FirstDueMs);
        }
        else
        {
            MakeReady(run, ClockMs);
        }
    }
}
