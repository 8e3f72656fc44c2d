using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>The form for a queue's policy. An empty field leaves that setting unset.</summary>
public sealed class QueueForm
{
    private const int CountMax = 1_000_000;
    private const int AttemptsMax = 1_000;
    private const int DelaysMax = 16;
    private const string RateForms = "Enter a number of jobs and a period, such as 50/s, 5/m or 1/10m.";

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly TimeSpan Week = TimeSpan.FromDays(7);
    private static readonly TimeSpan Year = TimeSpan.FromDays(366);

    private static readonly string[] Rare =
        ["burst", "keyburst", "backoff", "backoffmax", "delays", "maxage", "aging", "handlerpause"];

    private readonly QueuePolicy _present;

    public QueueForm(QueueInfo queue, FormFields fields)
    {
        (_present, Fields) = (queue.Policy, fields);
        var (known, retry) = (_present.Limits ?? new QueueLimits(), ReadRetry(_present.Retry ?? new RetryPolicy()));
        var limits = known with
        {
            MaxConcurrency = fields.Number("flight", known.MaxConcurrency, CountMax),
            Rate = ReadRate("rate", "burst", known.Rate),
            MaxConcurrencyPerKey = fields.Number("keyflight", known.MaxConcurrencyPerKey, CountMax),
            KeyRate = ReadRate("keyrate", "keyburst", known.KeyRate),
        };
        Result = _present with
        {
            Limits = limits == new QueueLimits() ? null : limits,
            Retry = retry == (_present.Retry ?? new RetryPolicy()) ? _present.Retry : retry,
            RunTimeout = fields.Optional(
                "maxrun", _present.RunTimeout, DurationFormat.Of,
                static text => InputParser.Limit(text) is { } span
                    && (span == Timeout.InfiniteTimeSpan || (span >= Second && span <= Week)) ? span : null,
                "Enter a duration from 1s to 7d, or none."),
            SucceededRetention = fields.Span("keep", _present.SucceededRetention, Hour, Year),
            FailedRetention = fields.Span("keepfailed", _present.FailedRetention, Hour, Year),
            Aging = fields.Span("aging", _present.Aging, Second, Week),
            MaxHandlerPause = fields.Span("handlerpause", _present.MaxHandlerPause, Second, Week),
            Ordering = fields.Choice("ordering", _present.Ordering),
        };
    }

    public FormFields Fields { get; }

    /// <summary>The policy entered in the form.</summary>
    public QueuePolicy Result { get; }

    /// <summary>True if an advanced setting is invalid.</summary>
    public bool HasWrongRare => Rare.Any(name => Fields.WrongIn(name).Length > 0);

    private RateLimit? ReadRate(string name, string burst, RateLimit? present)
    {
        var rate = Fields.Optional(
            name, present, InputParser.Of,
            static text =>
                InputParser.Rate(text) is { Count: >= 1 and <= CountMax } limit && limit.Period > TimeSpan.Zero
                && limit.Period <= TimeSpan.FromDays(1) ? limit : null,
            RateForms);
        var together = Fields.Number(burst, present?.Burst is > 1 ? present.Burst : null, CountMax);
        if (together is not null && rate is null)
        {
            Fields.Reject(burst, "A burst requires a rate limit. Set one, or leave this field empty.");
        }

        return rate is null ? null : rate with { Burst = together ?? 1 };
    }

    private RetryPolicy ReadRetry(RetryPolicy present)
    {
        var rule = present with
        {
            MaxAttempts = Fields.Number("attempts", present.MaxAttempts, AttemptsMax) ?? new RetryPolicy().MaxAttempts,
            Backoff = Fields.Span("backoff", present.Backoff, TimeSpan.FromMilliseconds(1), Year),
            BackoffMax = Fields.Span("backoffmax", present.BackoffMax, TimeSpan.FromMilliseconds(1), Year),
            Delays = Fields.Read(
                "delays", present.Delays, static delays => string.Join(", ", delays.Select(
                    static pause => DurationFormat.Of(pause))),
                ReadDelays, $"Enter up to {DelaysMax} comma-separated durations, such as 10s, 1m, 1h."),
            MaxAge = Fields.Span("maxage", present.MaxAge, Second, TimeSpan.FromDays(365)),
        };
        if (rule.Delays.Count > 0 && (rule.Backoff ?? rule.BackoffMax) is not null)
        {
            Fields.Reject("delays", "Retry delays and backoff are mutually exclusive. Clear one of them.");
        }

        return rule;
    }

    private static (bool IsCorrect, IReadOnlyList<TimeSpan> Delays) ReadDelays(string text)
    {
        TimeSpan?[] delays = [.. text.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(InputParser.Span)];
        return (delays.Length <= DelaysMax && delays.All(static pause => pause is not null),
            [.. delays.OfType<TimeSpan>()]);
    }
}
