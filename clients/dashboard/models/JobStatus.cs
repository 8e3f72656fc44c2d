using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>How a job's state is displayed: an icon and a label.</summary>
/// <param name="Shape">The icon shape.</param>
/// <param name="Color">The icon color; empty for idle states.</param>
/// <param name="Word">The label.</param>
internal sealed record JobStatus(string Shape, string Color, string Word)
{
    /// <summary>The display of a job of which only the state is known.</summary>
    public static JobStatus Of(V1.JobState state, Clock clock) => Of(new JobInfo(new V1.Job { State = state }), clock);

    public static JobStatus Of(JobInfo job, Clock clock) => job.State switch
    {
        JobState.Scheduled when job.IsSuspended => new("wait", "", "Suspended"),
        JobState.Scheduled when V1.FamilyDescriber.WaitsForDependencies(job.Proto, clock.Now) =>
            new("wait", "", "Waiting for dependencies"),
        JobState.Scheduled when job is { FailedAt: not null, DueAt: { } due } =>
            new("again", "late", $"Retry {clock.Due(due)}"),
        JobState.Scheduled => new("wait", "", job.DueAt is { } due ? $"Due {clock.Due(due)}" : "Scheduled"),
        JobState.Ready => new("ready", "", "Ready"),
        JobState.Leased when job is { IsPrefetched: true, IsCancelling: false } => new("ready", "", "Prefetched"),
        JobState.Leased => new("run", "run", job.IsCancelling ? "Cancelling" : "Running"),
        JobState.Succeeded => new("ok", "ok", "Succeeded"),
        JobState.Dead => new("dead", "bad", "Dead"),
        JobState.Unknown => new("unknown", "bad", "Unknown"),
        JobState.Cancelled => new("gone", "", "Cancelled"),
        JobState.Expired => new("gone", "", "Expired"),
        _ => new("info", "", job.State.ToString()),
    };
}
