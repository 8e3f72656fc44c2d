namespace Sched.V1;

/// <summary>Named sets of job states.</summary>
public static class JobStateSets
{
    /// <summary>The states of a job that has failed and is not retried unless it is requeued.</summary>
    public static IReadOnlyList<JobState> FinalFailures { get; } = [JobState.Dead, JobState.Unknown];
}
