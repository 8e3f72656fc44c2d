using System.Text;
using Google.Protobuf.Collections;
using Google.Protobuf.WellKnownTypes;
using Sched.Engine;

namespace Sched.Server.Requests;

/// <summary>Validates names, IDs, maps and ranges in requests. Methods return null for valid input.</summary>
internal static class FieldValidator
{
    /// <summary>The maximum message size that a node accepts.</summary>
    public const int MaxMessageBytes = 5 << 20;

    public static ApiError? ValidateName(string field, string name) => ToError(field, FieldRules.CheckName(name));

    /// <summary>A namespace must not contain '/', because execution IDs start with the namespace and a '/'.</summary>
    public static ApiError? ValidateNamespace(string field, string name) =>
        ValidateName(field, name)
        ?? (name.Contains('/', StringComparison.Ordinal) ? ApiErrors.InvalidField(field, "it contains a '/'.") : null);

    public static ApiError? ValidateId(string field, string id) =>
        ToError(field, FieldRules.CheckLine(id, FieldRanges.JobSpec.IdLength with { Min = 1 }));

    /// <summary>Validates the ID of a new job. It must not look like a server-generated ID.</summary>
    public static ApiError? ValidateNewJobId(string field, string id)
    {
        if (id.Length == 0)
        {
            return null;
        }

        return ValidateId(field, id)
            ?? (JobIds.TryGetSeq(Encoding.UTF8.GetBytes(id), out _)
                ? ApiErrors.InvalidField(field, "it looks like a server-generated ID. Choose another.")
                : null);
    }

    public static ApiError? ValidateKey(string field, string key) => ToError(field, FieldRules.CheckLine(key));

    /// <summary>Validates an optional time.</summary>
    public static ApiError? ValidateTime(string field, Timestamp? time) =>
        time is null || Times.IsValid(time) ? null : ApiErrors.InvalidField(field, "it is not a valid timestamp.");

    /// <summary>Validates a single line of text.</summary>
    public static ApiError? ValidateText(string field, string text, NumberRange length) =>
        ToError(field, FieldRules.CheckLine(text, length));

    /// <summary>Validates a number. Zero is accepted, because it means that the field was omitted.</summary>
    public static ApiError? ValidateRange(string field, long number, NumberRange range) =>
        ToError(field, range.Check(number));

    /// <summary>Validates an optional duration.</summary>
    public static ApiError? ValidateRange(string field, Duration? duration, DurationRange range) =>
        ToError(field, range.Check(duration));

    public static ApiError? ValidateMap(string field, MapField<string, string> map) =>
        ToError(field, FieldRules.CheckMap(map));

    /// <summary>
    /// Validates the headers that each of a job's follow-ups will have, including those that it inherits. A follow-up
    /// with too many could not submit children, which inherit them in turn.
    /// </summary>
    public static ApiError? ValidateFollowUpHeaders(string field, V1.JobSpec job) =>
        FindExcessHeaders(job, job.Headers) is { } excess
            ? ApiErrors.InvalidField(
                $"{field}.{excess.Path}",
                $"together with the headers that it inherits from its predecessor, {excess.Problem}")
            : null;

    private static (string Path, string Problem)? FindExcessHeaders(
        V1.JobSpec job, IReadOnlyDictionary<string, string> headers) =>
        FindExcessHeaders("on_success", job.OnSuccess, headers) ?? FindExcessHeaders("on_dead", job.OnDead, headers);

    private static (string Path, string Problem)? FindExcessHeaders(
        string field, V1.JobSpec? followUp, IReadOnlyDictionary<string, string> headers)
    {
        if (followUp is null)
        {
            return null;
        }

        if (followUp.Headers.Count > 0)
        {
            // The cluster's own headers are not inherited.
            var inherited = headers.Where(
                static each => !each.Key.StartsWith("sched-", StringComparison.OrdinalIgnoreCase));
            headers = followUp.Headers.Concat(inherited).DistinctBy(static each => each.Key, StringComparer.Ordinal)
                .ToDictionary(StringComparer.Ordinal);
            if (FieldRules.CheckMap(headers) is { } problem)
            {
                return ($"{field}.headers", problem);
            }
        }

        return FindExcessHeaders(followUp, headers) is { } excess ? ($"{field}.{excess.Path}", excess.Problem) : null;
    }

    private static ApiError? ToError(string field, string? problem) =>
        problem is null ? null : ApiErrors.InvalidField(field, problem);
}
