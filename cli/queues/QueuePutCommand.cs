using System.CommandLine;
using Sched.Cli.Jobs;
using Sched.Sdk;

namespace Sched.Cli.Queues;

/// <summary><c>queue put</c>: creates a queue or changes the given settings.</summary>
internal sealed class QueuePutCommand
{
    private readonly Argument<string> _name = new("name") { Description = "The queue's name." };

    private readonly RetryOptions _retry = new();

    private readonly Option<TimeSpan?> _runTimeout = CheckedOption.RunTimeout(
        "Default timeout for one attempt, for jobs that do not set their own. Default: none.");

    private readonly Option<int?> _inFlight = CheckedOption.Number(
        "--max-concurrency", "N", "Maximum number of jobs running concurrently. Default: no limit.",
        FieldRanges.QueueLimits.MaxConcurrency);

    private readonly Option<RateLimit?> _rate = CheckedOption.Rate(
        "--rate", "Rate limit: maximum jobs started per period, spaced evenly. Also resets the burst. Default: none.");

    private readonly Option<int?> _burst = CheckedOption.Burst();

    private readonly Option<int?> _maxConcurrencyPerKey = CheckedOption.Number(
        "--key-max-concurrency", "N", "Like --max-concurrency, but per fairness key.",
        FieldRanges.QueueLimits.MaxConcurrencyPerKey);

    private readonly Option<RateLimit?> _keyRate = CheckedOption.Rate(
        "--key-rate", "Like --rate, but per fairness key.");

    private readonly Option<int?> _keyBurst = CheckedOption.Number(
        "--key-burst", "N", "Like --burst, but for --key-rate.", FieldRanges.Rate.Burst);

    private readonly Option<TimeSpan?> _keep = CheckedOption.Span(
        "--retention", "Retention of succeeded jobs, in whole hours. Default: 1d.",
        FieldRanges.RetentionPolicy.Succeeded);

    private readonly Option<TimeSpan?> _failedRetention = CheckedOption.Span(
        "--failed-retention", "Retention of all other finished jobs, in whole hours. Default: 14d.",
        FieldRanges.RetentionPolicy.Failed);

    private readonly Option<TimeSpan?> _aging = CheckedOption.Span(
        "--aging",
        "Wait time after which a job is treated as the next higher priority. Default: never, so urgent jobs always go "
        + "first.",
        FieldRanges.PutQueueRequest.Aging);

    private readonly Option<TimeSpan?> _maxHandlerPause = CheckedOption.Span(
        "--max-handler-pause",
        "The longest pause that a handler can cause by reporting a rate limit. Default: 1h.",
        FieldRanges.PutQueueRequest.MaxHandlerPause);

    private readonly Option<QueueOrdering?> _ordering = CheckedOption.Choice<QueueOrdering?>(
        "--ordering",
        "block|continue|none",
        "Run the jobs of each fairness key one at a time, in order. After a dead job, block the key or continue. The "
        + "queue must be empty to turn this on or off. Default: none.",
        ("block", QueueOrdering.Block),
        ("continue", QueueOrdering.Continue),
        ("none", QueueOrdering.None));

    private readonly Option<bool> _ordered = new("--ordered") { Description = "Same as --ordering block." };

    private readonly Option<string[]> _unset = CheckedOption.Choices(
        "--unset",
        "SETTING",
        "Reset one setting to its default. Name its option without the dashes, such as rate or max-attempts. Can be "
        + "repeated.",
        ("max-attempts", "retry.max_attempts"), ("backoff", "retry.backoff"), ("backoff-max", "retry.backoff_max"),
        ("retry-delays", "retry.delays"), ("max-age", "retry.max_age"), ("run-timeout", "run_timeout"),
        ("max-concurrency", "limits.max_concurrency"), ("rate", "limits.rate"),
        ("key-max-concurrency", "limits.max_concurrency_per_key"), ("key-rate", "limits.key_rate"),
        ("retention", "retention.succeeded"), ("failed-retention", "retention.failed"), ("aging", "aging"),
        ("max-handler-pause", "max_handler_pause"));

    private readonly Option<bool> _reset = new("--reset")
    {
        Description = "Reset omitted settings to their defaults, and remove the limits that an application declared. "
            + "The ordering changes only with --ordering.",
    };

    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var options = new QueuePutCommand();
        var command = new Command("put", "Creates a queue or changes its policy. Omitted settings keep their values.")
        {
            options._name,
        };
        command.AddOptions(options.All());
        command.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var (name, rules) = (parsed.GetValue(options._name)!, options.Read(parsed));
            var revision = await context.CallAsync(client => client.Admin.PutQueueAsync(name, rules, stop));
            PutResultPrinter.Print(context.Printer, name, revision);
        });
        return command;
    }

    private IEnumerable<Option> All() =>
    [
        .. _retry.All, _runTimeout, _inFlight, _rate, _burst, _maxConcurrencyPerKey, _keyRate, _keyBurst, _keep,
        _failedRetention, _aging, _maxHandlerPause, _ordering, _ordered, _unset, _reset,
    ];

    private QueuePolicy Read(ParseResult parsed)
    {
        var limits = new QueueLimits
        {
            MaxConcurrency = parsed.GetValue(_inFlight),
            Rate = CheckedOption.ReadRate(parsed, _rate, _burst),
            MaxConcurrencyPerKey = parsed.GetValue(_maxConcurrencyPerKey),
            KeyRate = CheckedOption.ReadRate(parsed, _keyRate, _keyBurst),
        };
        var policy = new QueuePolicy
        {
            Retry = _retry.Read(parsed),
            RunTimeout = parsed.GetValue(_runTimeout),
            Limits = limits == new QueueLimits() ? null : limits,
            SucceededRetention = parsed.GetValue(_keep),
            FailedRetention = parsed.GetValue(_failedRetention),
            Aging = parsed.GetValue(_aging),
            MaxHandlerPause = parsed.GetValue(_maxHandlerPause),
            Reset = parsed.GetValue(_unset) ?? [],
            ResetDeclaredLimits = parsed.GetValue(_reset),
        };
        return ReadOrdering(parsed) is { } ordering ? policy with { Ordering = ordering } : policy;
    }

    private QueueOrdering? ReadOrdering(ParseResult parsed) =>
        !parsed.GetValue(_ordered) ? parsed.GetValue(_ordering)
        : parsed.GetValue(_ordering) is null ? QueueOrdering.Block
        : throw new UsageException("--ordered cannot be combined with --ordering. Remove one of them.");
}
