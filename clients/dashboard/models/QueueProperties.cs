using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>Describes a queue's policy.</summary>
public static class QueueProperties
{
    public static IEnumerable<(string Name, string Text)> Of(QueueInfo queue)
    {
        yield return ("Rate limit", RateOf(queue.Limits?.Rate));
        yield return ("Max concurrency", queue.Limits?.MaxConcurrency is { } limit
            ? NumberText.Count(limit)
            : "no limit");
        if (queue.Limits?.MaxConcurrencyPerKey is { } perKey)
        {
            yield return ("Max concurrency per key", NumberText.Count(perKey));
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
            yield return ("Attempts", $"{NumberText.Count(retry.MaxAttempts)}{time}");
        }

        yield return ("Run timeout", SpanOf(queue.RunTimeout, "none"));
        yield return ("Succeeded retention", SpanOf(queue.SucceededRetention, "1 day"));
        yield return ("Failed retention", SpanOf(queue.FailedRetention, "14 days"));
    }

    private static string RateOf(RateLimit? rate) =>
        rate is null ? "no limit" : $"{NumberText.Count(rate.Count)} in {DurationFormat.Short(rate.Period)}";

    private static string SpanOf(TimeSpan? span, string otherwise) =>
        span is { } known && known != Timeout.InfiniteTimeSpan ? DurationFormat.Short(known) : otherwise;
}
