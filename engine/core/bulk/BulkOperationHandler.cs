namespace Sched.Engine;

/// <summary>
/// Handles bulk operation commands. The leader finds the jobs, and each log entry processes a chunk. Jobs that arrive
/// or fail after the operation started are skipped, so a requeued job that fails again is not requeued twice.
/// </summary>
internal sealed partial class BulkOperationHandler(
    ApplyContext entry,
    RunTable runs,
    QueueTable queues,
    LeaseTable leases,
    RunHistory history,
    BatchTable batches,
    RunLookup lookup,
    JobMutationHandler jobMutations,
    BulkTable bulk,
    UndoTable undo,
    UndoHandler undoHandler)
{
    public Result Start(StartBulkOperation start)
    {
        if (!queues.TryFindNamespace(start.Namespace, out _))
        {
            return Result.FromCode(ResultCode.NamespaceNotFound);
        }

        if (!CommandBounds.IsValid(start))
        {
            return Result.FromCode(ResultCode.OutOfBounds);
        }

        if (start.Scope.BatchNumber != 0 && bulk.FindOrRemoveCancellation(start) is { } running)
        {
            return Result.FromCode(ResultCode.Duplicate, running.Number);
        }

        if (bulk.Find(start.Namespace, start.Id) is { } existing)
        {
            var isSame = existing.StartCommand.Change == start.Change && existing.StartCommand.Scope == start.Scope
                && existing.StartCommand.Filter.Span.SequenceEqual(start.Filter.Span);
            return Result.FromCode(isSame ? ResultCode.Duplicate : ResultCode.BulkOperationIdReused, existing.Number);
        }

        if (CheckUndoRules(start) is not ResultCode.Done and var undoCode)
        {
            return Result.FromCode(undoCode);
        }

        bulk.EvictFinishedInNamespace(start.Namespace);
        if (bulk.IsAtOperationLimit(start))
        {
            return Result.FromCode(ResultCode.TooManyBulkOperations);
        }

        // From here on the command cannot fail.
        var lastOutcome = entry.LastOutcomeBeforeMigration ?? history.LastOutcomeNumber;
        var operation = bulk.Add(start, runs.LastSeq, lastOutcome, leases.NextFencingToken);
        RecordCancelStep(operation);
        StartUndoOrDiscard(operation);
        return Result.FromCode(ResultCode.Done, operation.Number);
    }

    public Result ApplyStep(BulkStep step)
    {
        if (bulk.Find(step.Change) is not { State: BulkState.Running } operation
            || step.Step != operation.AppliedStepCount + 1)
        {
            return Result.FromCode(ResultCode.StepRejected);
        }

        if (step.Runs.Length > Limits.MaxRunsPerBulkStep || step.Cursor.Length > Limits.MaxJobFilterBytes)
        {
            return Result.FromCode(ResultCode.OutOfBounds);
        }

        var changed = operation.StartCommand.Change.Kind == BulkKind.Undo
            ? ApplyUndoStep(operation, step)
            : ApplySearchStep(operation, step);
        var deferred = Array.ConvertAll(
            step.Runs[^step.DeferredRunCount..], static run => new ItemResult(ResultCode.Partial, run));
        return new Result(ResultCode.Done, deferred, [], changed);
    }

    public Result Stop(StopBulkOperation stop)
    {
        if (bulk.Find(stop.Namespace, stop.Id) is not { } operation)
        {
            return Result.FromCode(ResultCode.BulkOperationNotFound);
        }

        if (operation.State == BulkState.Running)
        {
            bulk.FinishOperation(operation, BulkState.Stopped);
        }

        return Result.FromCode(ResultCode.Done, operation.Number);
    }

    // Returns the number of changed jobs.
    private long ApplySearchStep(BulkView operation, BulkStep step)
    {
        var cancellation = RecordCancelStep(operation);

        // The groups of children that a requeue reopens inherit the restriction of the operation's caller.
        entry.CommandRestrictions = new() { LacksCommandRole = operation.StartCommand.Restrictions.LacksCommandRole };
        var counts = new SortedDictionary<ResultCode, long> { [ResultCode.Done] = 0 };
        foreach (var rejection in operation.Rejections)
        {
            counts[rejection.Code] = rejection.Count;
        }

        foreach (var run in step.Runs.AsSpan(..^step.DeferredRunCount))
        {
            entry.SpendWorkUnits(1);
            if (IsInScope(operation, run))
            {
                var code = operation.StartCommand.Restrictions.ForbidsChangingBatch(batches.FindByJob(run))
                    ? ResultCode.CommandRoleRequired
                    : cancellation is not null
                        ? undoHandler.Cancel(cancellation, run, operation.StartCommand.Change.IsForced)
                    : ApplyActionToRun(operation, run, operation.ChangedJobCount + counts[ResultCode.Done]);
                counts[code] = counts.GetValueOrDefault(code) + 1;
            }
        }

        counts.Remove(ResultCode.Done, out var changed);

        operation = operation with
        {
            AppliedStepCount = step.Step,
            SearchCursor = step.Cursor.ToArray(),
            DeferredRuns = step.Runs[^step.DeferredRunCount..],
            ChangedJobCount = operation.ChangedJobCount + changed,
            Rejections = [.. counts.Select(static count => new BulkRejection(count.Key, count.Value))],
        };
        bulk.UpdateProgress(operation);
        if (step.Cursor.IsEmpty && step.DeferredRunCount == 0)
        {
            bulk.FinishOperation(operation, BulkState.Done);
        }

        return changed;
    }

    private bool IsInScope(BulkView operation, long seq)
    {
        var scope = operation.StartCommand.Scope;
        return seq <= operation.LastRunSeqAtStart
            && lookup.TryGetRunInfo(seq, out var run)
            && queues[run.QueueId].NamespaceNumber == GetNamespace(operation).Number
            && (scope.StateMask == 0 || (scope.StateMask & (1 << (int)run.State)) != 0)
            && (scope.QueueName.Length == 0 || queues[run.QueueId].Name == scope.QueueName)
            && (!scope.IsFailedOnly || run.FailedMs > 0)
            && !HasFinishedSinceStart(operation, in run)
            && (IsUnrestrictedCancel(operation) || !HasFailedSinceStart(operation, in run))
            && !IsAlreadyApplied(operation, in run);
    }

    // Whether this is a cancel that is not restricted to failed jobs. All other operations skip jobs that failed after
    // the operation started, because the operator has not seen the new error.
    private static bool IsUnrestrictedCancel(BulkView operation) =>
        operation.StartCommand is { Change.IsCancel: true, Scope.IsFailedOnly: false };

    private static bool HasFinishedSinceStart(BulkView operation, in RunInfo run) =>
        run.OutcomeSeq > operation.LastOutcomeAtStart;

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

    private ResultCode ApplyActionToRun(BulkView operation, long seq, long changedCount)
    {
        var action = operation.StartCommand.Change;
        return action.Kind switch
        {
            BulkKind.Requeue or BulkKind.StartOver => jobMutations.Requeue(
                seq, ComputeSpreadDueMs(operation, seq, changedCount), action.IsForced,
                startsOver: action.Kind == BulkKind.StartOver),
            BulkKind.Cancel => jobMutations.Cancel(seq, action.IsForced).Code,
            BulkKind.Delete => jobMutations.Delete(seq),
            BulkKind.Move => jobMutations.MoveToQueue(seq, GetNamespace(operation), action.Queue, action.IsForced),
            _ => throw new ArgumentOutOfRangeException(nameof(operation), action.Kind, "Unknown bulk action."),
        };
    }

    private NamespaceState GetNamespace(BulkView operation) =>
        queues.TryFindNamespace(operation.StartCommand.Namespace, out var ns)
            ? ns
            : throw new InvalidOperationException("The namespace of a bulk operation does not exist.");

    // Spreads due times evenly without knowing the job count: the fractional parts of multiples of the golden ratio are
    // evenly distributed in [0, 1) for any count. The jobs of an ordered key must share a due time to keep their order.
    private long ComputeSpreadDueMs(BulkView operation, long seq, long changedCount)
    {
        const ulong GoldenRatio = 0x9E37_79B9_7F4A_7C15;
        var keyHash = operation.StartCommand.Change.SpreadMs > 0 ? FindOrderedKeyOfDeadRun(seq) : null;
        var fraction = unchecked((ulong)(keyHash ?? changedCount) * GoldenRatio);
        var delayMs = (long)(((UInt128)fraction * (ulong)operation.StartCommand.Change.SpreadMs) >> 64);
        return Math.Min(operation.StartedAtMs + (entry.RequestTimeMs - entry.ClockMs) + delayMs, Limits.MaxDueMs);
    }

    private long? FindOrderedKeyOfDeadRun(long seq) =>
        entry.Rules.KeepsKeyOrderInChanges && !runs.IsLive(seq)
        && history.TryFindOutcome(seq, out var outcome) && outcome.State.IsFinalFailure()
        && queues[outcome.QueueId].Ordering != KeyOrdering.None
        && lookup.GetJobRecord(seq).Spec.Key is { IsEmpty: false } key
            ? JobIds.ComputeKeyHash(entry.HashKey, outcome.QueueId, key.Span)
            : null;
}
