using System.Globalization;
using System.Text.Json.Nodes;

namespace Sched.Cli.Workers;

/// <summary>A Kubernetes Job as the API server returned it.</summary>
internal sealed class KubernetesJob(JsonNode json)
{
    /// <summary>The label has a hash, because label values are short. The annotation has the execution ID.</summary>
    public const string ExecutionIdKey = "sched/execution-id";

    public const string FencingTokenKey = "sched/fencing-token";

    /// <summary>The annotation that distinguishes jobs with the same ID, which also share their execution ID.</summary>
    public const string SubmissionKey = "sched/submission";

    /// <summary>The annotation that a worker adds just before it reports the Job's outcome.</summary>
    public const string ReportedKey = "sched/reported";

    public string Namespace => (string)Metadata["namespace"]!;

    public string Name => (string)Metadata["name"]!;

    public string Uid => (string)Metadata["uid"]!;

    public string ResourceVersion => (string)Metadata["resourceVersion"]!;

    public string? ExecutionId => (string?)Metadata["annotations"]?[ExecutionIdKey];

    public string? Submission => (string?)Metadata["annotations"]?[SubmissionKey];

    public bool IsReported => Metadata["annotations"]?[ReportedKey] is not null;

    /// <summary>The fencing token of the lease that owns the Job; null if the label is missing or invalid.</summary>
    public long? FencingToken =>
        long.TryParse((string?)Metadata["labels"]?[FencingTokenKey], CultureInfo.InvariantCulture, out var token)
            ? token
            : null;

    public bool IsDeleting => Metadata["deletionTimestamp"] is not null;

    public bool HasSucceeded => Condition("Complete") is not null;

    public bool HasFailed => Condition("Failed") is not null;

    public bool HasFinished => HasSucceeded || HasFailed;

    /// <summary>Such as <c>BackoffLimitExceeded</c>; null unless the Job has failed.</summary>
    public string? FailureReason => (string?)Condition("Failed")?["reason"];

    /// <summary>Null unless the Job has finished.</summary>
    public DateTimeOffset? FinishedAt =>
        (DateTimeOffset?)(Condition("Complete") ?? Condition("Failed"))?["lastTransitionTime"];

    private JsonNode Metadata => json["metadata"]!;

    private JsonNode? Condition(string type) => (json["status"]?["conditions"] as JsonArray)?.FirstOrDefault(
        condition => (string?)condition!["type"] == type && (string?)condition["status"] == "True");
}
