namespace Sched.Engine;

/// <summary>
/// Handles bulk operation commands. The leader finds the jobs, and each log entry processes a chunk. Jobs that arrive
/// or fail after the operation started are skipped, so a requeued job that fails again is not requeued twice.
/// </summary>
internal sealed class BulkOperationHandler(
    ApplyContext entry,
    RunTable runs,
    QueueTable queues,
    LeaseTable leases,
    RunHistory history,
    RunLookup lookup,
    JobMutationHandler jobs,
    BulkTable bulk)
{
    public Result Start(StartBulkOperation start)
    {
        if (!queues.TryFindNamespace(start.Namespace, out _))
        {
            return Result.Of(ResultCode.NamespaceNotFound);
        }

        if (!CommandBounds.IsValid(start))
        {
            return Result.Of(ResultCode.OutOfBounds);
        }

        if (start.Scope.Batch != 0 && bulk.FindOrReplace(start) is { } running)
        {
            return Result.Of(ResultCode.Duplicate, running.Number);
        }

        if (bulk.Find(start.Namespace, start.Id) is { } existing)
        {
            var isSame = existing.Command.Change == start.Change && existing.Command.Scope == start.Scope
                && existing.Command.Filter.Span.SequenceEqual(start.Filter.Span);
            return Result.Of(isSame ? ResultCode.Duplicate : ResultCode.BulkOperationIdReused, existing.Number);
        }

        bulk.RemoveOld(start.Namespace);
        if (bulk.IsFull(start))
        {
            return Result.Of(ResultCode.TooManyBulkOperations);
        }

        // From here on the command cannot fail.
        return Result.Of(ResultCode.Done, bulk.Add(start, runs.LastSeq, history.LastOutcome, leases.NextToken).Number);
    }

    public Result Step(BulkStep step)
    {
        if (bulk.Find(step.Change) is not { State: BulkState.Running } operation || step.Step != operation.Steps + 1)
        {
            return Result.Of(ResultCode.StepRejected);
        }

        if (step.Runs.Length > Limits.RunsPerBulkStep || step.Cursor.Length > Limits.FilterBytesMax)
        {
            return Result.Of(ResultCode.OutOfBounds);
        }

        var counts = new SortedDictionary<ResultCode, long> { [ResultCode.Done] = 0 };
        foreach (var rejection in operation.Rejections)
        {
            counts[rejection.Code] = rejection.Count;
        }

        foreach (var run in step.Runs)
        {
            entry.Spend(1);
            if (IsInScope(operation, run))
            {
                var code = operation.Command.Restrictions.Protects(history.Batches.BatchOf(run))
                    ? ResultCode.CommandRoleRequired
                    : Change(operation, run, operation.Changed + counts[ResultCode.Done]);
                counts[code] = counts.GetValueOrDefault(code) + 1;
            }
        }

        counts.Remove(ResultCode.Done, out var changed);

        operation = operation with
        {
            Steps = step.Step,
            Cursor = step.Cursor.ToArray(),
            Changed = operation.Changed + changed,
            Rejections = [.. counts.Select(static count => new BulkRejection(count.Key, count.Value))],
        };
        bulk.Set(operation);
        if (step.Cursor.IsEmpty)
        {
            bulk.End(operation, BulkState.Done);
        }

        return Result.Of(ResultCode.Done, changed);
    }

    public Result Stop(StopBulkOperation stop)
    {
        if (bulk.Find(stop.Namespace, stop.Id) is not { } operation)
        {
            return Result.Of(ResultCode.BulkOperationNotFound);
        }

        if (operation.State == BulkState.Running)
        {
            bulk.End(operation, BulkState.Stopped);
        }

        return Result.Of(ResultCode.Done, operation.Number);
    }

    private bool IsInScope(BulkView operation, long seq)
    {
        var scope = operation.Command.Scope;
        return seq <= operation.LastSeq
            && lookup.TryDescribe(seq, out var run)
            && queues[run.Queue].Namespace == NamespaceOf(operation).Number
            && (scope.States == 0 || (scope.States & (1 << (int)run.State)) != 0)
            && (scope.Queue.Length == 0 || queues[run.Queue].Name == scope.Queue)
            && (!scope.IsFailed || run.FailedMs > 0)
            && !HasFinishedSince(operation, in run)
            && (IsUnrestrictedCancel(operation) || !HasFailedSince(operation, in run))
            && !IsAlreadyApplied(operation, in run);
    }

    // Whether this is a cancel that is not restricted to failed jobs. All other operations skip jobs that failed after
    // the operation started, because the operator has not seen the new error.
    private static bool IsUnrestrictedCancel(BulkView operation) =>
        operation.Command is { Change.Kind: BulkKind.Cancel, Scope.IsFailed: false };

    private static bool HasFinishedSince(BulkView operation, in RunInfo run) => run.Outcome > operation.LastOutcome;

    // Whether the run has failed since the operation started. Timestamps alone are not enough, because a requeued job
    // can fail again within the same millisecond, so fencing tokens are compared too.
    private static bool HasFailedSince(BulkView operation, in RunInfo run) =>
        run.FailedMs > 0 && (run.FailedMs > operation.StartedMs || run.LastLease >= operation.NextToken);

    // Whether the operation's action was already applied to the run. A job that was moved or asked to stop can still
    // match the filter, so the search may return it again.
    private bool IsAlreadyApplied(BulkView operation, in RunInfo run) => operation.Command.Change switch
    {
        { Kind: BulkKind.Cancel, IsForced: false } => run.IsCancelling,
        { Kind: BulkKind.Move, Queue: var queue } => queues[run.Queue].Name == queue,
        _ => false,
    };

    private ResultCode Change(BulkView operation, long seq, long before)
    {
        var action = operation.Command.Change;
        return action.Kind switch
        {
            BulkKind.Requeue => jobs.Requeue(seq, DueOf(operation, before), action.IsForced),
            BulkKind.Cancel => jobs.Cancel(seq, action.IsForced).Code,
            BulkKind.Delete => jobs.Delete(seq),
            BulkKind.Move => jobs.Move(seq, NamespaceOf(operation), action.Queue),
            _ => throw new ArgumentOutOfRangeException(nameof(operation), action.Kind, "Unknown bulk action."),
        };
    }

    private NamespaceState NamespaceOf(BulkView operation) =>
        queues.TryFindNamespace(operation.Command.Namespace, out var space)
            ? space
            : throw new InvalidOperationException("The namespace of a bulk operation does not exist.");

    // Spreads due times evenly without knowing the job count: the fractional parts of multiples of the golden ratio are
    // evenly distributed in [0, 1) for any count.
    private long DueOf(BulkView operation, long before)
    {
        const ulong GoldenRatio = 0x9E37_79B9_7F4A_7C15;
        var part = unchecked((ulong)before * GoldenRatio);
        var delayMs = (long)(((UInt128)part * (ulong)operation.Command.Change.SpreadMs) >> 64);
        return Math.Min(operation.StartedMs + (entry.RequestMs - entry.ClockMs) + delayMs, Limits.DueMsMax);
    }
}
