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
    private const long RatePeriodMsDefault = 1_000;

    /// <summary>Null if the job uses its queue's policy.</summary>
    public static RunPolicy? PolicyOf(WireSpec job)
    {
        var isAtMostOnce = job.Delivery == V1.Delivery.AtMostOnce;
        if (job.Retry is null && job.RunTimeout is null && !isAtMostOnce)
        {
            return null;
        }

        return (job.Retry is null ? RunPolicy.Unset : PolicyOf(job.Retry)) with
        {
            RunTimeoutMs = RunTimeoutOf(job.RunTimeout),
            Delivery = isAtMostOnce ? Engine.Delivery.AtMostOnce : Engine.Delivery.AtLeastOnce,
        };
    }

    /// <summary>Converts a run timeout to milliseconds. 0 means the queue's default.</summary>
    public static long RunTimeoutOf(Duration? runTimeout) =>
        runTimeout is null ? 0
        : runTimeout.Seconds < 0 || runTimeout.Nanos < 0 ? RunPolicy.NoLimitMs
        : Times.CeilingMs(runTimeout);

    /// <summary>Converts a run timeout to its API form: null for the queue's default, and -1 ms for no limit.</summary>
    public static Duration? ToRunTimeout(long ms) =>
        ms == 0 ? null : Times.ToDuration(ms == RunPolicy.NoLimitMs ? -1 : ms);

    public static RunPolicy PolicyOf(RetryPolicy retry)
    {
        var hasBackoff = retry.Backoff is not null || retry.BackoffMax is not null;
        return new RunPolicy(
            retry.MaxAttempts == 0 ? Limits.MaxAttemptsDefault : retry.MaxAttempts,
            retry.Backoff is not null ? Times.BoundedMs(retry.Backoff) : hasBackoff ? Limits.BackoffMsDefault : 0,
            retry.BackoffMax is not null ? Times.BoundedMs(retry.BackoffMax)
                : hasBackoff ? Limits.BackoffMsMaxDefault : 0)
        {
            Delays = retry.Delays.Count == 0 ? default : new RetryDelays([.. retry.Delays.Select(Times.BoundedMs)]),
            MaxAgeMs = retry.MaxAge is null ? 0 : Times.BoundedMs(retry.MaxAge),
        };
    }

    /// <summary>
    /// The average time from a job's due time to its last attempt, if every attempt fails immediately.
    /// </summary>
    public static long TriedMs(RunPolicy policy)
    {
        var delaysMs = Enumerable.Range(1, policy.AttemptsMax - 1).Sum(attempt => RunBackoff.MeanMs(attempt, policy));
        return policy.MaxAgeMs == 0 ? delaysMs : Math.Min(delaysMs, policy.MaxAgeMs);
    }

    /// <summary>Null if the job uses its queue's retry policy.</summary>
    public static RetryPolicy? ToRetry(RunPolicy policy)
    {
        if (policy.MaxAttempts == 0)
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

        foreach (var ms in policy.Delays.Ms)
        {
            retry.Delays.Add(Times.ToDuration(ms));
        }

        return retry;
    }

    public static UniqueRule UniqueOf(UniqueKey unique, long owner) => new(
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

    public static QueueLimits LimitsOf(V1.QueueLimits? limits) => limits is null
        ? default
        : new QueueLimits(
            new RunLimit(limits.MaxConcurrency, RateOf(limits.Rate)),
            new RunLimit(limits.MaxConcurrencyPerKey, RateOf(limits.KeyRate)));

    public static NamespaceLimits NamespaceLimitsOf(V1.NamespaceLimits? limits) => limits is null
        ? default
        : new NamespaceLimits(
            Math.Min(limits.Queues, Limits.QueuesMax),
            Math.Min(limits.Schedules, Limits.SchedulesMax),
            Math.Min(limits.Jobs, Limits.JobsMax),
            Math.Min(limits.Bytes, Limits.PayloadBytesPerNamespaceMax),
            Math.Min(limits.Submits, Limits.RateMax));

    /// <summary>Unset limits are returned as 0.</summary>
    public static V1.NamespaceLimits ToMessage(in NamespaceLimits limits) => new()
    {
        Queues = limits.Queues == Limits.QueuesMax ? 0 : limits.Queues,
        Schedules = limits.Schedules == Limits.SchedulesMax ? 0 : limits.Schedules,
        Jobs = limits.Jobs == Limits.JobsMax ? 0 : limits.Jobs,
        Bytes = limits.PayloadBytes == Limits.PayloadBytesPerNamespaceMax ? 0 : limits.PayloadBytes,
        Submits = limits.SubmitsPerSecond == Limits.RateMax ? 0 : limits.SubmitsPerSecond,
    };

    public static V1.QueueLimits? ToMessage(in QueueLimits limits) => limits == default ? null : new V1.QueueLimits
    {
        MaxConcurrency = limits.All.MaxConcurrency,
        Rate = ToMessage(limits.All.Rate),
        MaxConcurrencyPerKey = limits.PerKey.MaxConcurrency,
        KeyRate = ToMessage(limits.PerKey.Rate),
    };

    public static RetentionPolicy HistoryOf(V1.RetentionPolicy? history) =>
        new(HoursOf(history?.Succeeded), HoursOf(history?.Failed));

    public static V1.RetentionPolicy ToMessage(in RetentionPolicy history) => new()
    {
        Succeeded = Times.ToDuration(history.HoursOf(RunState.Succeeded) * RetentionPolicy.HourMs),
        Failed = Times.ToDuration(history.HoursOf(RunState.Dead) * RetentionPolicy.HourMs),
    };

    private static int HoursOf(Duration? span) =>
        span is null ? 0 : (int)(Times.BoundedMs(span) / RetentionPolicy.HourMs);

    public static Rate RateOf(V1.Rate? rate) => rate is null ? default : new Rate(
        rate.Count,
        rate.Period is null ? RatePeriodMsDefault : Times.BoundedMs(rate.Period),
        rate.Burst == 0 ? 1 : rate.Burst);

    private static V1.Rate? ToMessage(in Rate rate) => !rate.IsSet ? null : new V1.Rate
    {
        Count = rate.Count,
        Period = Times.ToDuration(rate.PeriodMs),
        Burst = rate.Burst,
    };
}
