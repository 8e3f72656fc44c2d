using System.Runtime.CompilerServices;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// Stores operations in a database transaction; see <see cref="IJobClient.In(System.Data.Common.DbTransaction)"/>.
/// Operations on one unique key, schedule, key override or key pause take effect in the order in which their
/// transactions commit. For that, each locks a version row until the transaction ends. A worker with the outbox cancels
/// a unique key's job instead of running it if a later operation on it has been committed. In an ordered queue, the
/// jobs of one fairness key are submitted in commit order, unless their transactions overlap. Jobs are not ordered
/// relative to overrides and pauses, which wait in the outbox while the cluster is below feature level 2.
/// <para>
/// The methods throw <see cref="InvalidOperationException"/> if the transaction has ended or its database is not in
/// <see cref="SchedOptions.Outbox"/>, and <see cref="System.Transactions.TransactionAbortedException"/> if its scope
/// was aborted.
/// </para>
/// </summary>
public interface IOutboxWriter : IJobWriter
{
    /// <summary>
    /// Stores a whole batch, with a job for each message. After the commit, the relay opens the batch, adds the jobs
    /// and closes it. Repeating the call adds no jobs while the cluster retains the batch, because a job's default ID
    /// derives from its message, queue and key.
    /// </summary>
    /// <typeparam name="T">The message type.</typeparam>
    /// <param name="name">The batch's name, 1 to 100 characters without a slash.</param>
    /// <param name="messages">Up to 10,000,000 messages. They are held in memory until they are written.</param>
    /// <param name="options">The follow-up jobs. Default: none.</param>
    /// <param name="cancellationToken">Cancels the call. Roll the transaction back afterwards.</param>
    /// <exception cref="ArgumentException">A job has a unique key, or two jobs have the same ID.</exception>
    Task EnqueueBatchAsync<T>(
        string name,
        IEnumerable<T> messages,
        BatchOptions? options = null,
        CancellationToken cancellationToken = default) =>
        EnqueueBatchAsync(name, messages, options, jobOptions: null, cancellationToken);

    /// <summary>Stores a whole batch whose jobs all have the same options, without an ID.</summary>
    [OverloadResolutionPriority(1)]
    Task EnqueueBatchAsync<T>(
        string name,
        IEnumerable<T> messages,
        BatchOptions? options,
        JobOptions? jobOptions,
        CancellationToken cancellationToken = default) =>
        EnqueueBatchAsync(name, messages, options, JobOptions.ForAll<T>(jobOptions), cancellationToken);

    /// <summary>Stores a whole batch whose jobs each have their own options.</summary>
    Task EnqueueBatchAsync<T>(
        string name,
        IEnumerable<T> messages,
        BatchOptions? options,
        Func<T, JobOptions?> jobOptions,
        CancellationToken cancellationToken = default);

    /// <summary>Stores a fairness key's override; see <see cref="KeyClient.SetOverrideAsync"/>.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="key">The fairness key.</param>
    /// <param name="limits">The complete override, with at least one property set.</param>
    /// <param name="cancellationToken">Cancels the call. Roll the transaction back afterwards.</param>
    Task SetKeyOverrideAsync(string queue, string key, KeyLimits limits, CancellationToken cancellationToken = default);

    /// <summary>Stores the removal of a fairness key's override, if it has one.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="key">The fairness key.</param>
    /// <param name="cancellationToken">Cancels the call. Roll the transaction back afterwards.</param>
    Task RemoveKeyOverrideAsync(string queue, string key, CancellationToken cancellationToken = default);

    /// <summary>Stores the application's pause of a fairness key; see <see cref="KeyClient"/>.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="key">The fairness key.</param>
    /// <param name="until">When the key resumes, within 366 days. A past time ends the pause. Default: no end.</param>
    /// <param name="note">The reason for pausing, up to 200 characters.</param>
    /// <param name="cancellationToken">Cancels the call. Roll the transaction back afterwards.</param>
    Task PauseKeyAsync(
        string queue,
        string key,
        DateTimeOffset? until = null,
        string? note = null,
        CancellationToken cancellationToken = default);

    /// <summary>Stores a pause of a fairness key that ends after a duration, measured from this call.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="key">The fairness key.</param>
    /// <param name="duration">The length of the pause, 1 s to 366 days.</param>
    /// <param name="note">The reason for pausing, up to 200 characters.</param>
    /// <param name="cancellationToken">Cancels the call. Roll the transaction back afterwards.</param>
    Task PauseKeyAsync(
        string queue,
        string key,
        TimeSpan duration,
        string? note = null,
        CancellationToken cancellationToken = default);

    /// <summary>Stores the end of the application's pause of a fairness key, if there is one.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="key">The fairness key.</param>
    /// <param name="cancellationToken">Cancels the call. Roll the transaction back afterwards.</param>
    Task ResumeKeyAsync(string queue, string key, CancellationToken cancellationToken = default);

    /// <summary>
    /// Stores operations from <see cref="IJobClient.RecordTo"/>. It locks their unique keys and schedules in a fixed
    /// order, so transactions that write all their operations in one call cannot deadlock on them.
    /// </summary>
    /// <param name="operations">The operations, in the order in which they were recorded.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    Task WriteAsync(IReadOnlyList<OutboxOperation> operations, CancellationToken cancellationToken = default);

    /// <summary>The synchronous form of <see cref="WriteAsync"/>.</summary>
    /// <param name="operations">The operations, in the order in which they were recorded.</param>
    void Write(IReadOnlyList<OutboxOperation> operations);
}
