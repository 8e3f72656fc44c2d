namespace Sched.Engine;

/// <summary>Queries bulk operations.</summary>
public sealed class BulkOperationQueries
{
    private readonly ApplyContext _applyContext;
    private readonly QueueTable _queues;
    private readonly BulkTable _bulkOperations;
    private readonly BulkMarks _marks;
    private readonly UndoTable _undo;

    internal BulkOperationQueries(
        ApplyContext entry, QueueTable queues, BulkTable bulk, BulkMarks marks, UndoTable undo) =>
        (_applyContext, _queues, _bulkOperations, _marks, _undo) = (entry, queues, bulk, marks, undo);

    /// <summary>Running and recently finished bulk operations, oldest first.</summary>
    public IReadOnlyList<BulkView> RetainedOperations => _bulkOperations.AllOperations;

    /// <summary>The running bulk operations of all namespaces, oldest first.</summary>
    public IReadOnlyList<BulkView> ListRunning() => _bulkOperations.RunningOperations;

    /// <summary>The running and recently finished bulk operations of a namespace, oldest first.</summary>
    public IReadOnlyList<BulkView> ListInNamespace(string ns) => _bulkOperations.ListInNamespace(ns);

    /// <summary>The oldest jobs that an operation has marked.</summary>
    public long[] ListMarked(string ns, string id, int maxCount)
    {
        var seqs = new List<long>();
        for (var seq = 0L;
            seqs.Count < maxCount && _queues.TryFindNamespace(ns, out var found)
                && (seq = _marks.FindNext(found.Number, id, seq)) > 0;)
        {
            seqs.Add(seq);
        }

        return [.. seqs];
    }

    /// <summary>Whether an undo can restore any job of a namespace.</summary>
    public bool HasUndoableJobs(uint ns) => _queues.GetNamespace(ns).UndoBytes > 0;

    /// <inheritdoc cref="UndoTable.FindNextRetained"/>
    public (long Seq, uint Namespace) FindNextUndoable(long afterSeq) => _undo.FindNextRetained(afterSeq);

    /// <summary>Describes the undo of a cancellation; null if there is none with this ID that can be undone.</summary>
    public UndoView? FindUndo(string ns, string id) => _undo.Find(ns, id) is { } found
        ? new UndoView(found.ExpiresMs + _applyContext.ClockCorrectionMs, found.JobCount, found.Skips)
        : null;

    /// <summary>The jobs that the next step of an undo must have, or begin with.</summary>
    public UndoCandidate[] ListUndoCandidates(string ns, string id, int maxCount) => _undo.Find(ns, id) is { } found
        ?
        [
            .. _undo.ListFirst(found, maxCount).Select(static row =>
                new UndoCandidate(row.Seq, row.SkipReason == UndoSkipReason.None ? 1L << row.SizeBytesLog2 : 0)),
        ]
        : [];

    /// <summary>The due time of a cancelled job that an undo can restore; null for other jobs.</summary>
    public long? FindUndoableDueMs(long seq) => _undo.FindDueMs(seq);
}
