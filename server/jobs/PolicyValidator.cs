using Google.Protobuf.WellKnownTypes;
using Sched.Engine;
using Sched.V1;
using Enum = System.Enum;
using RetentionPolicy = Sched.Engine.RetentionPolicy;
using WireSpec = Sched.V1.JobSpec;

namespace Sched.Server.Jobs;

/// <summary>Validates job and queue policies in requests. Methods return null for valid input.</summary>
internal static class PolicyValidator
{
    private const long HourMs = RetentionPolicy.HourMs;
    private const long SecondMs = 1_000;
    private const long DayMs = 24 * 3_600 * SecondMs;
    private const long MaxBackoffMs = 30 * DayMs;
    private const long YearMs = 365 * DayMs;
    private const int MaxConcurrencyLimit = 1_000_000;

    public static ApiError? ValidateJobPolicy(string field, WireSpec job)
    {
        return ValidateEnum($"{field}.delivery", job.Delivery)
            | ValidateRetry($"{field}.retry", job.Retry)
            | ValidateDuration($"{field}.start_deadline", job.StartDeadline, 1, YearMs, "1 ms to 1 year")
            | ValidateRunTimeout($"{field}.run_timeout", job.RunTimeout)
            | ValidateUniqueKey($"{field}.unique", job.Unique);
    }

    public static ApiError? ValidateRetry(string field, RetryPolicy? retry)
    {
        if (retry is null)
        {
            return null;
        }

        return ValidateRange($"{field}.max_attempts", retry.MaxAttempts, Limits.MaxAllowedAttempts)
            | ValidateDuration($"{field}.max_age", retry.MaxAge, SecondMs, YearMs, "1 s to 1 year")
            | (retry.Delays.Count > 0 ? ValidateRetryDelays(field, retry) : ValidateBackoff(field, retry));
    }

    public static ApiError? ValidateRunTimeout(string field, Duration? runTimeout) =>
        PolicyMapper.ToRunTimeoutMs(runTimeout) == RunPolicy.NoTimeoutMs
            ? null
            : ValidateDuration(
                field, runTimeout, Limits.MinRunTimeoutMs, Limits.MaxRunTimeoutMs,
                "1 s to 7 days, or 'none' (a negative duration) for no limit");

    public static ApiError? ValidateScheduleInterval(string field, Duration? interval) =>
        ValidateDuration(field, interval, 1, Limits.MaxScheduleIntervalFloorMs, "1 ms to 1 day");

