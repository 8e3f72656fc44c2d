using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Sched.Sdk;

namespace Sched.Cli.Workers;

/// <summary>
/// The payload of a job for <c>worker kubernetes</c>: a CronJob's <c>jobTemplate</c>, with the Kubernetes namespace in
/// its metadata.
/// </summary>
internal sealed class JobTemplate
{
    public const string Type = "kubernetes";
    public const string Queue = "kubernetes";
    public const string ContentType = JobContentTypes.KubernetesJob;
    public const string TtlKey = "ttlSecondsAfterFinished";

    // Together at most 52 characters, like a CronJob's name, which leaves room for the index in a pod's host name.
    private const int MaxPrefixCharacters = 27;
    private const int HashCharacters = 24;

    // A Job that finishes while no worker follows it must still exist when the next lease looks for it.
    private const int UnreportedTtlSeconds = 7 * 24 * 3_600;

    private readonly JsonObject _json;

    private JobTemplate(JsonObject json)
    {
        _json = json;
        var spec = json["spec"];
        if (spec?["template"]?["spec"] is not JsonObject pod || pod["containers"] is not JsonArray { Count: > 0 })
        {
            throw new FormatException("The Job template has no container in spec.template.spec.containers.");
        }

        if (spec["selector"] is not null || (bool?)spec["manualSelector"] is true)
        {
            throw new FormatException(
                "The Job template has its own selector, which could claim other pods. Remove spec.selector and "
                + "spec.manualSelector.");
        }

        Namespace = Text(json["metadata"]?["namespace"]) ?? "default";
        ServiceAccount = Text(pod["serviceAccountName"]) ?? Text(pod["serviceAccount"]) ?? "default";
        TtlSeconds = (int?)spec[TtlKey] ?? 0;
        HasOwnRetries = (spec["backoffLimit"] ?? spec["backoffLimitPerIndex"]) is not null;
        Privileges = [.. PodPrivileges.Find(spec)];
    }

    public string Namespace { get; }

    public string ServiceAccount { get; }

    /// <summary>The template's <c>ttlSecondsAfterFinished</c>; 0 if it has none.</summary>
    public int TtlSeconds { get; }

    /// <summary>Whether Kubernetes retries failed pods. If so, Sched does not retry a failed Job.</summary>
    public bool HasOwnRetries { get; }

    /// <summary>The fields that require <c>--allow-privileged</c>.</summary>
    public IReadOnlyList<string> Privileges { get; }

    /// <exception cref="FormatException">The payload is not a Job template.</exception>
    public static JobTemplate Parse(ReadOnlySpan<byte> payload)
    {
        try
        {
            return new JobTemplate(JsonFields.ParsePayload(payload) ?? []);
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            throw new FormatException($"The payload is not a Job template: {error.Message}", error);
        }
    }

    /// <summary>
    /// The name of an execution's Kubernetes Job. All attempts use the same name, so the API server itself prevents a
    /// second Job.
    /// </summary>
    public static string NameOf(JobContext job)
    {
        var source = (job.Schedule.Length > 0 ? job.Schedule : job.Type).Take(MaxPrefixCharacters);
        var prefix = string.Concat(
            source.Select(static letter => char.IsAsciiLetterOrDigit(letter) ? char.ToLowerInvariant(letter) : '-'));
        return $"{prefix}-{HashOf(job)}".TrimStart('-');
    }

    /// <summary>
    /// Identifies the submission of a job. It includes the payload's hash, because a restored cluster may assign a
    /// sequence number again.
    /// </summary>
    public static string SubmissionOf(JobContext job) =>
        string.Create(CultureInfo.InvariantCulture, $"{job.SequenceNumber}-{HashOf(job.Payload.Span)}");

    /// <summary>Builds the Kubernetes Job for a lease.</summary>
    public JsonObject ToJob(JobContext job)
    {
        var metadata = LabelsAndAnnotations(_json["metadata"]);
        metadata["name"] = NameOf(job);
        metadata["labels"]![KubernetesJob.ExecutionIdKey] = HashOf(job);
        metadata["labels"]![KubernetesJob.FencingTokenKey] = job.FencingToken.ToString(CultureInfo.InvariantCulture);
        metadata["annotations"]![KubernetesJob.ExecutionIdKey] = job.ExecutionId;
        metadata["annotations"]![KubernetesJob.SubmissionKey] = SubmissionOf(job);
        metadata["annotations"]!.AsObject().Remove(KubernetesJob.ReportedKey);

        var spec = _json["spec"]!.DeepClone();
        spec[TtlKey] = Math.Max(TtlSeconds, UnreportedTtlSeconds);
        if (!HasOwnRetries)
        {
            spec["backoffLimit"] = 0;
        }

        var template = spec["template"]!;
        template["metadata"] = LabelsAndAnnotations(template["metadata"]);
        var pod = template["spec"]!.AsObject();
        pod.Remove("serviceAccount");
        pod["serviceAccountName"] = ServiceAccount;
        pod["restartPolicy"] ??= "Never";
        foreach (var container in PodPrivileges.ContainersOf(pod))
        {
            AddVariables(container, job);
        }

        return new() { ["apiVersion"] = "batch/v1", ["kind"] = "Job", ["metadata"] = metadata, ["spec"] = spec };
    }

    private static string? Text(JsonNode? node) => (string?)node is { Length: > 0 } text ? text : null;

    private static string HashOf(JobContext job) => HashOf(Encoding.UTF8.GetBytes(job.ExecutionId));

    private static string HashOf(ReadOnlySpan<byte> bytes) =>
        Convert.ToHexStringLower(SHA256.HashData(bytes))[..HashCharacters];

    // Other metadata, such as owner references and finalizers, would let the template control the Job's deletion.
    private static JsonObject LabelsAndAnnotations(JsonNode? metadata) => new()
    {
        ["labels"] = metadata?["labels"]?.DeepClone() ?? new JsonObject(),
        ["annotations"] = metadata?["annotations"]?.DeepClone() ?? new JsonObject(),
    };

    // There is no attempt number or fencing token, because a pod outlives its lease. The variables come first, so that
    // the template's own variables can refer to them.
    private static void AddVariables(JsonNode container, JobContext job)
    {
        (string Name, string Value)[] variables =
        [
            ("SCHED_JOB_ID", job.Id),
            ("SCHED_EXECUTION_ID", job.ExecutionId),
            ("SCHED_SCHEDULED_FIRE_TIME", job.ScheduledFireTime is { } time ? TimeText.ShowWithOffset(time) : ""),
        ];
        var list = (container["env"] ??= new JsonArray()).AsArray();
        foreach (var (name, value) in variables.Where(static variable => variable.Value.Length > 0))
        {
            // Kubernetes replaces $(NAME) in a value with that variable, and $$ with $.
            var escaped = value.Replace("$", "$$", StringComparison.Ordinal);
            list.Insert(0, new JsonObject { ["name"] = name, ["value"] = escaped });
        }
    }
}
