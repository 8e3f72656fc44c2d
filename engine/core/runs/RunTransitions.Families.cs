using Sched.Wheel;

namespace Sched.Engine;

/// <summary>Transitions of runs that make progress, or wait for their children or for capacity.</summary>
internal sealed partial class RunTransitions
{
    /// <summary>Makes the next failure of a run that has a row of saved state count as its first.</summary>
    public void RecordProgress(int slot)
    {
        var seq = runs[slot].Seq;
        claims.ResetRetries(seq);
        var failures = runs[slot].AttemptCount - (runs[slot].State == RunState.Leased ? 1 : 0);
        if (failures > 0)
        {
            var row = savedStates.Find(seq)!;
            savedStates.Put(row with { EarlierFailureCount = row.EarlierFailureCount + failures });
            runs.EditRow(slot).AttemptCount -= failures;
        }
    }

    /// <summary>Ends the lease without counting the attempt, and parks the run until <see cref="Resume"/>.</summary>
    public void SuspendWithoutTimeout(int slot) => Suspend(slot, Ticket.MaxDue);

    /// <summary>Ends the lease without counting the attempt. The run's maximum age restarts after the delay.</summary>
    public void SuspendForRetry(int slot, long delayMs)
    {
        var seq = runs[slot].Seq;
        Suspend(slot, delayMs);

        // The run was cancelled if its unique key had been taken.
        if (runs.IsLive(seq))
        {
            RestartAge(slot, runs[slot].DueMs);
        }
    }

    /// <summary>Makes a parked run due, no earlier than the given time, and restarts its maximum age.</summary>
    public void Resume(int slot, long dueMs = 0)
    {
        var seq = runs[slot].Seq;
        RestartAge(slot, entry.ClockMs);
        Wake(slot, Math.Max(0, dueMs - entry.ClockMs));
        if (dueMs > entry.ClockMs && runs.IsLive(seq))
        {
            RestartAge(slot, dueMs);
        }
    }

    private void RestartAge(int slot, long fromMs)
    {
        runs.EditRow(slot).FirstDueMs = fromMs;
        runs.StartDeadlines.Restart(slot);
    }
}
