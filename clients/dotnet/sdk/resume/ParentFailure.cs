namespace Sched.Sdk;

/// <summary>What happens to a job if a parent in its <see cref="JobRequest.After"/> does not succeed.</summary>
public enum ParentFailure
{
    /// <summary>
    /// The job waits for the parent to be requeued, and is cancelled once the parent can no longer succeed.
    /// </summary>
    Wait,

    /// <summary>The job is cancelled.</summary>
    Cancel,

    /// <summary>The job runs when all its parents have finished, regardless of their outcomes.</summary>
    Run,
}
