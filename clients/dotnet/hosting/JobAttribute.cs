namespace Sched.Hosting;

/// <summary>
/// Sets the job type and queue for a message. Apply it to the message class, because the sender often does not
/// reference the handler. For a job without a message, apply it to the handler class. For a method-call job, apply it
/// to the method of the type passed to <see cref="SchedOptions.AllowMethodCalls"/>. The attribute is not inherited, and
/// using it anywhere else causes a compile-time or startup error.
/// </summary>
/// <param name="type">
/// The job type, 1 to 128 characters. Default: the class name in kebab case, such as <c>order-placed</c> for
/// <c>OrderPlaced</c>.
/// </param>
/// <example>
/// <code>
/// [Job("resize", Queue = "images", MaxAttempts = 4, RetryDelays = "5s 1m 10m", RunTimeout = "2m")]
/// public sealed record ResizeImage(string Url, int Width);
/// </code>
/// </example>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct | AttributeTargets.Method, Inherited = false)]
public sealed class JobAttribute(string? type = null) : Attribute
{
    /// <summary>The job type; null for the default.</summary>
    public string? Type => type;

    /// <summary>The queue. Default: the submitting application's queue.</summary>
    public string? Queue { get; init; }

    /// <summary>The previous job type, after a rename. Jobs with that type are still handled. Default: none.</summary>
    public string? FormerName { get; init; }

    /// <summary>
    /// The maximum number of attempts, including the first, from 1 to 1,000. Use 1 for no retries. Default: the queue's
    /// attempts.
    /// </summary>
    public int MaxAttempts
    {
        get => ExplicitMaxAttempts ?? 0;
        init => ExplicitMaxAttempts = value;
    }

    /// <summary>Null if <see cref="MaxAttempts"/> is not set.</summary>
    internal int? ExplicitMaxAttempts { get; private init; }

    /// <summary>
    /// The delays between attempts, up to 16 values of 1 ms to 30 days, such as <c>5s 1m 10m</c>. The last delay
    /// repeats. Default: the queue's delays.
    /// </summary>
    public string? RetryDelays { get; init; }

    /// <summary>
    /// The run timeout per attempt, 1 s to 7 days, such as <c>2m</c>. When it elapses, the handler is asked to stop,
    /// and the attempt fails unless the handler still returns normally. Default: the queue's run timeout.
    /// </summary>
    public string? RunTimeout { get; init; }
}
