using System.Runtime.CompilerServices;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// The operations that work both directly and in a database transaction. <see cref="IJobClient"/> sends them to the
/// cluster: when the task completes, the change is on disk on a majority of the nodes. <see cref="IOutboxWriter"/>
/// stores them in a transaction, and they take effect after its commit. For delayed jobs, see
/// <see cref="JobWriterExtensions"/>.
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
    /// <param name="message">
    /// The message, up to 256 KiB as JSON. A <see cref="JobRequest"/> is the job itself, and skips
    /// <see cref="SchedOptions.OnSubmit"/>.
    /// </param>
    /// <param name="options">The job's options. Default: it runs immediately.</param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    /// <exception cref="InvalidOperationException">Another .NET type has the same job type.</exception>
    /// <example>
    /// <code>
    /// await jobs.EnqueueAsync(new SendReminder(7), cancellationToken);
    /// await jobs.EnqueueAsync(new SendReminder(8), new() { Key = "acme", Priority = 0 }, cancellationToken);
    /// await jobs.ScheduleAsync(new SendReminder(9), TimeSpan.FromDays(3), cancellationToken);
    ///
    /// public sealed record SendReminder(int UserId);
    /// </code>
    /// </example>
    Task<JobHandle> EnqueueAsync<T>(
        T message, JobOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Submits a job whose handler returns a result; see <see cref="IJob{TMessage, TResult}"/>.</summary>
    /// <typeparam name="TResult">The result type, which the message declares.</typeparam>
    /// <param name="message">The message, up to 256 KiB as JSON.</param>
    /// <param name="options">The job's options. Default: it runs immediately.</param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    [OverloadResolutionPriority(1)]
    Task<JobHandle<TResult>> EnqueueAsync<TResult>(
        IReturns<TResult> message, JobOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Submits a job for each message. If a direct call throws, some of the jobs may have been submitted; give them IDs
    /// to repeat the call safely. A direct call submits the jobs of each key in the order of the messages.
    /// </summary>
    /// <typeparam name="T">The message type.</typeparam>
    /// <param name="messages">The messages.</param>
    /// <param name="options">The options of every job.</param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    /// <returns>One handle per message, in order.</returns>
    /// <exception cref="ArgumentException">The options have an ID or a unique key.</exception>
    [OverloadResolutionPriority(1)]
    Task<IReadOnlyList<JobHandle>> EnqueueManyAsync<T>(
        IEnumerable<T> messages, JobOptions? options = null, CancellationToken cancellationToken = default) =>
        EnqueueManyAsync(messages, JobOptions.ForAll<T>(options), cancellationToken);

    /// <summary>
    /// Submits a job for each message, with its own options: <c>mail => new() { Id = $"mail-{mail.User}" }</c>.
    /// </summary>
    Task<IReadOnlyList<JobHandle>> EnqueueManyAsync<T>(
        IEnumerable<T> messages, Func<T, JobOptions?> options, CancellationToken cancellationToken = default);

    /// <summary>
    /// Submits a job as the only waiting job of a unique key. It replaces a job that is waiting, and waits behind a job
    /// that is running.
    /// </summary>
    /// <typeparam name="T">The message type.</typeparam>
    /// <param name="uniqueKey">The unique key, 1 to 128 characters, such as <c>reminder-7</c>.</param>
    /// <param name="message">The message, up to 256 KiB as JSON.</param>
    /// <param name="options">The job's options, such as its delay. Default: it runs immediately.</param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    /// <exception cref="ArgumentException">The options have a unique key, or both a delay and a due time.</exception>
    Task<JobHandle> SetByUniqueKeyAsync<T>(
        string uniqueKey, T message, JobOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Cancels the jobs of a unique key, if it has any. A running handler is asked to stop, and is not retried.
    /// Without the outbox, a lost response causes a <see cref="SchedException"/>, and the jobs may have been cancelled.
    /// </summary>
    /// <param name="uniqueKey">The unique key.</param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    Task CancelByUniqueKeyAsync(string uniqueKey, CancellationToken cancellationToken = default);

    /// <summary>
    /// Sends a signal to a job, which keeps it until its handler calls <see cref="JobContext.WaitForSignalAsync{T}"/>.
    /// The first signal with a name wins. A direct call that is too late throws
    /// <see cref="ErrorReasons.SignalTooLate"/>. The outbox sends a signal after its job, and logs a warning if it is
    /// too late or finds no job.
    /// </summary>
    /// <typeparam name="T">The value's type.</typeparam>
    /// <param name="id">The job's ID.</param>
    /// <param name="name">The name of the handler's wait, 1 to 128 characters.</param>
    /// <param name="value">What the wait returns, up to 256 KiB as JSON. It cannot be null.</param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    Task SignalAsync<T>(string id, string name, T value, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(SignalAsync)}.");

    /// <summary>Creates or replaces a schedule that runs a job for a message.</summary>
    /// <typeparam name="T">The message type.</typeparam>
    /// <param name="name">The schedule's name, such as <c>digest-7</c>.</param>
    /// <param name="times">When the job runs.</param>
    /// <param name="message">The message of every run.</param>
    /// <param name="options">The options of the schedule and of its job.</param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    Task PutScheduleAsync<T>(
        string name,
        ScheduleTimes times,
        T message,
        ScheduleOptions? options = null,
        CancellationToken cancellationToken = default);

    /// <summary>Deletes a schedule, if it exists, and cancels its waiting runs.</summary>
    /// <param name="name">The schedule's name.</param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    Task DeleteScheduleAsync(string name, CancellationToken cancellationToken = default);
}
