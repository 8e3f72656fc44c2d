using Sched.Wire.Api;
using JobRanges = Sched.FieldRanges.JobSpec;
using RetryRanges = Sched.FieldRanges.RetryPolicy;

namespace Sched.Sdk.Internal;

/// <summary>
/// Applies the cluster's rules for the form of a job. <c>OutboxValidationTests</c> compares it with a node's rules.
/// </summary>
internal static class JobValidator
{
    private const int MaxFollowUpMetadataBytes = 16 * 1_024;

    // A node measures a follow-up in its storage format, which is at most this much larger than the protobuf message.
    private const int FollowUpOverheadBytes = 32;

    private const long DefaultBackoffMs = 1_000;
    private const long DefaultBackoffMaxMs = 3_600_000;
    private const string GeneratedIdPrefix = "53636865-6400-8000-8000-";

    /// <summary>Validates a job and its follow-ups.</summary>
    /// <param name="errors">Receives the invalid fields.</param>
    /// <param name="job">The job. Its nesting depth has been checked.</param>
    /// <param name="path">The prefix of the field names: empty, or a path that ends with a dot.</param>
    /// <exception cref="SchedException"><see cref="ErrorReasons.PayloadTooLarge"/>.</exception>
    public static void Validate(FieldErrors errors, V1.JobSpec job, string path = "")
    {
        var followUps = ListFollowUps(job, path).ToList();
        var followUpPayloadBytes = followUps.Sum(static each => each.Job.Payload.Length);
        var (bytes, maxBytes) = (job.Payload.Length + followUpPayloadBytes, JobRanges.PayloadLength.Max);
        if (bytes > maxBytes)
        {
            throw new SchedException(
                ErrorCode.InvalidArgument,
                ErrorReasons.PayloadTooLarge,
                $"The payload has {bytes} bytes, including follow-ups; the maximum is {maxBytes}. Store the "
                + "data elsewhere, and put a reference to it in the job.");
        }

        var field = job.OnSuccess is null ? $"{path}on_dead" : $"{path}on_success";
        var metadataBytes = (job.OnSuccess?.CalculateSize() ?? 0) + (job.OnDead?.CalculateSize() ?? 0)
            + (followUps.Count * FollowUpOverheadBytes) - followUpPayloadBytes;
        errors.AddIf(
            followUps.Count > Nesting.MaxTotalFollowUps, field,
            $"the job has {followUps.Count} follow-ups; the limit is {Nesting.MaxTotalFollowUps}.");
        errors.AddIf(
            metadataBytes > MaxFollowUpMetadataBytes, field,
            $"the follow-up jobs have {metadataBytes} bytes excluding payloads; the limit is "
            + $"{MaxFollowUpMetadataBytes}.");
        ValidateId(errors, job, $"{path}id");
        ValidateFields(errors, job, path);
        if (job.After is { } after)
        {
            ValidateDependencies(errors, after, $"{path}after");
        }

        foreach (var (next, nextPath) in followUps)
        {
            errors.AddIf(next.Id.Length > 0, $"{nextPath}id", "it must be empty: the cluster assigns the job's ID.");
            errors.AddIf(
                next.Batch.Length > 0, $"{nextPath}batch", "it must be empty: it joins its predecessor's batch.");
            errors.AddIf(
                next.Unique is { Version: not 0 }, $"{nextPath}unique.version", "a follow-up cannot have a version.");
            RejectDependencies(errors, next, nextPath, "a follow-up");
            ValidateFields(errors, next, nextPath);
        }
    }

    /// <summary>Rejects the dependencies of a job that is not submitted directly.</summary>
    public static void RejectDependencies(FieldErrors errors, V1.JobSpec job, string path, string kind) =>
        errors.AddIf(job.After is not null, $"{path}after", $"{kind} cannot wait for other jobs. Remove it.");

    private static void ValidateDependencies(FieldErrors errors, V1.Dependencies after, string field)
    {
        var count = after.Jobs.Count + after.Batches.Count;
        var range = FieldRanges.Dependencies.JobsLength with { Min = 1 };
        errors.AddIf(!range.Contains(count), field, $"it has {count} jobs and batches; it must have {range}.");
        errors.CheckEnum($"{field}.on_failure", after.OnFailure);
        ValidateNames(errors, after.Jobs, $"{field}.jobs");
        ValidateNames(errors, after.Batches, $"{field}.batches");
    }

