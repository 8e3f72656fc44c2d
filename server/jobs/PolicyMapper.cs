using System.Text;
using Google.Protobuf.WellKnownTypes;
using Sched.Engine;
using Sched.V1;
using NamespaceLimits = Sched.Engine.NamespaceLimits;
using RetentionPolicy = Sched.Engine.RetentionPolicy;
using QueueLimits = Sched.Engine.QueueLimits;
using Rate = Sched.Engine.Rate;
using WireSpec = Sched.V1.JobSpec;

namespace Sched.Server.Jobs;

/// <summary>Maps job and queue policies between the API and the engine. The input is already validated.</summary>
internal static class PolicyMapper
{
    private const long DefaultRatePeriodMs = 1_000;

    /// <summary>Null if the job uses its queue's policy.</summary>
    /// <param name="job">The job.</param>
    /// <param name="inheritsAttempts">Whether a retry policy without attempts gets the queue's, and not 12.</param>
    public static RunPolicy? ToRunPolicy(WireSpec job, bool inheritsAttempts = false)
    {
        var isAtMostOnce = job.Delivery == V1.Delivery.AtMostOnce;
        if (job.Retry is null && job.RunTimeout is null && !isAtMostOnce)
        {
            return null;
        }

        var policy = job.Retry is null ? RunPolicy.Unset : ToRunPolicy(job.Retry);
        return policy with
        {
            MaxAttempts = inheritsAttempts ? job.Retry?.MaxAttempts ?? 0 : policy.MaxAttempts,
            RunTimeoutMs = ToRunTimeoutMs(job.RunTimeout),
            Delivery = isAtMostOnce ? Engine.Delivery.AtMostOnce : Engine.Delivery.AtLeastOnce,
        };
    }

    /// <summary>Converts a run timeout to milliseconds. 0 means the queue's default.</summary>
    public static long ToRunTimeoutMs(Duration? runTimeout) =>
        runTimeout is null ? 0
        : runTimeout.Seconds < 0 || runTimeout.Nanos < 0 ? RunPolicy.NoTimeoutMs
        : Times.ToMsRoundedUp(runTimeout);

    /// <summary>Converts a run timeout to its API form: null for the queue's default, and -1 ms for no limit.</summary>
    public static Duration? ToRunTimeoutDuration(long ms) =>
        ms == 0 ? null : Times.ToDuration(ms == RunPolicy.NoTimeoutMs ? -1 : ms);

    public static RunPolicy ToRunPolicy(RetryPolicy retry)
    {
        var hasBackoff = retry.Backoff is not null || retry.BackoffMax is not null;
        return new RunPolicy(
            retry.MaxAttempts == 0 ? Limits.DefaultMaxAttempts : retry.MaxAttempts,
            retry.Backoff is not null ? Times.ToMsOrMinusOne(retry.Backoff)
                : hasBackoff ? Limits.DefaultInitialBackoffMs : 0,
            retry.BackoffMax is not null ? Times.ToMsOrMinusOne(retry.BackoffMax)
                : hasBackoff ? Limits.DefaultMaxBackoffMs : 0)
        {
            Delays = retry.Delays.Count == 0
                ? default
                : new RetryDelays([.. retry.Delays.Select(Times.ToMsOrMinusOne)]),
            MaxAgeMs = retry.MaxAge is null ? 0 : Times.ToMsOrMinusOne(retry.MaxAge),
        };
    }

    /// <summary>
    /// The average time from a job's due time to its last attempt, if every attempt fails immediately.
    /// </summary>
    public static long ComputeRetryWindowMs(RunPolicy policy)
    {
        var delaysMs = Enumerable.Range(1, policy.EffectiveMaxAttempts - 1)
            .Sum(attempt => RunBackoff.ComputeMeanDelayMs(attempt, policy));
        return policy.MaxAgeMs == 0 ? delaysMs : Math.Min(delaysMs, policy.MaxAgeMs);
    }

    /// <summary>Null if the job uses its queue's retry policy.</summary>
    public static RetryPolicy? ToRetryMessage(RunPolicy policy)
    {
        if (policy is { MaxAttempts: 0, HasDelays: false, MaxAgeMs: 0 })
        {
            return null;
        }

        var retry = new RetryPolicy
        {
            MaxAttempts = policy.MaxAttempts,
            MaxAge = policy.MaxAgeMs == 0 ? null : Times.ToDuration(policy.MaxAgeMs),
        };
        if (policy.BackoffMs > 0 && policy.Delays.IsEmpty)
        {
            retry.Backoff = Times.ToDuration(policy.BackoffMs);
            retry.BackoffMax = Times.ToDuration(policy.BackoffMaxMs);
        }

        foreach (var ms in policy.Delays.DelaysMs)
        {
            retry.Delays.Add(Times.ToDuration(ms));
        }

        return retry;
    }

    public static JobQueueSettings ToJobQueueSettings(in QueueView queue) => new()
    {
        Retry = ToRetryMessage(queue.DefaultPolicy),
        RunTimeout = ToRunTimeoutDuration(queue.EffectivePolicy.RunTimeoutMs),
        Ordering = ToMessage(queue.Ordering),
    };

    public static Ordering ToMessage(KeyOrdering ordering) =>
        ordering == KeyOrdering.None ? Ordering.Unspecified : (Ordering)(ordering + 1);

