using System.Runtime.CompilerServices;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>Delayed jobs, and the submitting calls with a cancellation token but no options.</summary>
/// <remarks>
/// The argument <c>new() { ... }</c> also converts to a cancellation token, so overloads with options have priority.
/// </remarks>
public static class JobWriterExtensions
{
    /// <summary>Submits a job that runs after a delay.</summary>
    /// <typeparam name="T">The message type.</typeparam>
    /// <param name="jobs">The job client, or a transaction's writer.</param>
    /// <param name="message">The message, up to 256 KiB as JSON.</param>
    /// <param name="delay">See <see cref="JobOptions.Delay"/>.</param>
    /// <param name="options">The job's other options.</param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    /// <exception cref="ArgumentException">The options have a delay or a due time.</exception>
    [OverloadResolutionPriority(1)]
    public static Task<JobHandle> ScheduleAsync<T>(
        this IJobWriter jobs,
        T message,
        TimeSpan delay,
        JobOptions? options = null,
        CancellationToken cancellationToken = default) =>
        jobs.EnqueueAsync(message, JobOptions.WithDelay(options, delay), cancellationToken);

    /// <summary>Submits a job that runs at a given time.</summary>
    /// <typeparam name="T">The message type.</typeparam>
    /// <param name="jobs">The job client, or a transaction's writer.</param>
    /// <param name="message">The message, up to 256 KiB as JSON.</param>
    /// <param name="due">See <see cref="JobOptions.Due"/>.</param>
    /// <param name="options">The job's other options.</param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    /// <exception cref="ArgumentException">The options have a delay or a due time.</exception>
    [OverloadResolutionPriority(1)]
    public static Task<JobHandle> ScheduleAsync<T>(
        this IJobWriter jobs,
        T message,
        DateTimeOffset due,
        JobOptions? options = null,
        CancellationToken cancellationToken = default) =>
        jobs.EnqueueAsync(message, JobOptions.WithDue(options, due), cancellationToken);

    /// <summary>Submits a job that runs after a delay.</summary>
    public static Task<JobHandle> ScheduleAsync<T>(
        this IJobWriter jobs, T message, TimeSpan delay, CancellationToken cancellationToken) =>
        jobs.ScheduleAsync(message, delay, options: null, cancellationToken);

    /// <summary>Submits a job that runs at a given time.</summary>
    public static Task<JobHandle> ScheduleAsync<T>(
        this IJobWriter jobs, T message, DateTimeOffset due, CancellationToken cancellationToken) =>
        jobs.ScheduleAsync(message, due, options: null, cancellationToken);

    /// <summary>Submits a job for a message.</summary>
    public static Task<JobHandle> EnqueueAsync<T>(
        this IJobWriter jobs, T message, CancellationToken cancellationToken) =>
        jobs.EnqueueAsync(message, options: null, cancellationToken);

    /// <summary>Submits a job whose handler returns a result.</summary>
    [OverloadResolutionPriority(1)]
    public static Task<JobHandle<TResult>> EnqueueAsync<TResult>(
        this IJobWriter jobs, IReturns<TResult> message, CancellationToken cancellationToken) =>
        jobs.EnqueueAsync(message, options: null, cancellationToken);

    /// <summary>Submits a job for each message.</summary>
    public static Task<IReadOnlyList<JobHandle>> EnqueueManyAsync<T>(
        this IJobWriter jobs, IEnumerable<T> messages, CancellationToken cancellationToken) =>
        jobs.EnqueueManyAsync(messages, options: null, cancellationToken);

    /// <summary>Submits a job as the only waiting job of a unique key.</summary>
    public static Task<JobHandle> SetByUniqueKeyAsync<T>(
        this IJobWriter jobs, string uniqueKey, T message, CancellationToken cancellationToken) =>
        jobs.SetByUniqueKeyAsync(uniqueKey, message, options: null, cancellationToken);

    /// <summary>Creates or replaces a schedule that runs a job for a message.</summary>
    public static Task PutScheduleAsync<T>(
        this IJobWriter jobs, string name, ScheduleTimes times, T message, CancellationToken cancellationToken) =>
        jobs.PutScheduleAsync(name, times, message, options: null, cancellationToken);

    /// <summary>Opens a batch without follow-up jobs.</summary>
    public static Task<JobBatch> OpenBatchAsync(
        this IJobClient jobs, string name, CancellationToken cancellationToken) =>
        jobs.OpenBatchAsync(name, options: null, cancellationToken);

    /// <summary>Stores a whole batch without follow-up jobs.</summary>
    public static Task EnqueueBatchAsync<T>(
        this IOutboxWriter jobs, string name, IEnumerable<T> messages, CancellationToken cancellationToken) =>
        jobs.EnqueueBatchAsync(name, messages, options: null, cancellationToken);
}
