using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>Describes a queue's policy.</summary>
public static class QueueProperties
{
    public static IEnumerable<(string Name, string Text)> Of(QueueInfo queue)
    {
        var limits = queue.Limits ?? new QueueLimits();
        yield return ("Rate limit", RateOf(limits.Rate) ?? Unset(limits.KeyRate));
        yield return ("Max concurrency", CountOf(limits.MaxConcurrency) ?? Unset(limits.MaxConcurrencyPerKey));
        if (RateOf(limits.KeyRate) is { } keyRate)
        {
            yield return ("Rate limit per key", keyRate);
        }

        if (CountOf(limits.MaxConcurrencyPerKey) is { } perKey)
        {
            yield return ("Max concurrency per key", perKey);
        }

        if (queue.Ordering != QueueOrdering.None)
        {
            yield return ("Order per key", TextOf(queue.Ordering));
        }

        if (queue.DeclaredLimits is { } declared)
        {
            string?[] names =
            [
                declared.Rate is null ? null : "rate limit",
                declared.MaxConcurrency is null ? null : "max concurrency",
                declared.KeyRate is null ? null : "rate limit per key",
                declared.MaxConcurrencyPerKey is null ? null : "max concurrency per key",
            ];
            yield return ("Declared in code", string.Join(", ", names.OfType<string>()));
        }

        if (queue.Retry is { } retry)
        {
            var time = queue.RetryWindow is { } span ? $", for {DurationFormat.Short(span)}" : "";
            yield return ("Max attempts", $"{NumberText.Count(retry.MaxAttempts)}{time}");
        }

        if (queue.Policy.MaxHandlerPause is { } pause)
        {
            yield return ("Max handler pause", DurationFormat.Short(pause));
        }

        yield return ("Run timeout", SpanOf(queue.RunTimeout, "none"));
        yield return ("Succeeded retention", SpanOf(queue.SucceededRetention, "1 day"));
        yield return ("Failed retention", SpanOf(queue.FailedRetention, "14 days"));
    }

    /// <summary>All limits of a queue, such as <c>8 at a time, 2 in 1s per key</c>; empty if it has none.</summary>
    public static string LimitsOf(QueueInfo queue)
    {
        var limits = queue.Limits ?? new QueueLimits();
        (string? Limit, string Unit)[] parts =
        [
            (CountOf(limits.MaxConcurrency), " at a time"), (RateOf(limits.Rate), ""),
            (CountOf(limits.MaxConcurrencyPerKey), " at a time per key"), (RateOf(limits.KeyRate), " per key"),
        ];
        return string.Join(
            ", ", parts.Where(static part => part.Limit is not null).Select(static part => part.Limit + part.Unit));
    }

    /// <summary>A fairness key's effective limits and weight, and which of them its override sets.</summary>
    public static IEnumerable<(string Name, string Text, bool IsOverride)> Of(V1.KeySettings key)
    {
        var (limits, own) = (key.EffectiveLimits ?? new V1.KeyLimits(), key.Override ?? new V1.KeyLimits());
        var concurrency = limits.MaxConcurrency > 0 ? NumberText.Count(limits.MaxConcurrency) : "no limit";
        var rate = limits.Rate is { } known
            ? RateOf(new() { Count = known.Count, Period = known.Period?.ToTimeSpan() ?? TimeSpan.FromSeconds(1) })
            : null;
        yield return ("Rate limit", rate ?? "no limit", own.Rate is not null);
        yield return ("Max concurrency", concurrency, own.MaxConcurrency > 0);
        yield return ("Weight", NumberText.Count(Math.Max(1, limits.Weight)), own.Weight > 0);
    }

    public static string TextOf(QueueOrdering ordering) => ordering switch
    {
        QueueOrdering.None => "none",
        QueueOrdering.Block => "strict; a dead job blocks its key",
        _ => "strict; continue after a dead job",
    };

    /// <summary>Describes a queue-wide limit that is not set, given the same limit per key.</summary>
    public static string Unset(object? perKey) => perKey is null ? "no limit" : "only per key";

    private static string? CountOf(int? count) => count is { } known ? NumberText.Count(known) : null;

    private static string? RateOf(RateLimit? rate) =>
        rate is null ? null : $"{NumberText.Count(rate.Count)} in {DurationFormat.Of(rate.Period)}";

    private static string SpanOf(TimeSpan? span, string otherwise) =>
        span is { } known && known != Timeout.InfiniteTimeSpan ? DurationFormat.Short(known) : otherwise;
}
