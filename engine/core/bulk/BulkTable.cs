namespace Sched.Engine;

/// <summary>
/// Running and recently finished bulk operations. A batch cancellation is removed as soon as it completes, because the
/// batch's own state is enough to recognize a retried request.
/// </summary>
internal sealed partial class BulkTable(ApplyContext entry, QueueTable queues, BulkMarks marks)
{
    private const int MaxExpiredRemovalsPerAdvance = 1_000;

    private readonly SortedDictionary<long, BulkView> _operationsByNumber = [];

    // Secondary indexes, to avoid scanning the operations of all namespaces.
    private readonly SortedDictionary<string, SortedSet<long>> _numbersByNamespace = new(StringComparer.Ordinal);
    private readonly SortedSet<long> _runningNumbers = [];
    private readonly SortedSet<(long EndedMs, long Number)> _finishedByEndTime = [];

    private long _lastOperationNumber;

    /// <summary>All operations, oldest first.</summary>
    public IReadOnlyList<BulkView> AllOperations => [.. _operationsByNumber.Values];

    /// <summary>The running operations of all namespaces, oldest first.</summary>
    public BulkView[] RunningOperations => [.. _runningNumbers.Select(number => _operationsByNumber[number])];

    /// <summary>The operations of a namespace, oldest first.</summary>
    public BulkView[] ListInNamespace(string ns) =>
        _numbersByNamespace.TryGetValue(ns, out var numbers)
            ? [.. numbers.Select(number => _operationsByNumber[number])]
            : [];

    /// <summary>Whether the namespace has reached its limit for this kind of operation.</summary>
    public bool IsAtOperationLimit(StartBulkOperation start)
    {
        var operations = ListInNamespace(start.Namespace);
        var cancellations = operations.Count(IsRunningCancellation);
        return start.Scope.BatchNumber != 0
            ? cancellations >= Limits.MaxRunningBatchCancellations
            : operations.Length - cancellations >= Limits.MaxRetainedBulkOperations
                || operations.Count(IsRunning) - cancellations >= Limits.MaxRunningBulkOperations;
    }

    public BulkView? Find(long number) => _operationsByNumber.GetValueOrDefault(number);

    public BulkView? Find(string ns, string id) =>
        Array.FindLast(ListInNamespace(ns), operation => operation.StartCommand.Id == id);

    /// <summary>
    /// Returns the batch's existing cancellation if it is still running, unless the new request upgrades it to a forced
    /// one. Otherwise removes any existing cancellation, but not its marks, and returns null.
    /// </summary>
    public BulkView? FindOrRemoveCancellation(StartBulkOperation cancellation)
    {
        if (Find(cancellation.Namespace, cancellation.Id) is not { } existing)
        {
            return null;
        }

        if (IsRunningCancellation(existing) && (existing.StartCommand.Change.IsForced || !cancellation.Change.IsForced))
        {
            return existing;
        }

        Remove(existing);
        return null;
    }

    public BulkView Add(StartBulkOperation start, long lastSeq, long lastOutcome, FencingToken nextToken)
    {
        var operation = new BulkView(++_lastOperationNumber, WithCopiedFilter(start))
        {
            State = BulkState.Running,
            StartedAtMs = entry.ClockMs,
            StartedBy = entry.CallerName,
            LastRunSeqAtStart = lastSeq,
            LastOutcomeAtStart = lastOutcome,
            NextFencingTokenAtStart = nextToken,
        };
        AddToIndexes(operation);
        entry.Effects.HasStartedBulkOperation = true;
        return operation;
    }

    /// <summary>Records the progress of a running operation.</summary>
    public void UpdateProgress(BulkView operation)
    {
        Invariant.Holds(_runningNumbers.Contains(operation.Number));
        _operationsByNumber[operation.Number] = operation;
    }

    /// <summary>Finishes a running operation.</summary>
    public void FinishOperation(BulkView operation, BulkState state)
    {
        Invariant.Holds(operation.State == BulkState.Running);
        RemoveWithMarks(operation);
        if (operation.StartCommand.Scope.BatchNumber == 0 || state == BulkState.Stopped)
        {
            AddToIndexes(operation with { State = state, FinishedAtMs = entry.ClockMs, DeferredRuns = [] });
        }
    }

    /// <summary>
    /// Removes a namespace's old finished operations. Each is kept for at least an hour, so that a retried request
    /// still finds it.
    /// </summary>
    public void EvictFinishedInNamespace(string ns)
    {
        var operations = ListInNamespace(ns);
        var retainedCount = operations.Length - operations.Count(IsRunningCancellation);
        foreach (var operation in operations.Where(static operation => !IsRunning(operation))
            .OrderBy(static operation => operation.FinishedAtMs))
        {
            var retentionMs = retainedCount < Limits.MaxRetainedBulkOperations
                ? Limits.BulkOperationRetentionMs
                : Limits.MinRetentionMs;
            if (entry.ClockMs - operation.FinishedAtMs < retentionMs)
            {
                return;
            }

            Remove(operation);
            retainedCount--;
        }
    }

    /// <summary>Removes some finished operations that are past retention, in any namespace.</summary>
    public void RemoveExpired()
    {
        var cutoffMs = entry.ClockMs - Limits.BulkOperationRetentionMs;
        for (var i = 0;
            i < MaxExpiredRemovalsPerAdvance && _finishedByEndTime.Count > 0
                && _finishedByEndTime.Min.EndedMs <= cutoffMs;
            i++)
        {
            Remove(_operationsByNumber[_finishedByEndTime.Min.Number]);
        }
    }

    /// <summary>Removes all operations of a deleted namespace, because its name may be reused.</summary>
    public void RemoveAllInNamespace(string ns) => Array.ForEach(ListInNamespace(ns), RemoveWithMarks);

    private void AddToIndexes(BulkView operation)
    {
        _operationsByNumber.Add(operation.Number, operation);
        _ = IsRunning(operation)
            ? _runningNumbers.Add(operation.Number)
            : _finishedByEndTime.Add((operation.FinishedAtMs, operation.Number));
        if (!_numbersByNamespace.TryGetValue(operation.StartCommand.Namespace, out var numbers))
        {
            _numbersByNamespace.Add(operation.StartCommand.Namespace, numbers = []);
        }

        numbers.Add(operation.Number);
    }

    private void RemoveWithMarks(BulkView operation)
    {
        Remove(operation);
        if (queues.TryFindNamespace(operation.StartCommand.Namespace, out var ns))
        {
            marks.RemoveAll(ns.Number, operation.StartCommand.Id);
        }
    }

    private void Remove(BulkView operation)
    {
        _operationsByNumber.Remove(operation.Number);
        _runningNumbers.Remove(operation.Number);
        _finishedByEndTime.Remove((operation.FinishedAtMs, operation.Number));
        var numbers = _numbersByNamespace[operation.StartCommand.Namespace];
        numbers.Remove(operation.Number);
        if (numbers.Count == 0)
        {
            _numbersByNamespace.Remove(operation.StartCommand.Namespace);
        }
    }

    private static bool IsRunning(BulkView operation) => operation.State == BulkState.Running;

    private static bool IsRunningCancellation(BulkView operation) =>
        IsRunning(operation) && operation.StartCommand.Scope.BatchNumber != 0;

    // Copies the filter, which is a slice of the log entry and would keep the whole entry alive.
    private static StartBulkOperation WithCopiedFilter(StartBulkOperation start) =>
        start with { Filter = start.Filter.ToArray() };
}
