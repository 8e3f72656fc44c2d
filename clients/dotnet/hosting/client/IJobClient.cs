using System.Data.Common;
using System.Transactions;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// Submits (enqueues), changes and watches jobs. Get it through dependency injection, for example as an endpoint
/// parameter. <see cref="SchedClient"/> has the less common calls.
/// </summary>
public interface IJobClient : IJobWriter
{
    /// <summary>
    /// Manages the limits, weight and pause of individual fairness keys. To change them in a database transaction, use
    /// <see cref="IOutboxWriter"/>.
    /// </summary>
    KeyClient Keys { get; }

    /// <summary>
    /// Returns a writer that stores operations in your database transaction. After the commit, they take effect even if
    /// the process exits or the cluster is temporarily unreachable. A rollback discards them. For a <c>DbContext</c>,
    /// use the package Sched.EntityFrameworkCore.
    /// </summary>
    /// <param name="transaction">
    /// The transaction, in one of the databases of <see cref="SchedOptions.Outbox"/>. It cannot be used inside a
    /// <see cref="TransactionScope"/>.
    /// </param>
    IOutboxWriter In(DbTransaction transaction);

    /// <summary>Returns a writer that stores operations in the current <see cref="TransactionScope"/>.</summary>
    /// <param name="connection">
    /// A connection to one of the databases of <see cref="SchedOptions.Outbox"/>. It is enlisted in the scope if
    /// necessary; SQLite does not support that. A closed connection is opened for each call.
    /// </param>
    IOutboxWriter In(DbConnection connection);

    /// <summary>
    /// Returns a recorder that only collects operations, for a unit of work that later passes them to
    /// <see cref="IOutboxWriter.WriteAsync"/>.
    /// </summary>
    /// <param name="add">Receives each operation.</param>
    JobRecorder RecordTo(Action<OutboxOperation> add);

    /// <summary>Reads a job, finished or not: its state, attempts, error and progress.</summary>
    /// <param name="id">The job's ID.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.JobNotFound"/>, also while the job is still in the outbox.
    /// </exception>
    Task<JobInfo> GetAsync(string id, CancellationToken cancellationToken = default);

