namespace Sched.Engine;

/// <summary>
/// Running and recently finished bulk operations. A batch cancellation is removed as soon as it completes, because the
/// batch's own state is enough to recognize a retried request.
/// </summary>
internal sealed partial class BulkTable(ApplyContext entry)
{
    private const int ExpiredPerAdvance = 1_000;

    private readonly SortedDictionary<long, BulkView> _operations = [];

    // Secondary indexes, to avoid scanning the operations of all namespaces.
    private readonly SortedDictionary<string, SortedSet<long>> _byNamespace = new(StringComparer.Ordinal);
    private readonly SortedSet<long> _running = [];
    private readonly SortedSet<(long EndedMs, long Number)> _finished = [];

    private long _lastNumber;

    /// <summary>All operations, oldest first.</summary>
    public IReadOnlyList<BulkView> All => [.. _operations.Values];

    /// <summary>The running operations of all namespaces, oldest first.</summary>
    public BulkView[] Running => [.. _running.Select(number => _operations[number])];

    /// <summary>The operations of a namespace, oldest first.</summary>
    public BulkView[] Of(string space) =>
        _byNamespace.TryGetValue(space, out var numbers) ? [.. numbers.Select(number => _operations[number])] : [];

    /// <summary>Whether the namespace has reached its limit for this kind of operation.</summary>
    public bool IsFull(StartBulkOperation start)
    {
        var operations = Of(start.Namespace);
        var cancellations = operations.Count(IsRunningCancellation);
        return start.Scope.Batch != 0
            ? cancellations >= Limits.BatchCancellationsRunning
            : operations.Length - cancellations >= Limits.BulkOperationsKept
                || operations.Count(IsRunning) - cancellations >= Limits.BulkOperationsRunning;
    }

    public BulkView? Find(long number) => _operations.GetValueOrDefault(number);

    public BulkView? Find(string space, string id) =>
        Array.FindLast(Of(space), operation => operation.Command.Id == id);

    /// <summary>
    /// Returns the batch's existing cancellation if it is still running, unless the new request upgrades it to a forced
    /// one. Otherwise removes any existing cancellation and returns null.
    /// </summary>
    public BulkView? FindOrReplace(StartBulkOperation cancellation)
    {
        if (Find(cancellation.Namespace, cancellation.Id) is not { } existing)
        {
            return null;
        }

        if (IsRunningCancellation(existing) && (existing.Command.Change.IsForced || !cancellation.Change.IsForced))
        {
            return existing;
        }

        Remove(existing);
        return null;
    }

    public BulkView Add(StartBulkOperation start, long lastSeq, long lastOutcome, FencingToken nextToken)
    {
        var operation = new BulkView(++_lastNumber, WithCopiedFilter(start))
        {
            State = BulkState.Running,
            StartedMs = entry.ClockMs,
            StartedBy = entry.Caller,
            LastSeq = lastSeq,
            LastOutcome = lastOutcome,
            NextToken = nextToken,
        };
        Insert(operation);
        entry.Effects.HasBulkOperation = true;
        return operation;
    }

    /// <summary>Records the progress of a running operation.</summary>
    public void Set(BulkView operation)
    {
        Invariant.Holds(_running.Contains(operation.Number));
        _operations[operation.Number] = operation;
    }

    /// <summary>Finishes a running operation.</summary>
    public void End(BulkView operation, BulkState state)
    {
        Invariant.Holds(operation.State == BulkState.Running);
        Remove(operation);
        if (operation.Command.Scope.Batch == 0 || state == BulkState.Stopped)
        {
            Insert(operation with { State = state, EndedMs = entry.ClockMs });
        }
    }

    /// <summary>
    /// Removes a namespace's old finished operations. Each is kept for at least an hour, so that a retried request
    /// still finds it.
    /// </summary>
    public void RemoveOld(string space)
    {
        var operations = Of(space);
        var left = operations.Length - operations.Count(IsRunningCancellation);
        foreach (var operation in operations.Where(static operation => !IsRunning(operation))
            .OrderBy(static operation => operation.EndedMs))
        {
            var keptMs = left < Limits.BulkOperationsKept ? Limits.BulkOperationsKeptMs : Limits.HistoryKeptMsMin;
            if (entry.ClockMs - operation.EndedMs < keptMs)
            {
                return;
            }

            Remove(operation);
            left--;
        }
    }

    /// <summary>Removes some finished operations that are past retention, in any namespace.</summary>
    public void RemoveExpired()
    {
        var cutoffMs = entry.ClockMs - Limits.BulkOperationsKeptMs;
        for (var i = 0; i < ExpiredPerAdvance && _finished.Count > 0 && _finished.Min.EndedMs <= cutoffMs; i++)
        {
            Remove(_operations[_finished.Min.Number]);
        }
    }

    /// <summary>Removes all operations of a deleted namespace, because its name may be reused.</summary>
    public void RemoveAll(string space) => Array.ForEach(Of(space), Remove);

    private void Insert(BulkView operation)
    {
        _operations.Add(operation.Number, operation);
        _ = IsRunning(operation)
            ? _running.Add(operation.Number)
            : _finished.Add((operation.EndedMs, operation.Number));
        if (!_byNamespace.TryGetValue(operation.Command.Namespace, out var numbers))
        {
            _byNamespace.Add(operation.Command.Namespace, numbers = []);
        }

        numbers.Add(operation.Number);
    }

    private void Remove(BulkView operation)
    {
        _operations.Remove(operation.Number);
        _running.Remove(operation.Number);
        _finished.Remove((operation.EndedMs, operation.Number));
        var numbers = _byNamespace[operation.Command.Namespace];
        numbers.Remove(operation.Number);
        if (numbers.Count == 0)
        {
            _byNamespace.Remove(operation.Command.Namespace);
        }
    }

    private static bool IsRunning(BulkView operation) => operation.State == BulkState.Running;

    private static bool IsRunningCancellation(BulkView operation) =>
        IsRunning(operation) && operation.Command.Scope.Batch != 0;

    // Copies the filter, which is a slice of the log entry and would keep the whole entry alive.
    private static StartBulkOperation WithCopiedFilter(StartBulkOperation start) =>
        start with { Filter = start.Filter.ToArray() };
}
