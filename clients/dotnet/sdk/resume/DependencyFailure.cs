namespace Sched.Sdk;

/// <summary>What happens to a job if a dependency in its <see cref="JobRequest.After"/> does not succeed.</summary>
public enum DependencyFailure
{
    /// <summary>
    /// The job waits for the dependency to be requeued, and is cancelled once the dependency can no longer succeed.
    /// </summary>
    Wait,

    /// <summary>The job is cancelled.</summary>
    Cancel,

    /// <summary>The job runs when all its dependencies have finished, regardless of their outcomes.</summary>
    Run,
}
