namespace Sched.Engine;

/// <summary>How an ack or another attempt outcome affects the run.</summary>
internal static class AckTypeExtensions
{
    /// <summary>
    /// Whether the lease was lost rather than returned, so that its handler may have run. A missing start report proves
    /// nothing, because the report may have been lost too. Feature level 1 takes it as proof.
    /// </summary>
    public static bool IsInDoubt(this AttemptOutcome outcome, Rules rules) =>
        outcome is AttemptOutcome.WorkerLost or AttemptOutcome.TimedOut
        || (outcome == AttemptOutcome.WorkerLostBeforeStart && rules.DoubtsEveryLostLease);

    public static bool IsRateLimited(this AckType ackType) =>
        ackType is AckType.KeyRateLimited or AckType.QueueRateLimited;

    /// <summary>The state in which the ack finishes a run; null if the ack asks for another lease.</summary>
    public static RunState? ToFinalState(this AckType ackType) => ackType switch
    {
        AckType.Success => RunState.Succeeded,
        AckType.Fail => RunState.Dead,
        AckType.Cancel => RunState.Cancelled,
        _ => null,
    };

    /// <summary>
    /// Returns true, and the attempt outcome to record, if the ack ends the lease and the run is retried. Returns false
    /// for acks that finish the run.
    /// </summary>
    public static bool TryGetRetryOutcome(this AckType ackType, out AttemptOutcome outcome)
    {
        outcome = ackType switch
        {
            AckType.Retry => AttemptOutcome.Failed,
            AckType.Snooze => AttemptOutcome.Snoozed,
            AckType.UnsupportedType => AttemptOutcome.Unsupported,
            AckType.KeyRateLimited or AckType.QueueRateLimited => AttemptOutcome.RateLimited,
            _ => AttemptOutcome.None,
        };
        return outcome != AttemptOutcome.None;
    }
}
