using System.Linq.Expressions;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// Jobs that call a service method instead of carrying a message. <see cref="SchedOptions.AllowMethodCalls"/> lists the
/// services. The job stores the arguments as JSON, and the caller's culture.
/// </summary>
public static class MethodCallJobExtensions
{
    /// <summary>
    /// Submits a job that calls a method: <c>jobs.EnqueueAsync&lt;IMailer>(m => m.SendAsync("anna", default))</c>. The
    /// arguments are evaluated now, except that the worker supplies <see cref="CancellationToken"/> and
    /// <see cref="JobContext"/> parameters.
    /// </summary>
    /// <typeparam name="T">The service. Dependency injection creates it for each attempt.</typeparam>
    /// <param name="jobs">The job client, or a transaction's writer.</param>
    /// <param name="call">The method call.</param>
    /// <param name="cancellationToken">Stops waiting for the response. The job may still be submitted.</param>
    /// <exception cref="InvalidOperationException">The application does not allow the call.</exception>
    /// <exception cref="NotSupportedException">An argument cannot be written as JSON.</exception>
    /// <exception cref="SchedException">The cluster rejected the job, or no node responded.</exception>
    public static Task<JobHandle> EnqueueAsync<T>(
        this IJobWriter jobs, Expression<Action<T>> call, CancellationToken cancellationToken = default) =>
        jobs.EnqueueAsync<LambdaExpression>(call, cancellationToken);

    /// <summary>Submits a job that calls a method, with the options that <c>change</c> sets.</summary>
    public static Task<JobHandle> EnqueueAsync<T>(
        this IJobWriter jobs,
        Expression<Action<T>> call,
        Func<JobRequest, JobRequest>? change,
        CancellationToken cancellationToken = default) =>
        jobs.EnqueueAsync<LambdaExpression>(call, change, cancellationToken);

    /// <summary>Sets a method-call job for a unique key; see <see cref="IJobWriter.SetAsync"/>.</summary>
    public static Task<JobHandle> SetAsync<T>(
        this IJobWriter jobs,
        string key,
        Expression<Action<T>> call,
        TimeSpan? after = null,
        DateTimeOffset? at = null,
        Func<JobRequest, JobRequest>? change = null,
        CancellationToken cancellationToken = default) =>
        jobs.SetAsync<LambdaExpression>(key, call, after, at, change, cancellationToken);

    /// <summary>Puts a schedule for a method-call job; see <see cref="IJobWriter.PutScheduleAsync"/>.</summary>
    public static Task PutScheduleAsync<T>(
        this IJobWriter jobs,
        string name,
        ScheduleTimes times,
        Expression<Action<T>> call,
        Func<ScheduleRequest, ScheduleRequest>? change = null,
        CancellationToken cancellationToken = default) =>
        jobs.PutScheduleAsync<LambdaExpression>(name, times, call, change, cancellationToken);

    /// <summary>Records a method-call job; see <see cref="JobRecorder.Enqueue"/>.</summary>
    public static JobHandle Enqueue<T>(
        this JobRecorder jobs, Expression<Action<T>> call, Func<JobRequest, JobRequest>? change = null) =>
        jobs.Enqueue<LambdaExpression>(call, change);

    /// <summary>Records a method-call job for a unique key; see <see cref="JobRecorder.Set"/>.</summary>
    public static JobHandle Set<T>(
        this JobRecorder jobs,
        string key,
        Expression<Action<T>> call,
        TimeSpan? after = null,
        DateTimeOffset? at = null,
        Func<JobRequest, JobRequest>? change = null) =>
        jobs.Set<LambdaExpression>(key, call, after, at, change);

    /// <summary>Records a schedule for a method-call job; see <see cref="JobRecorder.PutSchedule"/>.</summary>
    public static void PutSchedule<T>(
        this JobRecorder jobs,
        string name,
        ScheduleTimes times,
        Expression<Action<T>> call,
        Func<ScheduleRequest, ScheduleRequest>? change = null) =>
        jobs.PutSchedule<LambdaExpression>(name, times, call, change);

    /// <summary>Creates a method-call job for use in a schedule; see <see cref="IJobClient.JobFor"/>.</summary>
    /// <typeparam name="T">The service. Dependency injection creates it for each attempt.</typeparam>
    /// <param name="jobs">The job client.</param>
    /// <param name="call">
    /// The method call. Its arguments are evaluated once, and every run of the schedule uses the same values.
    /// </param>
    /// <returns>The job.</returns>
    public static JobRequest JobFor<T>(this IJobClient jobs, Expression<Action<T>> call)
    {
        ArgumentNullException.ThrowIfNull(jobs);
        return jobs.JobFor(call);
    }

    /// <summary>Appends a follow-up job that calls a method; see <see cref="JobChainExtensions.Then"/>.</summary>
    /// <typeparam name="T">The service. Dependency injection creates it for each attempt.</typeparam>
    /// <param name="job">The job.</param>
    /// <param name="call">The method call for the follow-up job.</param>
    /// <returns>The job with the follow-up appended.</returns>
    public static JobRequest Then<T>(this JobRequest job, Expression<Action<T>> call) =>
        JobChainExtensions.Then<LambdaExpression>(job, call);
}
