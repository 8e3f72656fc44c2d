using Sched.Sdk;

namespace Sched.Cli.Jobs;

/// <summary>A line of <c>job submit --from</c>.</summary>
/// <param name="Number">The line number, starting at 1.</param>
/// <param name="Job">The job to submit.</param>
/// <param name="State">The job's state when it was listed; unspecified unless <c>job list</c> wrote the line.</param>
/// <param name="Attempts">The job's attempts when it was listed.</param>
internal sealed record JobLine(int Number, JobRequest Job, JobState State = default, int Attempts = 0)
{
    public const string ChildReason = "IS_CHILD";
    public const string PayloadDroppedReason = "PAYLOAD_DROPPED";
    public const string PredecessorResultReason = "NEEDS_PREDECESSOR_RESULT";

    public const string WhyPayloadIsMissing =
        "The cluster no longer had its payload when it was listed, so a copy would run without it. Export the job from "
        + "a backup, or add its \"payload\" and remove \"payload_dropped\" from its line.";

    public const string WhyPredecessorResultIsMissing =
        "It is a follow-up that gets its predecessor's result, and a copy would run without that result. If its "
        + "handler does not need the result, remove \"has_parent_result\" from its line.";

    /// <summary>Whether <c>job list</c> wrote the line for a follow-up that has its predecessor's result.</summary>
    public bool HasPredecessorResult { get; init; }

    /// <summary>Whether <c>job list</c> wrote the line without the job's payload.</summary>
    public bool IsPayloadDropped { get; init; }

    /// <summary>The settings of the job's queue when it was listed; null if the line has none.</summary>
    public V1.JobQueueSettings? QueueSettings { get; init; }

    /// <summary>The ID of the job's parent; empty unless <c>job list</c> wrote the line for a child.</summary>
    public string Parent { get; init; } = "";

    public bool IsChild => Parent.Length > 0;

    /// <summary>Explains why the line of a child is not submitted.</summary>
    public string WhyNoChild =>
        $"It is a child of job '{Parent}', which submits its own children, so a copy would repeat their work. Submit "
        + "or requeue the parent instead. To run the child as an independent job, remove \"child_of\" from its line.";

    /// <summary>The ID by which a dependent names the job; empty if the line has none.</summary>
    public string FullId => string.IsNullOrEmpty(Job.Batch) ? Job.Id ?? "" : $"{Job.Batch}/{Job.Id}";
}