    /// <summary>Lists jobs: <c>jobs.ListAsync(new() { Key = "acme", States = [JobState.Dead] })</c>.</summary>
    /// <param name="filter">Selects the jobs; see <see cref="SchedClient.ListAsync"/>.</param>
    /// <param name="cancellationToken">Ends the listing.</param>
    IAsyncEnumerable<JobInfo> ListAsync(JobFilter? filter = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="SchedClient.FindByUniqueKeyAsync"/>
    Task<JobInfo?> FindByUniqueKeyAsync(string uniqueKey, CancellationToken cancellationToken = default);

    /// <summary>Cancels a job by its ID. A running handler is asked to stop, and may still succeed.</summary>
    /// <param name="id">The job's ID.</param>
    /// <param name="cancellationToken">Stops waiting for the response. The job may still be cancelled.</param>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.AlreadyFinished"/>, or <see cref="ErrorReasons.JobNotFound"/>, also while the job is
    /// still in the outbox. <see cref="IJobWriter.CancelByUniqueKeyAsync"/> has neither error.
    /// </exception>
    Task<CancelResult> CancelAsync(string id, CancellationToken cancellationToken = default);

    /// <summary>Runs a dead job again, with a new set of attempts.</summary>
    /// <param name="id">The job's ID.</param>
    /// <param name="cancellationToken">Stops waiting for the response. The job may still be requeued.</param>
    /// <exception cref="SchedException">See <c>SchedClient.RequeueAsync</c>.</exception>
    Task RequeueAsync(string id, CancellationToken cancellationToken = default);

    /// <summary>Changes the due time of a job that no worker holds.</summary>
    /// <param name="id">The job's ID.</param>
    /// <param name="delay">The new delay, measured from now.</param>
    /// <param name="cancellationToken">Stops waiting for the response. The job may still be rescheduled.</param>
    /// <exception cref="SchedException">The job does not exist, is running, or has finished.</exception>
    Task RescheduleAsync(string id, TimeSpan delay, CancellationToken cancellationToken = default);

    /// <summary>Changes the due time of a job that no worker holds.</summary>
    /// <param name="id">The job's ID.</param>
    /// <param name="due">The new due time.</param>
    /// <param name="cancellationToken">Stops waiting for the response. The job may still be rescheduled.</param>
    /// <exception cref="SchedException">The job does not exist, is running, or has finished.</exception>
    Task RescheduleAsync(string id, DateTimeOffset due, CancellationToken cancellationToken = default);

    /// <summary>Reads a schedule: its definition and its state.</summary>
    /// <param name="name">The schedule's name.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <exception cref="SchedException"><see cref="ErrorReasons.ScheduleNotFound"/>.</exception>
    Task<ScheduleInfo> GetScheduleAsync(string name, CancellationToken cancellationToken = default);

    /// <summary>Lists schedules, across all pages: <c>jobs.ListSchedulesAsync(new() { Key = "17" })</c>.</summary>
    /// <param name="filter">Selects the schedules. Default: all.</param>
    /// <param name="cancellationToken">Ends the listing.</param>
    IAsyncEnumerable<ScheduleInfo> ListSchedulesAsync(
        ScheduleFilter? filter = null, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="ScheduleClient.PreviewAsync"/>
    Task<SchedulePreview> PreviewScheduleAsync(
        ScheduleTimes times, string? name = null, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="ScheduleClient.BackfillAsync"/>
    Task<string> BackfillScheduleAsync(
        string name,
        DateTimeOffset from,
        DateTimeOffset to,
        string? operationId = null,
        int maxConcurrency = 1,
        CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <summary>Pauses a schedule, so that it starts no runs.</summary>
    /// <param name="name">The schedule's name.</param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    /// <exception cref="SchedException"><see cref="ErrorReasons.ScheduleNotFound"/>.</exception>
    Task PauseScheduleAsync(string name, CancellationToken cancellationToken = default);

    /// <summary>Resumes a paused schedule. It skips the occurrences that it missed.</summary>
    /// <param name="name">The schedule's name.</param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    /// <exception cref="SchedException"><see cref="ErrorReasons.ScheduleNotFound"/>.</exception>
    Task ResumeScheduleAsync(string name, CancellationToken cancellationToken = default);

    /// <summary>Runs a schedule's job once, now.</summary>
    /// <param name="name">The schedule's name.</param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    /// <exception cref="SchedException">See <see cref="ScheduleClient.TriggerAsync"/>.</exception>
    Task<JobHandle> TriggerScheduleAsync(string name, CancellationToken cancellationToken = default);

    /// <summary>Runs a schedule's job once, now, unless an earlier call had the same idempotency key.</summary>
    /// <param name="name">The schedule's name.</param>
    /// <param name="operationId">An idempotency key of 1 to 128 characters, such as a UUID.</param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    /// <exception cref="SchedException">See <see cref="ScheduleClient.TriggerAsync"/>.</exception>
    Task<JobHandle> TriggerScheduleAsync(
        string name, string operationId, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <summary>
    /// Runs a schedule's job once, now, with this message instead of the stored message. All other settings come from
    /// the schedule.
    /// </summary>
    /// <typeparam name="T">The message type of the schedule's job.</typeparam>
    /// <param name="name">The schedule's name.</param>
    /// <param name="message">The message for this run.</param>
    /// <param name="operationId">An idempotency key of 1 to 128 characters. Default: a new ID.</param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    /// <exception cref="ArgumentException">The schedule runs another job type than the message's.</exception>
    /// <exception cref="SchedException">See <see cref="ScheduleClient.TriggerWithPayloadAsync"/>.</exception>
    Task<JobHandle> TriggerScheduleAsync<T>(
        string name, T message, string? operationId = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Streams a job's current state and then its changes, such as attempts and progress, until it has finished.
    /// Intermediate updates may be skipped; the final update never is. For a job that may still be in the outbox, use
    /// <see cref="JobHandle.WatchAsync"/>.
    /// </summary>
    /// <param name="id">The job's ID.</param>
    /// <param name="cancellationToken">Ends the stream. The job continues.</param>
    /// <exception cref="SchedException"><see cref="ErrorReasons.JobNotFound"/>.</exception>
    IAsyncEnumerable<JobInfo> WatchAsync(string id, CancellationToken cancellationToken = default);

    /// <summary>
    /// Waits until a job has finished, even one that is still in an outbox. It cannot detect a rollback or a wrong ID,
    /// so pass a token with a timeout.
    /// </summary>
    /// <param name="id">The job's ID.</param>
    /// <param name="cancellationToken">Ends the wait. The job continues.</param>
    /// <returns>The job in its final state, which need not be <see cref="JobState.Succeeded"/>.</returns>
    Task<JobInfo> WaitAsync(string id, CancellationToken cancellationToken = default);

    /// <summary>Waits like <see cref="WaitAsync"/>, and returns the job's result.</summary>
    /// <typeparam name="TResult">The result type of the job's handler.</typeparam>
    /// <param name="id">The job's ID.</param>
    /// <param name="cancellationToken">Ends the wait. The job continues.</param>
    /// <exception cref="JobResultException">The job did not succeed, or its result exceeded 256 KiB.</exception>
    /// <exception cref="System.Text.Json.JsonException">The result has another type.</exception>
    Task<TResult> GetResultAsync<TResult>(string id, CancellationToken cancellationToken = default);

    /// <summary>
    /// Returns the job for a message without submitting it. Pass it wherever a message is expected, for example for a
    /// follow-up with options: <c>new() { OnSuccess = jobs.JobFor(new Ship(17), new() { Priority = 0 }) }</c>.
    /// </summary>
    /// <typeparam name="T">The message type.</typeparam>
    /// <param name="message">The message, up to 256 KiB as JSON.</param>
    /// <param name="options">The job's options.</param>
    JobRequest JobFor<T>(T message, JobOptions? options = null);

    /// <summary>
    /// Opens a batch: a group of jobs, with follow-up jobs that run when the whole group has finished. If a batch with
    /// the same name and the same follow-up jobs already exists, that batch is returned.
    /// </summary>
    /// <param name="name">1 to 100 characters, such as <c>newsletter-2027-01</c>.</param>
    /// <param name="options">The follow-up jobs. Default: none.</param>
    /// <param name="cancellationToken">Stops waiting for the response. The batch may still be opened.</param>
    /// <exception cref="SchedException">A different batch already uses this name, or no node responded.</exception>
    /// <example>
    /// <code>
    /// var batch = await jobs.OpenBatchAsync("news-2027-01", new() { OnSuccess = new NewsletterSent("2027-01") });
    /// SendNewsletter[] mails = [new("anna@example.org"), new("ben@example.org")];
    /// await batch.EnqueueManyAsync(mails, cancellationToken);
    /// await batch.CloseAsync(cancellationToken);
    ///
    /// public sealed record SendNewsletter(string Address);
    ///
    /// public sealed record NewsletterSent(string Issue);
    /// </code>
    /// </example>
    Task<JobBatch> OpenBatchAsync(
        string name, BatchOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Returns a batch, with the counts of its jobs by state.</summary>
    /// <param name="name">The batch's name.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <exception cref="SchedException"><see cref="ErrorReasons.BatchNotFound"/>.</exception>
    Task<BatchInfo> GetBatchAsync(string name, CancellationToken cancellationToken = default);

    /// <summary>Streams a batch's current state and then its changes, until it is done or cancelled.</summary>
    /// <param name="name">The batch's name.</param>
    /// <param name="cancellationToken">Ends the stream. The batch continues.</param>
    /// <exception cref="SchedException"><see cref="ErrorReasons.BatchNotFound"/>.</exception>
    IAsyncEnumerable<BatchInfo> WatchBatchAsync(string name, CancellationToken cancellationToken = default);

    // A default body lets an application's own implementation, such as a test double, omit a method.
    private NotSupportedException NotImplemented() => new($"{GetType()} does not implement this method.");
}
