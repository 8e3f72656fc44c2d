using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>The form for a queue's policy. An empty field leaves that setting unset.</summary>
public sealed class QueueForm
{
    private const string RateForms = "Enter a number of jobs and a period, such as 50/s, 5/m or 1/10m.";

    private static readonly string[] Rare =
        ["burst", "keyburst", "backoff", "backoffmax", "delays", "maxage", "aging", "handlerpause"];

    private readonly QueuePolicy _present;

    public QueueForm(QueueInfo queue, FormFields fields)
    {
        (_present, Fields) = (queue.Policy, fields);
        var (known, retry) = (_present.Limits ?? new QueueLimits(), ReadRetry(_present.Retry ?? new RetryPolicy()));
        var limits = known with
        {
            MaxConcurrency = fields.Number("flight", known.MaxConcurrency, FieldRanges.QueueLimits.MaxConcurrency),
            Rate = ReadRate("rate", "burst", known.Rate),
            MaxConcurrencyPerKey = fields.Number(
                "keyflight", known.MaxConcurrencyPerKey, FieldRanges.QueueLimits.MaxConcurrencyPerKey),
            KeyRate = ReadRate("keyrate", "keyburst", known.KeyRate),
        };
        Result = _present with
        {
            Limits = limits == new QueueLimits() ? null : limits,
            Retry = _present.Retry is null && retry == new RetryPolicy { MaxAttempts = new RetryPolicy().MaxAttempts }
                ? null
                : retry,
            RunTimeout = fields.Optional(
                "maxrun", _present.RunTimeout, DurationFormat.Of,
                static text => InputParser.Limit(text) is { } span
                    && (span == Timeout.InfiniteTimeSpan || FieldRanges.PutQueueRequest.RunTimeout.Contains(span))
                    ? span : null,
                $"Enter a duration from {FieldRanges.PutQueueRequest.RunTimeout}, or none."),
            SucceededRetention = fields.Span(
                "keep", _present.SucceededRetention, FieldRanges.RetentionPolicy.Succeeded),
            FailedRetention = fields.Span("keepfailed", _present.FailedRetention, FieldRanges.RetentionPolicy.Failed),
            Aging = fields.Span("aging", _present.Aging, FieldRanges.PutQueueRequest.Aging),
            MaxHandlerPause = fields.Span(
                "handlerpause", _present.MaxHandlerPause, FieldRanges.PutQueueRequest.MaxHandlerPause),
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
                InputParser.Rate(text) is { } limit && FieldRanges.Rate.Count.Contains(limit.Count)
                && FieldRanges.Rate.Period.Contains(limit.Period) ? limit : null,
            RateForms);
        var together = Fields.Number(burst, present?.Burst is > 1 ? present.Burst : null, FieldRanges.Rate.Burst);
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
            MaxAttempts = Fields.Number("attempts", present.MaxAttempts, FieldRanges.RetryPolicy.MaxAttempts)
                ?? new RetryPolicy().MaxAttempts,
            Backoff = Fields.Span("backoff", present.Backoff, FieldRanges.RetryPolicy.Backoff),
            BackoffMax = Fields.Span("backoffmax", present.BackoffMax, FieldRanges.RetryPolicy.BackoffMax),
            Delays = Fields.Read(
                "delays", present.Delays, static delays => string.Join(", ", delays.Select(
                    static pause => DurationFormat.Of(pause))),
                ReadDelays,
                $"Enter up to {FieldRanges.RetryPolicy.DelaysLength.Max} comma-separated durations, such as "
                + "10s, 1m, 1h."),
            MaxAge = Fields.Span("maxage", present.MaxAge, FieldRanges.RetryPolicy.MaxAge),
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
        return (
            delays.Length <= FieldRanges.RetryPolicy.DelaysLength.Max && delays.All(static each => each is not null),
            [.. delays.OfType<TimeSpan>()]);
    }
}
