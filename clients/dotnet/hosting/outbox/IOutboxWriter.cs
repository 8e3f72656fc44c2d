namespace Sched.Hosting;

/// <summary>
/// Stores operations in a database transaction; see <see cref="IJobClient.In(System.Data.Common.DbTransaction)"/>.
/// Operations on one unique key or schedule take effect in the order in which their transactions commit. For that, each
/// locks a row for its key until the transaction ends. A worker with the outbox cancels a unique key's job instead of
/// running it if a later operation on the key has been committed. In an ordered queue, the jobs of one fairness key are
/// submitted in commit order, unless their transactions overlap.
/// <para>
/// The methods throw <see cref="InvalidOperationException"/> if the transaction has ended or its database is not in
/// <see cref="SchedOptions.Outbox"/>, and <see cref="System.Transactions.TransactionAbortedException"/> if its scope
/// was aborted.
/// </para>
/// </summary>
public interface IOutboxWriter : IJobWriter
{
    /// <summary>
    /// Stores operations from <see cref="IJobClient.RecordTo"/>. It locks their keys in a fixed order, so transactions
    /// that write all their keys in one call cannot deadlock on them.
    /// </summary>
    /// <param name="operations">The operations, in the order in which they were recorded.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    Task WriteAsync(IReadOnlyList<OutboxOperation> operations, CancellationToken cancellationToken = default);

    /// <summary>The synchronous form of <see cref="WriteAsync"/>.</summary>
    /// <param name="operations">The operations, in the order in which they were recorded.</param>
    void Write(IReadOnlyList<OutboxOperation> operations);
}
