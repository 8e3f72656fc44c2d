using System.CommandLine;
using Sched.Sdk;

namespace Sched.Cli.Jobs;

/// <summary>The retry options, which a job and a queue have in common.</summary>
internal sealed class RetryOptions
{
    private readonly Option<int?> _attempts = CheckedOption.Number(
        "--max-attempts", "N", "Number of attempts, including the first. Default: the queue's, or 12.",
        FieldRanges.RetryPolicy.MaxAttempts);

    private readonly Option<TimeSpan?> _backoff = CheckedOption.Span(
        "--backoff",
        "Maximum delay after the first failure; doubles with each failure. Default: delays from 10s to 8h.");

    private readonly Option<TimeSpan?> _maxBackoff = CheckedOption.Span(
        "--backoff-max", "With --backoff: the maximum retry delay. Default: 1h.");

    private readonly Option<TimeSpan[]?> _delays = CheckedOption.Spans(
        "--retry-delays", "Instead of --backoff: the exact retry delays, in order. The last one repeats.",
        FieldRanges.RetryPolicy.DelaysLength.Max);

    private readonly Option<TimeSpan?> _maxAge = CheckedOption.Span(
        "--max-age",
        "How long after its due time a job may be retried. Default: until all attempts are used.",
        FieldRanges.RetryPolicy.MaxAge);

    public IEnumerable<Option> All => [_attempts, _backoff, _maxBackoff, _delays, _maxAge];

    /// <summary>
    /// Builds the retry policy from the options. Settings whose options are omitted keep their current values.
    /// </summary>
    public RetryPolicy? Read(ParseResult parsed, RetryPolicy? present = null)
    {
        if (All.All(option => parsed.GetResult(option) is null))
        {
            return present;
        }

        if (parsed.GetResult(_delays) is not null
            && (parsed.GetResult(_backoff) ?? parsed.GetResult(_maxBackoff)) is not null)
        {
            throw new UsageException("--retry-delays and --backoff are mutually exclusive. Remove one.");
        }

        // Setting explicit delays clears the backoff, and vice versa.
        var (defaults, known) = (new RetryPolicy(), present ?? new RetryPolicy());
        var hasDelays = parsed.GetResult(_delays) is not null;
        var hasBackoff = (parsed.GetResult(_backoff) ?? parsed.GetResult(_maxBackoff)) is not null;
        return (parsed.GetValue(_attempts) is { } attempts ? known with { MaxAttempts = attempts } : known) with
        {
            Backoff = parsed.GetValue(_backoff) ?? (hasDelays ? defaults : known).Backoff,
            BackoffMax = parsed.GetValue(_maxBackoff) ?? (hasDelays ? defaults : known).BackoffMax,
            Delays = parsed.GetValue(_delays) ?? (hasBackoff ? defaults : known).Delays,
            MaxAge = parsed.GetValue(_maxAge) ?? known.MaxAge,
        };
    }
}
