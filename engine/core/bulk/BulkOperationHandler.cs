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

        if (!CommandBounds.Hold(start))
        {
            return Result.Of(ResultCode.OutOfBounds);
        }

        if (start.Scope.Batch != 0 && bulk.FindOrReplace(start) is { } running)
        {
            return Result.Of(ResultCode.Duplicate, running.Number);
        }

        if (bulk.Find(start.Namespace, start.Id) is { } known)
        {
            var isSame = known.Command.Change == start.Change && known.Command.Scope == start.Scope
                && known.Command.Filter.Span.SequenceEqual(start.Filter.Span);
            return Result.Of(isSame ? ResultCode.Duplicate : ResultCode.BulkOperationIdReused, known.Number);
        }

        bulk.Forget(start.Namespace);
        if (bulk.IsFull(start))
        {
            return Result.Of(ResultCode.TooManyBulkOperations);
        }

        // From here on the command cannot fail.
        return Result.Of(ResultCode.Done, bulk.Add(start, runs.LastSeq, history.LastOutcome, leases.NextToken).Number);
    }

    public Result Step(BulkStep step)
    {
        if (bulk.Find(step.Change) is not { State: BulkState.Running } change || step.Step != change.Steps + 1)
        {
            return Result.Of(ResultCode.StepRejected);
        }

        if (step.Runs.Length > Limits.RunsPerBulkStep || step.Place.Length > Limits.FilterBytesMax)
        {
            return Result.Of(ResultCode.OutOfBounds);
        }

        var counts = new SortedDictionary<ResultCode, long> { [ResultCode.Done] = 0 };
        foreach (var rejection in change.Rejections)
        {
            counts[rejection.Code] = rejection.Count;
        }

        foreach (var run in step.Runs)
        {
            entry.Spend(1);
            if (IsMeant(change, run))
            {
                var code = change.Command.Restrictions.Protects(history.Batches.BatchOf(run))
                    ? ResultCode.CommandRoleRequired
                    : Change(change, run, change.Changed + counts[ResultCode.Done]);
                counts[code] = counts.GetValueOrDefault(code) + 1;
            }
        }

        counts.Remove(ResultCode.Done, out var changed);

        change = change with
        {
            Steps = step.Step,
            Place = step.Place.ToArray(),
            Changed = change.Changed + changed,
            Rejections = [.. counts.Select(static count => new BulkRejection(count.Key, count.Value))],
        };
        bulk.Set(change);
        if (step.Place.IsEmpty)
        {
            bulk.End(change, BulkState.Done);
        }

        return Result.Of(ResultCode.Done, changed);
    }

    public Result Stop(StopBulkOperation stop)
    {
        if (bulk.Find(stop.Namespace, stop.Id) is not { } change)
        {
            return Result.Of(ResultCode.BulkOperationNotFound);
        }

        if (change.State == BulkState.Running)
        {
            bulk.End(change, BulkState.Stopped);
        }

        return Result.Of(ResultCode.Done, change.Number);
    }

    private bool IsMeant(BulkView change, long seq)
    {
        var scope = change.Command.Scope;
        return seq <= change.LastSeq
            && lookup.TryDescribe(seq, out var run)
            && queues[run.Queue].Namespace == SpaceOf(change).Number
            && (scope.States == 0 || (scope.States & (1 << (int)run.State)) != 0)
            && (scope.Queue.Length == 0 || queues[run.Queue].Name == scope.Queue)
            && (!scope.IsFailed || run.FailedMs > 0)
            && !HasEndedSince(change, in run)
            && (IsCancelOfAll(change) || !HasFailedSince(change, in run))
            && !IsChanged(change, in run);
    }

    // Whether this is a cancel that is not restricted to failed jobs. All other operations skip jobs that failed after
    // the operation started, because the operator has not seen the new error.
    private static bool IsCancelOfAll(BulkView change) =>
        change.Command is { Change.Kind: BulkKind.Cancel, Scope.IsFailed: false };

    private static bool HasEndedSince(BulkView change, in RunInfo run) => run.Outcome > change.LastOutcome;

    // Whether the run has failed since the operation started. Timestamps alone are not enough, because a requeued job
    // can fail again within the same millisecond, so fencing tokens are compared too.
    private static bool HasFailedSince(BulkView change, in RunInfo run) =>
        run.FailedMs > 0 && (run.FailedMs > change.StartedMs || run.LastLease >= change.NextToken);

    // Whether the operation's action was already applied to the run. A job that was moved or asked to stop can still
    // match the filter, so the search may return it again.
    private bool IsChanged(BulkView change, in RunInfo run) => change.Command.Change switch
    {
        { Kind: BulkKind.Cancel, IsForced: false } => run.IsCancelling,
        { Kind: BulkKind.Move, Queue: var queue } => queues[run.Queue].Name == queue,
        _ => false,
    };

    private ResultCode Change(BulkView change, long seq, long before)
    {
        var action = change.Command.Change;
        return action.Kind switch
        {
            BulkKind.Requeue => jobs.Requeue(seq, DueOf(change, before), action.IsForced),
            BulkKind.Cancel => jobs.Cancel(seq, action.IsForced).Code,
            BulkKind.Delete => jobs.Delete(seq),
            BulkKind.Move => jobs.Move(seq, SpaceOf(change), action.Queue),
            _ => throw new ArgumentOutOfRangeException(nameof(change), action.Kind, "Unknown bulk action."),
        };
    }

    private NamespaceState SpaceOf(BulkView change) => queues.TryFindNamespace(change.Command.Namespace, out var space)
        ? space
        : throw new InvalidOperationException("The namespace of a bulk operation does not exist.");

    // Spreads due times evenly without knowing the job count: the fractional parts of multiples of the golden ratio are
    // evenly distributed in [0, 1) for any count.
    private long DueOf(BulkView change, long before)
    {
        const ulong GoldenRatio = 0x9E37_79B9_7F4A_7C15;
        var part = unchecked((ulong)before * GoldenRatio);
        var pauseMs = (long)(((UInt128)part * (ulong)change.Command.Change.OverMs) >> 64);
        return Math.Min(change.StartedMs + (entry.RequestMs - entry.ClockMs) + pauseMs, Limits.DueMsMax);
    }
}
