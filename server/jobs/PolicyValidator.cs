using Google.Protobuf.WellKnownTypes;
using Sched.Engine;
using Sched.V1;
using static Sched.Server.Requests.FieldValidator;
using Enum = System.Enum;
using RetentionPolicy = Sched.Engine.RetentionPolicy;
using WireSpec = Sched.V1.JobSpec;

namespace Sched.Server.Jobs;

/// <summary>Validates job and queue policies in requests. Methods return null for valid input.</summary>
internal static class PolicyValidator
{
    private const long HourMs = RetentionPolicy.HourMs;
    private const long MaxRefillMs = 30 * 24 * HourMs;

    public static ApiError? ValidateJobPolicy(string field, WireSpec job)
    {
        return ValidateEnum($"{field}.delivery", job.Delivery)
            | ValidateRetry($"{field}.retry", job.Retry)
            | ValidateRange($"{field}.start_deadline", job.StartDeadline, FieldRanges.JobSpec.StartDeadline)
            | ValidateRunTimeout($"{field}.run_timeout", job.RunTimeout)
            | ValidateUniqueKey($"{field}.unique", job.Unique);
    }

    public static ApiError? ValidateRetry(string field, RetryPolicy? retry)
    {
        if (retry is null)
        {
            return null;
        }

        return ValidateRange($"{field}.max_attempts", retry.MaxAttempts, FieldRanges.RetryPolicy.MaxAttempts)
            | ValidateRange($"{field}.max_age", retry.MaxAge, FieldRanges.RetryPolicy.MaxAge)
            | (retry.Delays.Count > 0 ? ValidateRetryDelays(field, retry) : ValidateBackoff(field, retry));
    }

    public static ApiError? ValidateRunTimeout(string field, Duration? runTimeout) =>
        PolicyMapper.ToRunTimeoutMs(runTimeout) == RunPolicy.NoTimeoutMs
        || FieldRanges.JobSpec.RunTimeout.Check(runTimeout) is null
            ? null
            : ApiErrors.InvalidField(
                field,
                $"it must be from {FieldRanges.JobSpec.RunTimeout}, or 'none' (a negative duration) for no limit.");

    public static ApiError? ValidateQueueLimits(string field, V1.QueueLimits? limits)
    {
        if (limits is null)
        {
            return null;
        }

        return ValidateRange($"{field}.max_concurrency", limits.MaxConcurrency, FieldRanges.QueueLimits.MaxConcurrency)
            | ValidateRange(
                $"{field}.max_concurrency_per_key", limits.MaxConcurrencyPerKey,
                FieldRanges.QueueLimits.MaxConcurrencyPerKey)
            | ValidateRate($"{field}.rate", limits.Rate)
            | ValidateRate($"{field}.key_rate", limits.KeyRate);
    }

    public static ApiError? ValidateNamespaceLimits(string field, V1.NamespaceLimits? limits) => limits is null
        ? null
        : ValidateNotNegative($"{field}.queues", limits.Queues)
            | ValidateNotNegative($"{field}.schedules", limits.Schedules)
            | ValidateNotNegative($"{field}.jobs", limits.Jobs)
            | ValidateNotNegative($"{field}.bytes", limits.Bytes)
            | ValidateNotNegative($"{field}.submits", limits.Submits)
            | ValidateNotNegative($"{field}.key_overrides", limits.KeyOverrides);

    public static ApiError? ValidateKeyLimits(string field, KeyLimits? limits) =>
        limits is null or { MaxConcurrency: 0, Rate: null, Weight: 0 }
            ? ApiErrors.InvalidField(
                field, "set max_concurrency, rate or weight. To remove an override, use DeleteKeyOverride.")
            : ValidateRange($"{field}.max_concurrency", limits.MaxConcurrency, FieldRanges.KeyLimits.MaxConcurrency)
                | ValidateRate($"{field}.rate", limits.Rate)
                | ValidateRange($"{field}.weight", limits.Weight, FieldRanges.KeyLimits.Weight);

