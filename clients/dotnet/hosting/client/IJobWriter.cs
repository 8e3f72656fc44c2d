using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// The operations that work both directly and in a database transaction. <see cref="IJobClient"/> sends them to the
/// cluster: when the task completes, the change is on disk on a majority of the nodes. <see cref="IOutboxWriter"/>
/// stores them in a transaction, and they take effect after its commit.
/// <para>
/// A direct call throws <see cref="SchedException"/> if the cluster rejects it, or if no node responds within
/// <see cref="SchedOptions.Timeout"/>. A cancelled call may still take effect. Directly creating a job or a schedule
/// inside a <see cref="System.Transactions.TransactionScope"/> throws <see cref="InvalidOperationException"/>.
/// </para>
/// </summary>
public interface IJobWriter
{
    /// <summary>Submits a job for a message.</summary>
    /// <typeparam name="T">
    /// The message type, which determines the job type and queue; see <see cref="JobAttribute"/>.
    /// </typeparam>
    /// <param name="message">The message, up to 64 KiB as JSON.</param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    /// <exception cref="InvalidOperationException">Another .NET type has the same job type.</exception>
    /// <example>
    /// <code>
    /// await jobs.EnqueueAsync(new SendReminder(7), cancellationToken);
    /// await jobs.EnqueueAsync(
    ///     new SendReminder(8), request =&gt; request with { Delay = TimeSpan.FromDays(3) }, cancellationToken);
    ///
    /// public sealed record SendReminder(int UserId);
    /// </code>
    /// </example>
    Task<JobHandle> EnqueueAsync<T>(T message, CancellationToken cancellationToken = default);

    /// <summary>Submits a job for a message, with options.</summary>
    /// <typeparam name="T">The message type.</typeparam>
    /// <param name="message">The message, up to 64 KiB as JSON.</param>
    /// <param name="change">
    /// Modifies the job before it is submitted: <c>job => job with { Delay = TimeSpan.FromDays(3) }</c>. In a
    /// transaction, a delay is measured from this call, not from the commit.
    /// </param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    Task<JobHandle> EnqueueAsync<T>(
        T message, Func<JobRequest, JobRequest>? change, CancellationToken cancellationToken = default);

    /// <summary>
    /// Submits a job for each message. If a direct call throws, some of the jobs may have been submitted; give them IDs
    /// to repeat the call safely. A direct call submits the jobs of each key in the order of the messages.
    /// </summary>
    /// <typeparam name="T">The message type.</typeparam>
    /// <param name="messages">The messages.</param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    /// <returns>One handle per message, in order.</returns>
    Task<IReadOnlyList<JobHandle>> EnqueueManyAsync<T>(
        IEnumerable<T> messages, CancellationToken cancellationToken = default);

    /// <summary>Submits a job for each message, with options.</summary>
    /// <typeparam name="T">The message type.</typeparam>
    /// <param name="messages">The messages.</param>
    /// <param name="change">Modifies each job: <c>(mail, job) => job with { Id = $"mail-{mail.User}" }</c>.</param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    /// <returns>One handle per message, in order.</returns>
    Task<IReadOnlyList<JobHandle>> EnqueueManyAsync<T>(
        IEnumerable<T> messages,
        Func<T, JobRequest, JobRequest>? change,
        CancellationToken cancellationToken = default);

    /// <summary>Submits a job whose handler returns a result; see <see cref="IJob{TMessage, TResult}"/>.</summary>
    /// <typeparam name="TResult">The result type, which the message declares.</typeparam>
    /// <param name="message">The message, up to 64 KiB as JSON.</param>
    /// <param name="id">
    /// The job's ID. Repeating the call with the same ID and message returns the existing job. Default: a new ID.
    /// </param>
    /// <param name="change">Modifies the job before it is submitted. Default: it runs immediately.</param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    Task<JobHandle<TResult>> StartAsync<TResult>(
        IReturns<TResult> message,
        string? id = null,
        Func<JobRequest, JobRequest>? change = null,
        CancellationToken cancellationToken = default);

    /// <summary>
    /// Submits a job as the only waiting job of a unique key. It replaces a job that is waiting, and waits behind a job
    /// that is running.
    /// </summary>
    /// <typeparam name="T">The message type.</typeparam>
    /// <param name="key">The unique key, 1 to 128 characters, such as <c>reminder-7</c>.</param>
    /// <param name="message">The message, up to 64 KiB as JSON.</param>
    /// <param name="after">The delay, measured from this call. Default: none.</param>
    /// <param name="at">The due time. Default: now.</param>
    /// <param name="change">Modifies the job before it is submitted. Default: no change.</param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    /// <exception cref="ArgumentException">
    /// The job has both a delay and a due time, or <paramref name="change"/> sets a unique key.
    /// </exception>
    Task<JobHandle> SetAsync<T>(
        string key,
        T message,
        TimeSpan? after = null,
        DateTimeOffset? at = null,
        Func<JobRequest, JobRequest>? change = null,
        CancellationToken cancellationToken = default);

    /// <summary>
    /// Cancels the jobs of a unique key, if it has any. A running handler is asked to stop, and is not retried.
    /// </summary>
    /// <param name="key">The unique key.</param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    Task CancelByKeyAsync(string key, CancellationToken cancellationToken = default);

    /// <summary>Creates or replaces a schedule that runs a job for a message.</summary>
    /// <typeparam name="T">The message type.</typeparam>
    /// <param name="name">The schedule's name, such as <c>digest-7</c>.</param>
    /// <param name="times">When the job runs.</param>
    /// <param name="message">The message of every run.</param>
    /// <param name="change">Modifies the schedule, for example its policy. Default: no change.</param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    Task PutScheduleAsync<T>(
        string name,
        ScheduleTimes times,
        T message,
        Func<ScheduleRequest, ScheduleRequest>? change = null,
        CancellationToken cancellationToken = default);

    /// <summary>Deletes a schedule, if it exists, and cancels its waiting runs.</summary>
    /// <param name="name">The schedule's name.</param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    Task DeleteScheduleAsync(string name, CancellationToken cancellationToken = default);
}
