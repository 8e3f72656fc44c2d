namespace Sched.Tests.Model;

/// <summary>Runs that wait for an older run with the same unique key.</summary>
internal sealed partial class ModelState
{
    // A run with an ordered key waits in its line instead.
    private bool MustHoldBack(ModelRun run) => Keys.AwaitedBy(run) is not null && !run.Queue.Order.AppliesTo(run);

    // Blocks a due run until an older run with the same unique key has finished. Like the engine, the model does this
    // by setting a due time beyond the maximum.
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
