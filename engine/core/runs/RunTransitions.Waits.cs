namespace Sched.Engine;

/// <summary>Transitions of runs whose wait has ended.</summary>
internal sealed partial class RunTransitions
{
    /// <summary>Makes a dependent ready if it is due. Otherwise its ticket is still in the wheel.</summary>
    public void ReleaseHeldRun(int slot)
    {
        if (!ReadyRuns.IsParked(in runs[slot]))
        {
            return;
        }

        if (!MustPassThroughWheel(in runs[slot]))
        {
            UnparkRun(slot);
            return;
        }

        DequeueRun(slot);
        ref var changed = ref runs.EditRow(slot);
        (changed.DueMs, changed.DueClockEra) = (entry.ClockMs, entry.ClockEra);
        EnqueueRun(slot);
    }

    /// <summary>Replaces the timeout of a suspended run with a delay, which may be 0.</summary>
    public void Wake(int slot, long waitMs)
    {
        DequeueRun(slot);
        EnqueueAfterDelay(slot, waitMs);
    }

    // Whether the run is due, and the wheel may still hold an overdue job of its ordered key, which must go first.
    private bool MustPassThroughWheel(in RunRow run) =>
        ready.Lines.JoinsLineWhenDue(run.Ticket)
        && (run.DueClockEra != RunRow.AbsoluteDueEraMarker || run.FirstDueMs <= entry.ClockMs)
        && runs.TimingWheel.Time < entry.ClockMs
        && runs.TimingWheel.NextDue <= entry.ClockMs;
}
