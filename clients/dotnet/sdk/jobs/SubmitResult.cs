namespace Sched.Sdk;

/// <summary>The result of submitting one of several jobs: a job or an error, never both.</summary>
public sealed record SubmitResult
{
    internal SubmitResult(string id, SubmittedJob job)
    {
        Id = id;
        Job = job;
    }

    internal SubmitResult(string id, SchedException error)
    {
        Id = id;
        Error = error;
    }

    /// <summary>
    /// The job's ID, or the name of a child that has an error. After a transient error, submit the job again with this
    /// ID.
    /// </summary>
    public string Id { get; }

    /// <summary>The job; null if there is an error.</summary>
    public SubmittedJob? Job { get; }

    /// <summary>
    /// Why the job was rejected; null if there was no error. If <see cref="SchedException.IsTransient"/> is true, the
    /// job may still have been submitted.
    /// </summary>
    public SchedException? Error { get; }

    /// <summary>
    /// True if the job failed, but may be accepted later without a change: the error is transient, a quota or limit is
    /// reached, or the outcome is unknown. Such a failure stops <see cref="SchedClient.SubmitManyAsync"/>.
    /// </summary>
    public bool CanResubmit => Error is { IsTransient: true }
        or { Code: ErrorCode.ResourceExhausted, Reason: not ErrorReasons.MessageTooLarge }
        or { Code: ErrorCode.DeadlineExceeded or ErrorCode.Internal or ErrorCode.Unknown };
}
