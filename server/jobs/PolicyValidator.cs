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
    private const long BackoffMsMax = 30 * DayMs;
    private const long YearMs = 365 * DayMs;
    private const int InFlightMax = 1_000_000;

    public static ApiError? Job(string field, WireSpec job)
    {
        return Known($"{field}.delivery", job.Delivery)
            | Retry($"{field}.retry", job.Retry)
            | Span($"{field}.start_deadline", job.StartDeadline, 1, YearMs, "1 ms to 1 year")
            | RunTimeout($"{field}.run_timeout", job.RunTimeout)
            | Unique($"{field}.unique", job.Unique);
    }

    public static ApiError? Retry(string field, RetryPolicy? retry)
    {
        if (retry is null)
        {
            return null;
        }

        return Number($"{field}.max_attempts", retry.MaxAttempts, Limits.MaxAttemptsMax)
            | Span($"{field}.max_age", retry.MaxAge, SecondMs, YearMs, "1 s to 1 year")
            | (retry.Delays.Count > 0 ? Delays(field, retry) : Backoff(field, retry));
    }

    public static ApiError? RunTimeout(string field, Duration? runTimeout) =>
        PolicyMapper.RunTimeoutOf(runTimeout) == RunPolicy.NoLimitMs
            ? null
            : Span(
                field, runTimeout, Limits.RunTimeoutMsMin, Limits.RunTimeoutMsMax,
                "1 s to 7 days, or 'none' (a negative duration) for no limit");

    public static ApiError? ScheduleInterval(string field, Duration? interval) =>
        Span(field, interval, 1, Limits.ScheduleIntervalMsMax, "1 ms to 1 day");

    public static ApiError? QueueLimits(string field, V1.QueueLimits? limits)
    {
        if (limits is null)
        {
            return null;
        }

        return InFlight($"{field}.max_concurrency", limits.MaxConcurrency)
            | InFlight($"{field}.max_concurrency_per_key", limits.MaxConcurrencyPerKey)
            | Rate($"{field}.rate", limits.Rate)
            | Rate($"{field}.key_rate", limits.KeyRate);
    }

    public static ApiError? NamespaceLimits(string field, V1.NamespaceLimits? limits) => limits is null
        ? null
        : NotNegative($"{field}.queues", limits.Queues)
            | NotNegative($"{field}.schedules", limits.Schedules)
            | NotNegative($"{field}.jobs", limits.Jobs)
            | NotNegative($"{field}.bytes", limits.Bytes)
            | NotNegative($"{field}.submits", limits.Submits);

    public static ApiError? History(string field, V1.RetentionPolicy? history) => history is null
        ? null
        : Hours($"{field}.succeeded", history.Succeeded) | Hours($"{field}.failed", history.Failed);

    public static ApiError? Aging(string field, Duration? aging) =>
        Span(field, aging, SecondMs, Limits.AgingMsMax, "1 s to 7 days");

    public static ApiError? Version(string field, long version) => version >= 0
        ? null
        : ApiErrors.InvalidField(field, $"it is {version}, but must be at least 1, or 0 for no version.");

    public static ApiError? Known<T>(string field, T value)
        where T : struct, Enum =>
        Enum.IsDefined(value) ? null : ApiErrors.InvalidField(field, "the value is not recognized.");

    /// <summary>
    /// Checks that a number is between 1 and the maximum. Zero is also accepted, because it means that the field was
    /// omitted.
    /// </summary>
    public static ApiError? Number(string field, int number, int max) => number >= 0 && number <= max
        ? null
        : ApiErrors.InvalidField(field, $"it must be between 1 and {max}.");

    public static ApiError? Span(string field, Duration? span, long minMs, long maxMs, string range) =>
        span is null || (Times.BoundedMs(span) is var ms && ms >= minMs && ms <= maxMs)
            ? null
            : ApiErrors.InvalidField(field, $"it must be {range}.");

    private static ApiError? NotNegative(string field, long number) => number >= 0
        ? null
        : ApiErrors.InvalidField(field, "it must be at least 1, or 0 to leave it unchanged.");

    private static ApiError? Hours(string field, Duration? span) =>
        span is null || (Times.BoundedMs(span) is var ms && ms % HourMs == 0
            && ms / HourMs is >= 1 and <= Limits.KeptHoursMax)
            ? null
            : ApiErrors.InvalidField(field, "it must be a whole number of hours, from 1 hour to 366 days.");

    private static ApiError? Backoff(string field, RetryPolicy retry)
    {
        if (retry.Backoff is null && retry.BackoffMax is null)
        {
            return null;
        }

        var policy = PolicyMapper.PolicyOf(retry);
        if (policy.BackoffMs is < 1 or > BackoffMsMax)
        {
            return ApiErrors.InvalidField($"{field}.backoff", "it must be between 1 ms and 30 days.");
        }

        return policy.BackoffMaxMs < policy.BackoffMs || policy.BackoffMaxMs > BackoffMsMax
            ? ApiErrors.InvalidField($"{field}.backoff_max", "it must be at least the backoff and at most 30 days.")
            : null;
    }

    private static ApiError? Delays(string field, RetryPolicy retry)
    {
        if (retry.Backoff is not null || retry.BackoffMax is not null)
        {
            return ApiErrors.InvalidField($"{field}.delays", "set either explicit delays or a backoff, not both.");
        }

        if (retry.Delays.Count > Limits.DelaysMax)
        {
            return ApiErrors.InvalidField($"{field}.delays", $"the limit is {Limits.DelaysMax}; the last one repeats.");
        }

        return retry.Delays
            .Select((pause, i) => Span($"{field}.delays[{i}]", pause, 1, BackoffMsMax, "1 ms to 30 days"))
            .FirstOrDefault(error => error is not null);
    }

    private static ApiError? Unique(string field, UniqueKey? unique)
    {
        if (unique is null)
        {
            return null;
        }

        return FieldValidator.Name($"{field}.key", unique.Key)
            | Known($"{field}.scope", unique.Scope)
            | Known($"{field}.on_conflict", unique.OnConflict)
            | Version($"{field}.version", unique.Version)
            | (unique is { Version: > 0, OnConflict: not V1.UniqueConflict.Latest }
                ? ApiErrors.InvalidField($"{field}.version", "it requires on_conflict = LATEST.")
                : null);
    }

    private static ApiError? InFlight(string field, int inFlight) => inFlight is < 0 or > InFlightMax
        ? ApiErrors.InvalidField(field, $"it must be between 1 and {InFlightMax}, or 0 for no limit.")
        : null;

    private static ApiError? Rate(string field, V1.Rate? rate)
    {
        if (rate is null)
        {
            return null;
        }

        if (rate.Count is < 1 or > Limits.RateMax)
        {
            return ApiErrors.InvalidField(
                $"{field}.count", $"it must be between 1 and {Limits.RateMax}. For no limit, omit the rate.");
        }

        if (rate.Burst is < 0 or > Limits.RateMax)
        {
            return ApiErrors.InvalidField($"{field}.burst", $"it must be between 1 and {Limits.RateMax}.");
        }

        if (Span($"{field}.period", rate.Period, 1, Limits.RatePeriodMsMax, "1 ms to 1 day") is { } error)
        {
            return error;
        }

        var rule = PolicyMapper.RateOf(rate);
        return rule.Burst * rule.PeriodMs / rule.Count > BackoffMsMax
            ? ApiErrors.InvalidField($"{field}.burst", "it would take more than 30 days to refill.")
            : null;
    }
}
