namespace Sched.Engine;

/// <summary>
/// Handles bulk operation commands. The leader finds the jobs, and each log entry processes a chunk. Removing or moving
/// a job can release others, so these operations first mark all their jobs, and then sweep them.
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
    BulkMarks marks,
    UndoTable undo,
    UndoHandler undoHandler,
    ErasureHandler erasure,
    BulkSelection selection)
{
    public Result Start(StartBulkOperation start)
    {
        if (!queues.TryFindNamespace(start.Namespace, out var ns))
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
            // A batch's cancellation that this one was to replace may have left marks.
            marks.RemoveAll(ns.Number, start.Id);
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
            : ApplySearchOrSweepStep(operation, step);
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
    private long ApplySearchOrSweepStep(BulkView operation, BulkStep step)
    {
        var counts = new SortedDictionary<ResultCode, long>(
            operation.Rejections.ToDictionary(static each => each.Code, static each => each.Count));
        var endsSearch = !operation.IsSweeping && step.Cursor.IsEmpty && step.DeferredRunCount == 0;
        var (isErasure, erased) = (operation.StartCommand.Change.Kind == BulkKind.Erase, operation.Erased);
        if (isErasure)
        {
            erased = erasure.MarkOrErase(operation, GetNamespace(operation).Number, step, counts);
        }
        else
        {
            MarkOrChangeJobs(operation, step, endsSearch, counts);
        }

        counts.Remove(ResultCode.Done, out var changed);
        var hasMarks = marks.FindNext(GetNamespace(operation).Number, operation.StartCommand.Id) != 0;
        var searchesAgain = isErasure && operation.IsSweeping && !hasMarks;
        var isSearchComplete = (operation.IsSweeping || endsSearch) && !searchesAgain;
        operation = operation with
        {
            AppliedStepCount = step.Step,
            IsSweeping = isSearchComplete && hasMarks,
            SearchCursor = step.Cursor.ToArray(),
            DeferredRuns = step.Runs[^step.DeferredRunCount..],
            ChangedJobCount = operation.ChangedJobCount + changed,
            Erased = erased,
            Rejections = [.. counts.Select(static count => new BulkRejection(count.Key, count.Value))],
        };
        bulk.UpdateProgress(operation);
        if (isSearchComplete && !hasMarks)
        {
            bulk.FinishOperation(operation, BulkState.Done);
        }

        return changed;
    }

    // Adds each job's result to the counts.
    private void MarkOrChangeJobs(
        BulkView operation, BulkStep step, bool endsSearch, SortedDictionary<ResultCode, long> counts)
    {
        var cancellation = RecordCancelStep(operation);
        var (ns, start) = (GetNamespace(operation).Number, operation.StartCommand);

        // The groups of children that a requeue reopens inherit the restriction of the operation's caller.
        entry.CommandRestrictions = new() { LacksCommandRole = start.Restrictions.LacksCommandRole };
        var seqs = step.Runs[..^step.DeferredRunCount];
        entry.SpendWorkUnits(seqs.Length);
        if (!(entry.Rules.MarksBeforeSweep && start.Change.MarksJobs))
        {
            foreach (var seq in seqs.Where(seq => selection.IsSelected(operation, seq)))
            {
                Count(Change(seq));
            }
        }
        else if (operation.IsSweeping)
        {
            Sweep();
            Array.ForEach(marks.UnmarkOmitted(ns, start.Id, step), _ => Count(ResultCode.JobNotFound));
        }
        else
        {
            // An operation that finds all its jobs at once needs no further log entry.
            var isOnlyStep = endsSearch && marks.FindNext(ns, start.Id) == 0;
            foreach (var seq in seqs.Where(seq => selection.IsSelected(operation, seq)))
            {
                marks.Mark(ns, start.Id, seq);
            }

            if (isOnlyStep)
            {
                Sweep();
            }
        }

        void Count(ResultCode code) => counts[code] = counts.GetValueOrDefault(code) + 1;

        ResultCode Change(long seq) =>
            start.Restrictions.ForbidsChangingBatch(batches.FindByJob(seq)) ? ResultCode.CommandRoleRequired
            : cancellation is not null ? undoHandler.Cancel(cancellation, seq, start.Change.IsForced)
            : ApplyActionToRun(operation, seq, operation.ChangedJobCount + counts.GetValueOrDefault(ResultCode.Done));

        void Sweep()
        {
            foreach (var seq in seqs.Where(seq => marks.Unmark(ns, start.Id, seq)))
            {
                Count(selection.CheckMarked(operation, seq) is not ResultCode.Done and var code ? code : Change(seq));
            }
        }
    }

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