    public static ApiError? ValidateQueueLimits(string field, V1.QueueLimits? limits)
    {
        if (limits is null)
        {
            return null;
        }

        return ValidateConcurrency($"{field}.max_concurrency", limits.MaxConcurrency)
            | ValidateConcurrency($"{field}.max_concurrency_per_key", limits.MaxConcurrencyPerKey)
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
            : ValidateRange($"{field}.max_concurrency", limits.MaxConcurrency, MaxConcurrencyLimit)
                | ValidateRate($"{field}.rate", limits.Rate)
                | ValidateRange($"{field}.weight", limits.Weight, Limits.MaxKeyWeight);

    public static ApiError? ValidateMaxHandlerPause(string field, Duration? pause) =>
        ValidateDuration(field, pause, Limits.MinHandlerPauseMs, Limits.MaxHandlerPauseMs, "1 s to 7 days");

    public static ApiError? ValidateRetention(string field, V1.RetentionPolicy? retention) => retention is null
        ? null
        : ValidateWholeHours($"{field}.succeeded", retention.Succeeded)
            | ValidateWholeHours($"{field}.failed", retention.Failed);

    public static ApiError? ValidateAging(string field, Duration? aging) =>
        ValidateDuration(field, aging, SecondMs, Limits.MaxPriorityAgingMs, "1 s to 7 days");

    public static ApiError? ValidateVersion(string field, long version) => version >= 0
        ? null
        : ApiErrors.InvalidField(field, $"it is {version}, but must be at least 1, or 0 for no version.");

    public static ApiError? ValidateEnum<T>(string field, T value)
        where T : struct, Enum =>
        Enum.IsDefined(value) ? null : ApiErrors.InvalidField(field, "the value is not recognized.");

    /// <summary>
    /// Checks that a number is between 1 and the maximum. Zero is also accepted, because it means that the field was
    /// omitted.
    /// </summary>
    public static ApiError? ValidateRange(string field, int number, int max) => number >= 0 && number <= max
        ? null
        : ApiErrors.InvalidField(field, $"it must be between 1 and {max}.");

    public static ApiError? ValidateDuration(string field, Duration? duration, long minMs, long maxMs, string range) =>
        duration is null || (Times.ToMsOrMinusOne(duration) is var ms && ms >= minMs && ms <= maxMs)
            ? null
            : ApiErrors.InvalidField(field, $"it must be {range}.");

    private static ApiError? ValidateNotNegative(string field, long number) => number >= 0
        ? null
        : ApiErrors.InvalidField(field, "it must be at least 1, or 0 to leave it unchanged.");

    private static ApiError? ValidateWholeHours(string field, Duration? duration) =>
        duration is null || (Times.ToMsOrMinusOne(duration) is var ms && ms % HourMs == 0
            && ms / HourMs is >= 1 and <= Limits.MaxRetentionHours)
            ? null
            : ApiErrors.InvalidField(field, "it must be a whole number of hours, from 1 hour to 366 days.");

    private static ApiError? ValidateBackoff(string field, RetryPolicy retry)
    {
        if (retry.Backoff is null && retry.BackoffMax is null)
        {
            return null;
        }

        var policy = PolicyMapper.ToRunPolicy(retry);
        if (policy.BackoffMs is < 1 or > MaxBackoffMs)
        {
            return ApiErrors.InvalidField($"{field}.backoff", "it must be between 1 ms and 30 days.");
        }

        return policy.BackoffMaxMs < policy.BackoffMs || policy.BackoffMaxMs > MaxBackoffMs
            ? ApiErrors.InvalidField($"{field}.backoff_max", "it must be at least the backoff and at most 30 days.")
            : null;
    }

    private static ApiError? ValidateRetryDelays(string field, RetryPolicy retry)
    {
        if (retry.Backoff is not null || retry.BackoffMax is not null)
        {
            return ApiErrors.InvalidField($"{field}.delays", "set either explicit delays or a backoff, not both.");
        }

        if (retry.Delays.Count > Limits.MaxRetryDelayCount)
        {
            return ApiErrors.InvalidField(
                $"{field}.delays", $"the limit is {Limits.MaxRetryDelayCount}; the last one repeats.");
        }

        return retry.Delays
            .Select((delay, i) => ValidateDuration($"{field}.delays[{i}]", delay, 1, MaxBackoffMs, "1 ms to 30 days"))
            .FirstOrDefault(error => error is not null);
    }

    private static ApiError? ValidateUniqueKey(string field, UniqueKey? unique)
    {
        if (unique is null)
        {
            return null;
        }

        return FieldValidator.ValidateName($"{field}.key", unique.Key)
            | ValidateEnum($"{field}.scope", unique.Scope)
            | ValidateEnum($"{field}.on_conflict", unique.OnConflict)
            | ValidateVersion($"{field}.version", unique.Version)
            | (unique is { Version: > 0, OnConflict: not V1.UniqueConflict.Latest }
                ? ApiErrors.InvalidField($"{field}.version", "it requires on_conflict = LATEST.")
                : null);
    }

    private static ApiError? ValidateConcurrency(string field, int concurrency) =>
        concurrency is < 0 or > MaxConcurrencyLimit
            ? ApiErrors.InvalidField(field, $"it must be between 1 and {MaxConcurrencyLimit}, or 0 for no limit.")
            : null;

    private static ApiError? ValidateRate(string field, V1.Rate? rate)
    {
        if (rate is null)
        {
            return null;
        }

        if (rate.Count is < 1 or > Limits.MaxJobsPerRatePeriod)
        {
            return ApiErrors.InvalidField(
                $"{field}.count",
                $"it must be between 1 and {Limits.MaxJobsPerRatePeriod}. For no limit, omit the rate.");
        }

        if (rate.Burst is < 0 or > Limits.MaxJobsPerRatePeriod)
        {
            return ApiErrors.InvalidField($"{field}.burst", $"it must be between 1 and {Limits.MaxJobsPerRatePeriod}.");
        }

        if (ValidateDuration($"{field}.period", rate.Period, 1, Limits.MaxRatePeriodMs, "1 ms to 1 day") is { } error)
        {
            return error;
        }

        var rule = PolicyMapper.ToEngineRate(rate);
        return rule.Burst * rule.PeriodMs / rule.Count > MaxBackoffMs
            ? ApiErrors.InvalidField($"{field}.burst", "it would take more than 30 days to refill.")
            : null;
    }
}
