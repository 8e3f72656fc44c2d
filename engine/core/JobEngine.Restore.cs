namespace Sched.Engine;

/// <summary>The state of a restored cluster, which stays paused until an operator resumes it.</summary>
public sealed partial class JobEngine
{
    // A restored cluster derives its first fencing token and sequence number from the milliseconds since this epoch
    // (2020-01-01). Both have 42 bits for that value, enough until 2159.
    private const long CounterEpochUnixMs = 1_577_836_800_000;
    private const int CounterTimestampBits = 42;
    private const int FencingTokenBitsPerMs = 10;
    private const int SeqBitsPerMs = 6;

    /// <summary>
    /// True while the cluster is paused: its clock is frozen and workers are rejected. Nothing becomes due or runs, but
    /// reads and writes still work.
    /// </summary>
    public bool IsPaused => _applyContext.IsClusterPaused;

    /// <summary>
    /// Turns one cluster's state into the initial state of a new cluster. The old cluster may have issued fencing
    /// tokens and sequence numbers beyond this state, so both counters jump to values derived from the wall clock. This
    /// is safe as long as the old cluster averaged at most a million leases and 64,000 jobs per second since 2020.
    /// </summary>
    /// <param name="clusterId">
    /// The new cluster's ID, which distinguishes its nodes and logs from the old cluster's.
    /// </param>
    /// <param name="unixMs">The current wall-clock time, in Unix milliseconds.</param>
    /// <param name="isPaused">See <see cref="IsPaused"/>.</param>
    public void RestoreAsNewCluster(Guid clusterId, long unixMs, bool isPaused)
    {
        var ms = unixMs - CounterEpochUnixMs;
        Invariant.Holds(ms is > 0 and < 1L << CounterTimestampBits);
        (_applyContext.ClusterId, _applyContext.IsClusterPaused) = (clusterId, isPaused);
        State.Leases.LastFencingToken = Math.Max(State.Leases.LastFencingToken, ms << FencingTokenBitsPerMs);
        State.Runs.LastSeq = Math.Max(State.Runs.LastSeq, ms << SeqBitsPerMs);

        // End all sessions, because a worker that resumed its session would be sent its old leases again, with the same
        // fencing tokens.
        State.Leases.MarkAllSessionsExpiring();

        // The old cluster may have ended these logins. Unlike an API token, a login is easy to replace.
        State.Tokens.RevokeLogins();
    }

    /// <summary>Resumes the clock from the given time. Does nothing if the cluster is not paused.</summary>
    internal Result ApplyResumeCluster(ResumeCluster resume)
    {
        if (!IsPaused)
        {
            return Result.FromCode(ResultCode.Done, _applyContext.ClockMs);
        }

        _applyContext.IsClusterPaused = false;
        return TimeAdvanceHandler.StepClockForward(new StepTime(resume.ToMs));
    }
}
