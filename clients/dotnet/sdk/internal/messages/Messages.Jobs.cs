using Google.Protobuf.WellKnownTypes;

namespace Sched.Sdk.Internal;

/// <content>Conversions for a <see cref="JobRequest"/>'s delivery mode, retry policy and unique key.</content>
internal static partial class Messages
{
    public static Delivery ToDelivery(V1.Delivery delivery) =>
        delivery == V1.Delivery.AtMostOnce ? Delivery.AtMostOnce : Delivery.AtLeastOnce;

    public static V1.Delivery ToDelivery(Delivery delivery) => delivery switch
    {
        Delivery.AtLeastOnce => V1.Delivery.Unspecified,
        Delivery.AtMostOnce => V1.Delivery.AtMostOnce,
        _ => throw new ArgumentOutOfRangeException(nameof(delivery), delivery, "Use AtLeastOnce or AtMostOnce."),
    };

    public static V1.RetryPolicy? ToPolicy(RetryPolicy? rule) => rule switch
    {
        null => null,
        { Delays.Count: > 0 } when (rule.Backoff ?? rule.BackoffMax) is not null => throw new ArgumentException(
            "A retry policy can have Delays or a backoff, not both. Remove one.", nameof(rule)),
        _ => new V1.RetryPolicy
        {
            MaxAttempts = rule.RequestedMaxAttempts is { } attempts ? ToCount(attempts) : 0,
            Backoff = ToDuration(rule.Backoff),
            BackoffMax = ToDuration(rule.BackoffMax),
            Delays = { rule.Delays.Select(Duration.FromTimeSpan) },
            MaxAge = ToDuration(rule.MaxAge),
        },
    };

    public static RetryPolicy? ToRule(V1.RetryPolicy? policy) => policy is null ? null : new RetryPolicy
    {
        RequestedMaxAttempts = policy.MaxAttempts == 0 ? null : policy.MaxAttempts,
        Backoff = policy.Backoff?.ToTimeSpan(),
        BackoffMax = policy.BackoffMax?.ToTimeSpan(),
        Delays = [.. policy.Delays.Select(static pause => pause.ToTimeSpan())],
        MaxAge = policy.MaxAge?.ToTimeSpan(),
    };

    public static V1.UniqueKey? ToUnique(UniqueKey? unique) => unique is null ? null : new V1.UniqueKey
    {
        Key = unique.Key,
        Scope = (V1.UniqueScope)unique.Scope,
        OnConflict = (V1.UniqueConflict)unique.OnConflict,
        Version = unique.Version,
    };

    public static UniqueKey? ToUnique(V1.UniqueKey? unique) => unique is null ? null : new UniqueKey
    {
        Key = unique.Key,
        Scope = unique.Scope == 0 ? UniqueScope.WhileActive : (UniqueScope)unique.Scope,
        OnConflict = unique.OnConflict == 0 ? UniqueConflict.Reject : (UniqueConflict)unique.OnConflict,
        Version = unique.Version,
    };
}