    public static ApiError? ValidateRetention(string field, V1.RetentionPolicy? retention) => retention is null
        ? null
        : ValidateWholeHours($"{field}.succeeded", retention.Succeeded, FieldRanges.RetentionPolicy.Succeeded)
            | ValidateWholeHours($"{field}.failed", retention.Failed, FieldRanges.RetentionPolicy.Failed);

    public static ApiError? ValidateVersion(string field, long version) => version >= 0
        ? null
        : ApiErrors.InvalidField(field, $"it is {version}, but must be at least 1, or 0 for no version.");

    public static ApiError? ValidateEnum<T>(string field, T value)
        where T : struct, Enum =>
        Enum.IsDefined(value) ? null : ApiErrors.InvalidField(field, "the value is not recognized.");

    private static ApiError? ValidateNotNegative(string field, long number) => number >= 0
        ? null
        : ApiErrors.InvalidField(field, "it must be at least 1, or 0 to leave it unchanged.");

    private static ApiError? ValidateWholeHours(string field, Duration? duration, DurationRange range) =>
        duration is null || (Times.ToMsOrMinusOne(duration) is var ms && ms % HourMs == 0 && range.ContainsMs(ms))
            ? null
            : ApiErrors.InvalidField(field, $"it must be a whole number of hours, from {range}.");

    private static ApiError? ValidateBackoff(string field, RetryPolicy retry)
    {
        if (retry.Backoff is null && retry.BackoffMax is null)
        {
            return null;
        }

        var policy = PolicyMapper.ToRunPolicy(retry);
        return ValidateRange($"{field}.backoff", retry.Backoff, FieldRanges.RetryPolicy.Backoff)
            ?? ValidateRange($"{field}.backoff_max", retry.BackoffMax, FieldRanges.RetryPolicy.BackoffMax)
            ?? (policy.BackoffMaxMs < policy.BackoffMs
                ? ApiErrors.InvalidField($"{field}.backoff_max", "it must be at least the backoff.")
                : null);
    }

    private static ApiError? ValidateRetryDelays(string field, RetryPolicy retry)
    {
        if (retry.Backoff is not null || retry.BackoffMax is not null)
        {
            return ApiErrors.InvalidField($"{field}.delays", "set either explicit delays or a backoff, not both.");
        }

        if (retry.Delays.Count > FieldRanges.RetryPolicy.DelaysLength.Max)
        {
            return ApiErrors.InvalidField(
                $"{field}.delays", $"the limit is {FieldRanges.RetryPolicy.DelaysLength.Max}; the last one repeats.");
        }

        return retry.Delays
            .Select((delay, i) => ValidateRange($"{field}.delays[{i}]", delay, FieldRanges.RetryPolicy.Delays))
            .FirstOrDefault(error => error is not null);
    }

    private static ApiError? ValidateUniqueKey(string field, UniqueKey? unique)
    {
        if (unique is null)
        {
            return null;
        }

        return ValidateText($"{field}.key", unique.Key, FieldRanges.UniqueKey.KeyLength)
            | ValidateEnum($"{field}.scope", unique.Scope)
            | ValidateEnum($"{field}.on_conflict", unique.OnConflict)
            | ValidateVersion($"{field}.version", unique.Version)
            | (unique is { Version: > 0, OnConflict: not V1.UniqueConflict.Latest }
                ? ApiErrors.InvalidField($"{field}.version", "it requires on_conflict = LATEST.")
                : null);
    }

    private static ApiError? ValidateRate(string field, V1.Rate? rate)
    {
        if (rate is null)
        {
            return null;
        }

        if (!FieldRanges.Rate.Count.Contains(rate.Count))
        {
            return ApiErrors.InvalidField(
                $"{field}.count", $"it must be from {FieldRanges.Rate.Count}. For no limit, omit the rate.");
        }

        if ((ValidateRange($"{field}.burst", rate.Burst, FieldRanges.Rate.Burst)
            ?? ValidateRange($"{field}.period", rate.Period, FieldRanges.Rate.Period)) is { } error)
        {
            return error;
        }

        var rule = PolicyMapper.ToEngineRate(rate);
        return rule.Burst * rule.PeriodMs / rule.Count > MaxRefillMs
            ? ApiErrors.InvalidField($"{field}.burst", "it would take more than 30 days to refill.")
            : null;
    }
}
