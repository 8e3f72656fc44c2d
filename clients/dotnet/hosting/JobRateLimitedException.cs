using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// Thrown by a handler when a service has limited its rate, for example with HTTP 429. It pauses the job's fairness key
/// or queue. The job keeps its place and does not use an attempt; see
/// <see cref="JobResult.RateLimited(TimeSpan, bool, string)"/> for the limits.
/// </summary>
public sealed class JobRateLimitedException : Exception
{
    /// <summary>Pauses the job's key for a minute.</summary>
    public JobRateLimitedException()
        : this("")
    {
    }

    /// <summary>Pauses the job's key for a minute, with a reason.</summary>
    /// <param name="message">A human-readable reason, truncated to 5 KiB.</param>
    public JobRateLimitedException(string message)
        : this(TimeSpan.FromMinutes(1), wholeQueue: false, message)
    {
    }

    /// <summary>Pauses the job's key for a minute, with a reason and its cause.</summary>
    /// <param name="message">A human-readable reason, truncated to 5 KiB.</param>
    /// <param name="innerException">The cause. Only the reason is sent to the cluster.</param>
    public JobRateLimitedException(string message, Exception innerException)
        : base(message, innerException) => RetryAfter = TimeSpan.FromMinutes(1);

    /// <summary>Pauses the job's key or queue for a duration.</summary>
    /// <param name="retryAfter">
    /// The length of the pause, clamped to between 1 s and <see cref="QueuePolicy.MaxHandlerPause"/>.
    /// </param>
    /// <param name="wholeQueue">Whether to pause the queue instead of the key. Default: false.</param>
    /// <param name="message">A human-readable reason, truncated to 5 KiB. Default: empty.</param>
    public JobRateLimitedException(TimeSpan retryAfter, bool wholeQueue = false, string message = "")
        : base(message) => (RetryAfter, WholeQueue) = (retryAfter, wholeQueue);

    /// <summary>Pauses the job's key or queue until a time.</summary>
    /// <param name="until">The end of the pause, on the application's clock. The resulting length is clamped.</param>
    /// <param name="wholeQueue">Whether to pause the queue instead of the key. Default: false.</param>
    /// <param name="message">A human-readable reason, truncated to 5 KiB. Default: empty.</param>
    public JobRateLimitedException(DateTimeOffset until, bool wholeQueue = false, string message = "")
        : base(message) => (Until, WholeQueue) = (until, wholeQueue);

    /// <summary>The length of the pause; null if <see cref="Until"/> is set.</summary>
    public TimeSpan? RetryAfter { get; }

    /// <summary>The end of the pause; null if <see cref="RetryAfter"/> is set.</summary>
    public DateTimeOffset? Until { get; }

    /// <summary>Whether the queue is paused instead of the key.</summary>
    public bool WholeQueue { get; }

    internal JobResult ToResult(DateTimeOffset now) =>
        JobResult.RateLimited(RetryAfter ?? (Until.GetValueOrDefault() - now), WholeQueue, Message);
}
