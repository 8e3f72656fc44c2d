using Sched.Sdk;

namespace Sched.Cli.Jobs;

/// <summary>The action that a command applies to jobs selected by ID or by filter.</summary>
internal sealed record JobChange
{
    public required Func<SchedClient, string[], CancellationToken, Task<IEnumerable<IdResult>>> ById { get; init; }

    /// <summary>Starts the bulk operation, with an ID that makes the request idempotent.</summary>
    public required Func<BulkOperationClient, JobFilter, string, CancellationToken, Task<BulkOperation>> ByFilter
    {
        get;
        init;
    }

    /// <summary>Describes the action for the given jobs, such as <c>cancel {jobs}</c>.</summary>
    public required Func<string, string> Sentence { get; init; }

    /// <summary>The states in which a job can be changed.</summary>
    public required IReadOnlyList<JobState> Changeable { get; init; }

    /// <summary>Whether the action cannot be undone.</summary>
    public bool IsDestructive { get; init; }

    /// <summary>Excludes jobs that the action does not apply to, such as finished jobs for a cancel.</summary>
    public Func<JobFilter, JobFilter> Narrow { get; init; } = static filter => filter;

    /// <summary>A hint that is printed before the change: what happens to the jobs' descendants.</summary>
    public string FamilyHint { get; init; } = "";

    /// <summary>A hint that is printed before the change if the filter selects runs of a schedule.</summary>
    public string ScheduleHint { get; init; } = "";

    /// <summary>A hint that is printed if UNKNOWN jobs match the filter but cannot be changed.</summary>
    public string UnknownHint { get; init; } = "";
}
