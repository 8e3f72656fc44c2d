namespace Sched.Engine;

/// <summary>
/// Checks the jobs that the leader has found for a bulk operation, because they may have changed since. Jobs that
/// arrive or fail after the operation started are skipped, so a requeued job that fails again is not requeued twice.
/// </summary>
internal sealed class BulkSelection(ApplyContext entry, QueueTable queues, RunLookup lookup, UndoTable undo)
{
    private const int WaitingStates = (1 << (int)RunState.Scheduled) | (1 << (int)RunState.Ready);

    public bool IsSelected(BulkView operation, long seq) => seq <= operation.LastRunSeqAtStart
        && (IsUndoableInScope(operation, seq)
            || (lookup.TryGetRunInfo(seq, out var run)
                && IsInScope(operation, in run, operation.StartCommand.Scope.StateMask)
                && !IsAlreadyApplied(operation, in run)));

    /// <summary>Returns why a marked job must stay as it is; Done if the operation still applies to it.</summary>
    public ResultCode CheckMarked(BulkView operation, long seq)
    {
        if (!lookup.TryGetRunInfo(seq, out var run))
        {
            return operation.StartCommand.Change.IsRemoval && undo.IsRetained(seq)
                ? ResultCode.Done
                : ResultCode.JobNotFound;
        }

        // Removing an earlier job can have made this one ready, or cancelled it.
        var states = operation.StartCommand.Scope.StateMask;
        return run.State == RunState.Cancelled
            || (run.State.IsFinalFailure() && IsUnrestrictedCancel(operation))
            || IsInScope(operation, in run, (states & WaitingStates) == 0 ? states : states | WaitingStates)
                ? ResultCode.Done
            : run.State > RunState.Leased ? ResultCode.AlreadyFinished
            : ResultCode.InvalidState;
    }

    private bool IsInScope(BulkView operation, in RunInfo run, int states) =>
        IsInQueue(operation, run.QueueId)
        && (states == 0 || (states & (1 << (int)run.State)) != 0)
        && (!operation.StartCommand.Scope.IsFailedOnly || run.FailedMs > 0)
        && run.OutcomeSeq <= operation.LastOutcomeAtStart
        && (IsUnrestrictedCancel(operation) || !HasFailedSinceStart(operation, in run));

    // An undo could make such a job wait again, even after its retention.
    private bool IsUndoableInScope(BulkView operation, long seq) =>
        entry.Rules.MarksBeforeSweep && undo.IsRetained(seq)
        && operation.StartCommand is { Change.IsRemoval: true, Scope: { IsFailedOnly: false, StateMask: var states } }
        && (states == 0 || (states & (WaitingStates | (1 << (int)RunState.Cancelled))) != 0)
        && IsInQueue(operation, lookup.GetReservedOutcome(seq).QueueId);

    private bool IsInQueue(BulkView operation, uint queue) =>
        queues.GetNamespaceOfQueue(queue) is { IsDeleted: false } ns && ns.Name == operation.StartCommand.Namespace
        && operation.StartCommand.Scope.QueueName is var name && (name.Length == 0 || name == queues[queue].Name);

    // Whether this is a cancel that is not restricted to failed jobs. All other operations skip jobs that failed after
    // the operation started, because the operator has not seen the new error.
    private static bool IsUnrestrictedCancel(BulkView operation) =>
        operation.StartCommand is { Change.IsCancel: true, Scope.IsFailedOnly: false };

    // Whether the run has failed since the operation started. Timestamps alone are not enough, because a requeued job
    // can fail again within the same millisecond, so fencing tokens are compared too.
    private bool HasFailedSinceStart(BulkView operation, in RunInfo run) =>
        run.FailedMs > 0
        && ((run.FailedMs > operation.StartedAtMs && AreFailureTimesUsable)
            || run.LastLeaseToken >= operation.NextFencingTokenAtStart);

    // Once time has been set back, a failure can have a later time than an operation that came after it.
    private bool AreFailureTimesUsable => !entry.Rules.IgnoresFailureTimesAfterRewind || entry.ClockRewindCount == 0;

    // Whether the operation's action was already applied to the run. A job that was moved or asked to stop can still
    // match the filter, so the search may return it again.
    private bool IsAlreadyApplied(BulkView operation, in RunInfo run) => operation.StartCommand.Change switch
    {
        { IsCancel: true, IsForced: false } => run.IsCancelling,
        { Kind: BulkKind.Move, Queue: var queue } => queues[run.QueueId].Name == queue,
        _ => false,
    };
}
