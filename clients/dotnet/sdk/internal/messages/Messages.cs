using System.Runtime.CompilerServices;
using Google.Protobuf.Collections;
using Google.Protobuf.WellKnownTypes;

namespace Sched.Sdk.Internal;

/// <summary>Converts the public types to the protocol's messages and back, field by field.</summary>
internal static partial class Messages
{
    public static V1.PutQueueRequest ToQueue(string namespaceName, string name, QueuePolicy rules) => new()
    {
        Namespace = namespaceName,
        Name = name,
        Retry = ToPolicy(rules.Retry),
        RunTimeout = ToDuration(rules.RunTimeout),
        Limits = rules.Limits is { } limits ? ToLimits(limits) : null,
        Retention = (rules.SucceededRetention ?? rules.FailedRetention) is null ? null : new V1.RetentionPolicy
        {
            Succeeded = ToDuration(rules.SucceededRetention),
            Failed = ToDuration(rules.FailedRetention),
        },
        Aging = ToDuration(rules.Aging),
        Ordering = ToOrdering(rules.RequestedOrdering),
        ResetDeclaredLimits = rules.ResetDeclaredLimits,
        MaxHandlerPause = ToDuration(rules.MaxHandlerPause),

        // With a name, even an empty one, a leader of 1.0.0-rc.2 rejects the put instead of resetting what it omits.
        Reset = { rules.ResetOmitted ? ["*"] : rules.Reset.DefaultIfEmpty("") },
    };

    public static V1.DeclareQueueOrderingRequest? ToOrderingDeclaration(SchedClientOptions options) =>
        options.OrderedQueues is not { Count: > 0 } queues ? null : new()
        {
            Namespace = options.Namespace,
            Queues =
            {
                queues.Select(
                    static queue => new V1.OrderedQueue { Name = queue.Key, Ordering = ToOrdering(queue.Value) }),
            },
        };

    private static V1.Ordering ToOrdering(QueueOrdering? ordering) =>
        ordering is { } known ? (V1.Ordering)(known + 1) : V1.Ordering.Unspecified;

    public static V1.QueueLimits ToLimits(QueueLimits limits)
    {
        // Reject a limit of 0: the caller would expect it to block all jobs, but the protocol treats 0 as "no limit".
        ArgumentOutOfRangeException.ThrowIfLessThan(limits.MaxConcurrency ?? 1, 1, nameof(limits));
        ArgumentOutOfRangeException.ThrowIfLessThan(limits.MaxConcurrencyPerKey ?? 1, 1, nameof(limits));
        return new()
        {
            MaxConcurrency = ToCount(limits.MaxConcurrency),
            Rate = ToRate(limits.Rate),
            MaxConcurrencyPerKey = ToCount(limits.MaxConcurrencyPerKey),
            KeyRate = ToRate(limits.KeyRate),
        };
    }

    // Rounds up to milliseconds, the cluster's resolution, so that the job never runs early.
    public static Timestamp ToTimestamp(DateTimeOffset due)
    {
        var excess = due.Ticks % TimeSpan.TicksPerMillisecond;
        return Timestamp.FromDateTimeOffset(
            excess == 0 ? due : due.AddTicks(TimeSpan.TicksPerMillisecond - excess));
    }

    private static V1.Rate? ToRate(RateLimit? rate) => rate is null ? null : new V1.Rate
    {
        Count = ToCount(rate.Count),
        Period = Duration.FromTimeSpan(rate.Period),
        Burst = ToCount(rate.Burst),
    };

    // Rejects values below 1, because in the protocol 0 means the default, which is often "no limit".
    public static int ToCount(int? count, [CallerArgumentExpression(nameof(count))] string name = "")
    {
        if (count is { } known)
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(known, 1, name);
        }

        return count ?? 0;
    }

    public static Duration? ToDuration(TimeSpan? span) => span is { } known ? Duration.FromTimeSpan(known) : null;

    public static string? OrNull(this string text) => text.Length == 0 ? null : text;

    public static void Copy(IReadOnlyList<string> from, RepeatedField<string> to)
    {
        to.Clear();
        to.AddRange(from);
    }

    public static void Copy(IReadOnlyDictionary<string, string>? from, MapField<string, string> to)
    {
        to.Clear();
        foreach (var (name, value) in from ?? new Dictionary<string, string>())
        {
            to.Add(name, value);
        }
    }
}
