namespace Sched.Engine;

/// <summary>The sets of final states that count as failed.</summary>
public static class RunStateSets
{
    /// <summary>Whether the run has failed and is not retried unless it is requeued.</summary>
    public static bool IsFinalFailure(this RunState state) => state is RunState.Dead or RunState.Unknown;

    /// <summary>Whether the run has failed or did not start in time.</summary>
    public static bool IsFinalFailureOrExpired(this RunState state) =>
        state.IsFinalFailure() || state == RunState.Expired;
}
