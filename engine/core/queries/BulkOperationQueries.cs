namespace Sched.Engine;

/// <summary>Queries bulk operations.</summary>
public sealed class BulkOperationQueries
{
    private readonly BulkTable _bulkOperations;

    internal BulkOperationQueries(BulkTable bulk) => _bulkOperations = bulk;

    /// <summary>Running and recently finished bulk operations, oldest first.</summary>
    public IReadOnlyList<BulkView> RetainedOperations => _bulkOperations.AllOperations;

    /// <summary>The running bulk operations of all namespaces, oldest first.</summary>
    public IReadOnlyList<BulkView> ListRunning() => _bulkOperations.RunningOperations;

    /// <summary>The running and recently finished bulk operations of a namespace, oldest first.</summary>
    public IReadOnlyList<BulkView> ListInNamespace(string ns) => _bulkOperations.ListInNamespace(ns);
}
