using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>Extension methods that append follow-up jobs (continuations) to a job.</summary>
public static class JobChainExtensions
{
    // Converts a message to a job using the application's options. Thread-static because Then runs inside the user's
    // EnqueueAsync callback and has no other access to those options.
    [ThreadStatic]
    private static Func<Type, object, JobRequest>? _jobFor;

    /// <summary>
    /// Appends a job that runs after this job and its existing follow-ups have succeeded: <c>jobs.EnqueueAsync(a, job
    /// => job.Then(b).Then(c))</c>. Call it only inside the callback passed to <c>EnqueueAsync</c>.
    /// </summary>
    /// <typeparam name="T">The message type.</typeparam>
    /// <param name="job">The job.</param>
    /// <param name="message">The message of the next job.</param>
    /// <returns>The job with the follow-up appended.</returns>
    /// <exception cref="InvalidOperationException">
    /// The method was called outside the callback passed to <c>EnqueueAsync</c>.
    /// </exception>
    public static JobRequest Then<T>(this JobRequest job, T message)
        where T : notnull
    {
        ArgumentNullException.ThrowIfNull(job);
        return job.Then((_jobFor ?? throw new InvalidOperationException(
            "Call Then in the callback that you pass to EnqueueAsync: job => job.Then(message)."))(typeof(T), message));
    }

    internal static JobRequest With(Func<Type, object, JobRequest> jobFor, Func<JobRequest> change)
    {
        var before = _jobFor;
        try
        {
            _jobFor = jobFor;
            return change();
        }
        finally
        {
            _jobFor = before;
        }
    }
}
