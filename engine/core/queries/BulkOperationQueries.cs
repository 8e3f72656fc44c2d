namespace Sched.Engine;

/// <summary>Queries bulk operations.</summary>
public sealed class BulkOperationQueries
{
    private readonly BulkTable _bulk;

    internal BulkOperationQueries(BulkTable bulk) => _bulk = bulk;

    /// <summary>Running and recently finished bulk operations, oldest first.</summary>
    public IReadOnlyList<BulkView> Retained => _bulk.All;

    /// <summary>The running bulk operations of all namespaces, oldest first.</summary>
    public IReadOnlyList<BulkView> ListRunning() => _bulk.Running;

    /// <summary>The running and recently finished bulk operations of a namespace, oldest first.</summary>
    public IReadOnlyList<BulkView> List(string space) => _bulk.Of(space);
}