    private static void ValidateNames(FieldErrors errors, IEnumerable<string> names, string field)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (var name in names)
        {
            errors.Add(field, FieldRules.CheckName(name));
            errors.AddIf(!seen.Add(name), field, $"it lists '{name}' twice. Remove one.");
        }
    }

    private static IEnumerable<(V1.JobSpec Job, string Path)> ListFollowUps(V1.JobSpec job, string path) =>
        ListWithFollowUps(job.OnSuccess, $"{path}on_success.").Concat(ListWithFollowUps(job.OnDead, $"{path}on_dead."));

    private static IEnumerable<(V1.JobSpec Job, string Path)> ListWithFollowUps(V1.JobSpec? job, string path) =>
        job is null ? [] : ListFollowUps(job, path).Prepend((job, path));

    private static void ValidateId(FieldErrors errors, V1.JobSpec job, string field)
    {
        var id = job.Batch.Length == 0 ? job.Id : $"{job.Batch}/{job.Id}";
        errors.Add(field, FieldRules.CheckLine(id, JobRanges.IdLength));
        errors.AddIf(job.Batch.Length > 0 && job.Id.Length == 0, field, "a job in a batch requires an ID.");
        errors.AddIf(
            id.StartsWith(GeneratedIdPrefix, StringComparison.Ordinal) && Guid.TryParseExact(id, "D", out _), field,
            "it looks like a server-generated ID. Choose another.");
    }

    private static void ValidateFields(FieldErrors errors, V1.JobSpec job, string path)
    {
        errors.Add($"{path}type", FieldRules.CheckName(job.Type));
        errors.Add($"{path}queue", FieldRules.CheckLine(job.Queue));
        errors.Add($"{path}key", FieldRules.CheckLine(job.Key));
        errors.Add($"{path}content_type", FieldRules.CheckLine(job.ContentType));
        errors.Add($"{path}headers", FieldRules.CheckMap(job.Headers));
        errors.Add($"{path}labels", FieldRules.CheckMap(job.Labels));
        errors.Add($"{path}runbook", FieldRules.CheckLine(job.Runbook, JobRanges.RunbookLength));
        errors.Add($"{path}priority", JobRanges.Priority.Check(job.Priority));
        errors.Add($"{path}start_deadline", JobRanges.StartDeadline.Check(job.StartDeadline));
        if (job.RunTimeout is { Seconds: >= 0, Nanos: >= 0 } timeout)
        {
            errors.Add($"{path}run_timeout", JobRanges.RunTimeout.Check(timeout));
        }

        if (job.Retry is { } retry)
        {
            ValidateRetry(errors, retry, $"{path}retry.");
        }

        if (job.Unique is { } unique)
        {
            errors.Add($"{path}unique.key", FieldRules.CheckLine(unique.Key, FieldRanges.UniqueKey.KeyLength));
            errors.CheckEnum($"{path}unique.scope", unique.Scope);
            errors.CheckEnum($"{path}unique.on_conflict", unique.OnConflict);
        }
    }

    private static void ValidateRetry(FieldErrors errors, V1.RetryPolicy retry, string path)
    {
        errors.Add($"{path}max_attempts", RetryRanges.MaxAttempts.Check(retry.MaxAttempts));
        errors.Add($"{path}max_age", RetryRanges.MaxAge.Check(retry.MaxAge));
        errors.Add($"{path}backoff", RetryRanges.Backoff.Check(retry.Backoff));
        var backoffMs = retry.Backoff is null ? DefaultBackoffMs : DurationRange.ToMs(retry.Backoff);
        var backoffMaxMs = retry.BackoffMax is null ? DefaultBackoffMaxMs : DurationRange.ToMs(retry.BackoffMax);
        errors.Add($"{path}backoff_max", RetryRanges.BackoffMax.Check(retry.BackoffMax)
            ?? (backoffMaxMs < backoffMs ? "it must be at least the backoff." : null));
        errors.AddIf(
            retry.Delays.Count > RetryRanges.DelaysLength.Max, $"{path}delays",
            $"the limit is {RetryRanges.DelaysLength.Max}; the last one repeats.");
        foreach (var (i, delay) in retry.Delays.Index())
        {
            errors.Add($"{path}delays[{i}]", RetryRanges.Delays.Check(delay));
        }
    }
}
