using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>The form for a queue's policy. It changes only the edited settings. An empty field resets one.</summary>
public sealed class QueueForm
{
    private static readonly string[] Rare =
        ["burst", "keyburst", "backoff", "backoffmax", "delays", "maxage", "aging", "handlerpause", "ordering"];

    // The edited settings. The put resets them, and then sets those that have a value.
    private readonly List<string> _changed = [];

    public QueueForm(QueueInfo queue, FormFields fields)
    {
        Fields = fields;
        var present = queue.Policy;
        var runTimeout = fields.Optional(
            "maxrun", present.RunTimeout, DurationFormat.Of,
            static text => InputParser.Limit(text) is { } span
                && (span == Timeout.InfiniteTimeSpan || FieldRanges.PutQueueRequest.RunTimeout.Contains(span))
                ? span : null,
            $"Enter a duration from {FieldRanges.PutQueueRequest.RunTimeout}, or none.");
        var policy = new QueuePolicy
        {
            Limits = ReadLimits(present.Limits ?? new QueueLimits()),
            Retry = ReadRetry(present.Retry ?? new RetryPolicy()),
            RunTimeout = IfChanged("run_timeout", runTimeout, "maxrun"),
            SucceededRetention = ReadRetention(
                "retention.succeeded", "keep", present.SucceededRetention, FieldRanges.RetentionPolicy.Succeeded),
            FailedRetention = ReadRetention(
                "retention.failed", "keepfailed", present.FailedRetention, FieldRanges.RetentionPolicy.Failed),
            Aging = ReadSpan("aging", "aging", present.Aging, FieldRanges.PutQueueRequest.Aging),
            MaxHandlerPause = ReadSpan(
                "max_handler_pause", "handlerpause", present.MaxHandlerPause,
                FieldRanges.PutQueueRequest.MaxHandlerPause),
            Reset = _changed,
        };
        var ordering = fields.Choice("ordering", present.Ordering);
        Result = fields["ordering"].Length > 0 && fields.IsChanged("ordering")
            ? policy with { Ordering = ordering }
            : policy;
    }

    public FormFields Fields { get; }

    /// <summary>The changes entered in the form.</summary>
    public QueuePolicy Result { get; }

    /// <summary>True if an advanced setting is invalid.</summary>
    public bool HasWrongRare => Rare.Any(name => Fields.WrongIn(name).Length > 0);

    private T? IfChanged<T>(string setting, T? value, params string[] names)
    {
        if (!names.Any(Fields.IsChanged))
        {
            return default;
        }

        _changed.Add(setting);
        return value;
    }

    private TimeSpan? ReadSpan(string setting, string name, TimeSpan? present, DurationRange range) =>
        IfChanged(setting, Fields.Span(name, present, range), name);

    private int? ReadNumber(string setting, string name, int? present, NumberRange range) =>
        IfChanged(setting, Fields.Number(name, present, range), name);

    // An empty group would reset all of its settings.
    private bool HasChanged(string group) => _changed.Any(each => each.StartsWith(group, StringComparison.Ordinal));

    private QueueLimits? ReadLimits(QueueLimits present)
    {
        var limits = new QueueLimits
        {
            MaxConcurrency = ReadNumber(
                "limits.max_concurrency", "flight", present.MaxConcurrency, FieldRanges.QueueLimits.MaxConcurrency),
            Rate = ReadRate("limits.rate", "rate", "burst", present.Rate),
            MaxConcurrencyPerKey = ReadNumber(
                "limits.max_concurrency_per_key", "keyflight", present.MaxConcurrencyPerKey,
                FieldRanges.QueueLimits.MaxConcurrencyPerKey),
            KeyRate = ReadRate("limits.key_rate", "keyrate", "keyburst", present.KeyRate),
        };
        return HasChanged("limits.") ? limits : null;
    }

    private RateLimit? ReadRate(string setting, string name, string burst, RateLimit? present) =>
        IfChanged(setting, Fields.Rate(name, burst, present), name, burst);

    private TimeSpan? ReadRetention(string setting, string name, TimeSpan? present, DurationRange range) => IfChanged(
        setting,
        Fields.Optional(
            name, present, DurationFormat.Of,
            text => InputParser.Span(text) is { Minutes: 0, Seconds: 0, Milliseconds: 0 } span && range.Contains(span)
                ? span : null,
            $"Enter whole hours from {range}, such as 12h or 30d."),
        name);

    private RetryPolicy? ReadRetry(RetryPolicy present)
    {
        var attempts =
            ReadNumber("retry.max_attempts", "attempts", present.MaxAttempts, FieldRanges.RetryPolicy.MaxAttempts);
        var delays = Fields.Read(
            "delays", present.Delays,
            static delays => string.Join(", ", delays.Select(static pause => DurationFormat.Of(pause))), ReadDelays,
            $"Enter up to {FieldRanges.RetryPolicy.DelaysLength.Max} comma-separated durations, such as 10s, 1m, 1h.");
        var rule = new RetryPolicy
        {
            Backoff = ReadSpan("retry.backoff", "backoff", present.Backoff, FieldRanges.RetryPolicy.Backoff),
            BackoffMax =
                ReadSpan("retry.backoff_max", "backoffmax", present.BackoffMax, FieldRanges.RetryPolicy.BackoffMax),
            Delays = IfChanged("retry.delays", delays, "delays") ?? [],
            MaxAge = ReadSpan("retry.max_age", "maxage", present.MaxAge, FieldRanges.RetryPolicy.MaxAge),
        };
        if (delays.Count > 0 && (Fields["backoff"].Length > 0 || Fields["backoffmax"].Length > 0))
        {
            Fields.Reject("delays", "Retry delays and backoff are mutually exclusive. Clear one of them.");
        }

        return !HasChanged("retry.") ? null : attempts is { } count ? rule with { MaxAttempts = count } : rule;
    }

    private static (bool IsCorrect, IReadOnlyList<TimeSpan> Delays) ReadDelays(string text)
    {
        TimeSpan?[] delays = [.. text.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(InputParser.Span)];
        return (
            delays.Length <= FieldRanges.RetryPolicy.DelaysLength.Max && delays.All(static each => each is not null),
            [.. delays.OfType<TimeSpan>()]);
    }
}