    public static UniqueRule ToUniqueRule(UniqueKey unique, long owner) => new(
        Encoding.UTF8.GetBytes(unique.Key),
        unique.Scope == V1.UniqueScope.WhilePending ? Engine.UniqueScope.WhilePending : Engine.UniqueScope.WhileActive,
        unique.OnConflict switch
        {
            V1.UniqueConflict.ReturnExisting => Engine.UniqueConflict.ReturnExisting,
            V1.UniqueConflict.Replace => Engine.UniqueConflict.Replace,
            V1.UniqueConflict.Latest => Engine.UniqueConflict.Latest,
            _ => Engine.UniqueConflict.Reject,
        })
    {
        Version = unique.Version,
        Owner = owner,
    };

    public static UniqueKey? ToMessage(UniqueRule? unique) => unique is not { } rule ? null : new UniqueKey
    {
        Key = Encoding.UTF8.GetString(rule.Key.Span),
        Scope = rule.Scope == Engine.UniqueScope.WhilePending
            ? V1.UniqueScope.WhilePending
            : V1.UniqueScope.WhileActive,
        OnConflict = (V1.UniqueConflict)rule.OnConflict,
        Version = rule.Version,
    };

    public static QueueLimits ToQueueLimits(V1.QueueLimits? limits) => limits is null
        ? default
        : new QueueLimits(
            new RunLimit(limits.MaxConcurrency, ToEngineRate(limits.Rate)),
            new RunLimit(limits.MaxConcurrencyPerKey, ToEngineRate(limits.KeyRate)));

    public static NamespaceLimits ToNamespaceLimits(V1.NamespaceLimits? limits) => limits is null
        ? default
        : new NamespaceLimits(
            Math.Min(limits.Queues, Limits.MaxQueues),
            Math.Min(limits.Schedules, Limits.MaxSchedules),
            Math.Min(limits.Jobs, Limits.MaxLiveJobs),
            Math.Min(limits.Bytes, Limits.MaxPayloadBytesPerNamespace),
            Math.Min(limits.Submits, Limits.MaxJobsPerRatePeriod),
            Math.Min(limits.KeyOverrides, Limits.MaxKeySettings));

    /// <summary>Unset limits are returned as 0.</summary>
    public static V1.NamespaceLimits ToMessage(in NamespaceLimits limits) => new()
    {
        Queues = limits.Queues == Limits.MaxQueues ? 0 : limits.Queues,
        Schedules = limits.Schedules == Limits.MaxSchedules ? 0 : limits.Schedules,
        Jobs = limits.Jobs == Limits.MaxLiveJobs ? 0 : limits.Jobs,
        Bytes = limits.PayloadBytes == Limits.MaxPayloadBytesPerNamespace ? 0 : limits.PayloadBytes,
        Submits = limits.SubmitsPerSecond == Limits.MaxJobsPerRatePeriod ? 0 : limits.SubmitsPerSecond,
        KeyOverrides = limits.KeyOverrides == Limits.MaxKeySettings ? 0 : limits.KeyOverrides,
    };

    public static V1.QueueLimits? ToMessage(in QueueLimits limits) => limits == default ? null : new V1.QueueLimits
    {
        MaxConcurrency = limits.WholeQueue.MaxConcurrency,
        Rate = ToMessage(limits.WholeQueue.Rate),
        MaxConcurrencyPerKey = limits.PerKey.MaxConcurrency,
        KeyRate = ToMessage(limits.PerKey.Rate),
    };

    public static KeyOverride ToKeyOverride(KeyLimits? limits) => limits is null
        ? default
        : new KeyOverride(new RunLimit(limits.MaxConcurrency, ToEngineRate(limits.Rate)), limits.Weight);

    public static KeyLimits ToMessage(RunLimit limit, int weight) =>
        new() { MaxConcurrency = limit.MaxConcurrency, Rate = ToMessage(limit.Rate), Weight = weight };

    public static RetentionPolicy ToRetentionPolicy(V1.RetentionPolicy? retention) =>
        new(ToWholeHours(retention?.Succeeded), ToWholeHours(retention?.Failed));

    public static V1.RetentionPolicy ToMessage(in RetentionPolicy retention) => new()
    {
        Succeeded = Times.ToDuration(retention.GetRetentionHours(RunState.Succeeded) * RetentionPolicy.HourMs),
        Failed = Times.ToDuration(retention.GetRetentionHours(RunState.Dead) * RetentionPolicy.HourMs),
    };

    private static int ToWholeHours(Duration? span) =>
        span is null ? 0 : (int)(Times.ToMsOrMinusOne(span) / RetentionPolicy.HourMs);

    public static Rate ToEngineRate(V1.Rate? rate) => rate is null ? default : new Rate(
        rate.Count,
        rate.Period is null ? DefaultRatePeriodMs : Times.ToMsOrMinusOne(rate.Period),
        rate.Burst == 0 ? 1 : rate.Burst);

    private static V1.Rate? ToMessage(in Rate rate) => !rate.IsSet ? null : new V1.Rate
    {
        Count = rate.Count,
        Period = Times.ToDuration(rate.PeriodMs),
        Burst = rate.Burst,
    };
}
