namespace Sched.Hosting;

/// <summary>Ends the wait for a job from a database transaction, because the job did not reach the cluster.</summary>
/// <param name="jobId">The job's ID.</param>
/// <param name="reason">Why the job was not submitted.</param>
/// <param name="message">The error message.</param>
public sealed class JobNotSubmittedException(string jobId, NotSubmittedReason reason, string message)
    : Exception(message)
{
    /// <summary>The job's ID.</summary>
    public string JobId => jobId;

    /// <summary>Why the job was not submitted.</summary>
    public NotSubmittedReason Reason => reason;
}

/// <summary>Why a job from a database transaction did not reach the cluster.</summary>
public enum NotSubmittedReason
{
    /// <summary>The job was not saved, or its transaction was rolled back.</summary>
    NotCommitted = 1,

    /// <summary>The cluster rejected the job. It stays in the outbox, and is retried at the next startup.</summary>
    Rejected = 2,

    /// <summary>Another operation or job took the job's unique key.</summary>
    Superseded = 3,
}
