using System.Globalization;
using Google.Protobuf;

namespace Sched.Sdk;

/// <summary>
/// A handler's result: success, retry, or permanent failure. If a handler throws, the worker reports
/// <see cref="Retry(string)"/> with the exception's text.
/// </summary>
public sealed class JobResult
{
    /// <summary>The maximum result size, in bytes. See <see cref="JobInfo.IsResultTruncated"/>.</summary>
    public const int MaxResultBytes = 256 * 1_024;

    /// <summary>
    /// The maximum error size, in UTF-8 bytes: 1 KiB for the message and 4 KiB for a stack trace. Longer errors are
    /// truncated.
    /// </summary>
    public const int MaxErrorBytes = 5 * 1_024;

    private static readonly TimeSpan MinSnooze = FieldRanges.AckLeaseRequest.Snooze.Min;
    private static readonly TimeSpan MaxDelay = FieldRanges.AckLeaseRequest.Snooze.Max;

    private static readonly JobResult Plain = new(JobResultKind.Success);

    private JobResult(JobResultKind kind, string why = "")
    {
        Kind = kind;
        Error = ErrorText.Truncate(why ?? "");
    }

    /// <summary>The attempt's outcome.</summary>
    public JobResultKind Kind { get; }

    internal static JobResult UnsupportedType { get; } = new(JobResultKind.UnsupportedType);

    /// <summary>The output before any codec, which may make an oversized output fit.</summary>
    internal ByteString WholeOutput { get; private init; } = ByteString.Empty;

    /// <summary>The output with at most one byte over the limit, so that the cluster marks it as truncated.</summary>
    internal ByteString Output => WholeOutput.Length <= MaxResultBytes
        ? WholeOutput
        : UnsafeByteOperations.UnsafeWrap(WholeOutput.Memory[..(MaxResultBytes + 1)]);

    internal string Error { get; }

    internal ErrorSource ErrorSource { get; private init; }

    /// <summary>The delay before the job runs again. Zero: use the job's retry policy.</summary>
    internal TimeSpan Delay { get; private init; }

    /// <summary>The end of a rate limit. The worker converts it to <see cref="Delay"/>, with its clock.</summary>
    internal DateTimeOffset? Until { get; private init; }

    internal bool PausesQueue { get; private init; }

    internal bool IsPlainSuccess => Kind == JobResultKind.Success && WholeOutput.IsEmpty;

    /// <summary>The job has succeeded.</summary>
    public static JobResult Success() => Plain;

    /// <summary>The job has succeeded. <see cref="JobInfo.Result"/> shows its result.</summary>
    /// <param name="output">
    /// The result, up to 256 KiB. Of a larger result, only the first 4 KiB are stored, and the worker logs a warning.
    /// </param>
    public static JobResult Success(ReadOnlySpan<byte> output) =>
        new(JobResultKind.Success) { WholeOutput = ByteString.CopyFrom(output) };

    /// <summary>The job has failed permanently: it is dead, even if attempts are left.</summary>
    /// <param name="reason">A human-readable reason, truncated to 5 KiB.</param>
    public static JobResult Fail(string reason) => new(JobResultKind.Fail, reason);

    /// <summary>The job is no longer needed: it is cancelled, and none of its follow-ups is submitted.</summary>
    /// <param name="reason">A human-readable reason for <see cref="JobInfo.Error"/>, truncated to 5 KiB.</param>
    public static JobResult Cancel(string reason) => new(JobResultKind.Cancel, reason);

    /// <summary>
    /// The attempt failed. The job is retried according to its <see cref="RetryPolicy"/>, or becomes dead if no
    /// attempts remain.
    /// </summary>
    /// <param name="reason">A human-readable reason, truncated to 5 KiB.</param>
    public static JobResult Retry(string reason) => new(JobResultKind.Retry, reason);

    /// <summary>
    /// The attempt failed. The job is retried after the given delay, which overrides its <see cref="RetryPolicy"/>, or
    /// becomes dead if no attempts remain.
    /// </summary>
    /// <param name="after">The minimum delay, capped at 7 days. Zero or less: use the job's retry policy.</param>
    /// <param name="reason">A human-readable reason, truncated to 5 KiB.</param>
    public static JobResult Retry(TimeSpan after, string reason) =>
        new(JobResultKind.Retry, reason) { Delay = Within(TimeSpan.Zero, after) };

    /// <summary>
    /// Runs the job again after a delay, without using an attempt. A job with <see cref="Delivery.AtMostOnce"/> may not
    /// start again, so it becomes dead.
    /// </summary>
    /// <param name="delay">The delay, clamped to between 1 s and 7 days.</param>
    /// <param name="reason">A human-readable reason, truncated to 5 KiB. Default: empty.</param>
    public static JobResult Snooze(TimeSpan delay, string reason = "") =>
        new(JobResultKind.Snooze, reason) { Delay = Within(MinSnooze, delay) };

    /// <summary>
    /// Reports that a service has limited the handler's rate, for example with HTTP 429. The job's fairness key or
    /// queue is paused, and the job keeps its place. Its first 100 such reports do not count as attempts. A job with a
    /// single attempt or <see cref="Delivery.AtMostOnce"/> causes the pause, but becomes dead.
    /// <para>
    /// The job is snoozed instead, and nothing is paused, if it has no key to pause. Below the cluster's feature level
    /// 2, the attempt fails.
    /// </para>
    /// </summary>
    /// <param name="retryAfter">
    /// The length of the pause, clamped to between 1 s and <see cref="QueuePolicy.MaxHandlerPause"/>.
    /// </param>
    /// <param name="wholeQueue">Whether to pause the queue instead of the key. Default: false.</param>
    /// <param name="reason">A human-readable reason, truncated to 5 KiB. Default: empty.</param>
    public static JobResult RateLimited(TimeSpan retryAfter, bool wholeQueue = false, string reason = "") =>
        new(JobResultKind.RateLimited, reason) { Delay = Within(MinSnooze, retryAfter), PausesQueue = wholeQueue };

    /// <summary>
    /// Reports a rate limit that ends at a given time; see <see cref="RateLimited(TimeSpan, bool, string)"/>.
    /// </summary>
    /// <param name="until">The end of the pause, on the worker's clock. The resulting length is clamped.</param>
    /// <param name="wholeQueue">Whether to pause the queue instead of the key. Default: false.</param>
    /// <param name="reason">A human-readable reason, truncated to 5 KiB. Default: empty.</param>
    public static JobResult RateLimited(DateTimeOffset until, bool wholeQueue = false, string reason = "") =>
        new(JobResultKind.RateLimited, reason) { Until = until, PausesQueue = wholeQueue };

    /// <summary>
    /// Reports that this worker cannot run the job and that the handler did nothing. The job is redelivered after 1 s
    /// to 1 min, so that another worker can take it. This does not count as an attempt.
    /// </summary>
    /// <param name="reason">
    /// Why this worker cannot run the job, and what kind of worker can. The text is shown in the job's details.
    /// </param>
    public static JobResult Unsupported(string reason) => new(JobResultKind.UnsupportedType, reason);

    /// <summary>
    /// The handler did nothing, and another worker should run the job immediately. A job's first ten releases do not
    /// count as attempts.
    /// </summary>
    /// <param name="reason">The reason. The cluster does not store it.</param>
    public static JobResult Release(string reason) => new(JobResultKind.Release, reason);

    /// <summary>
    /// Creates the result for a run timeout. The handler's own error, if any, is appended to the message.
    /// </summary>
    internal static JobResult TimedOut(TimeSpan runTimeout, string words = "") =>
        new(JobResultKind.Retry, string.Create(
            CultureInfo.InvariantCulture,
            $"RUN_TIMEOUT: it ran for longer than {runTimeout.TotalSeconds} s. {words}").TrimEnd());

    internal JobResult From(ErrorSource source) => WithError(Error, source);

    internal JobResult WithError(string error, ErrorSource source) => new(Kind, error)
    {
        WholeOutput = WholeOutput,
        Delay = Delay,
        Until = Until,
        PausesQueue = PausesQueue,
        ErrorSource = source,
    };

    // Clamps a delay to the allowed range. It does not throw, because the handler has already done its work, and an
    // exception would make the job run again.
    private static TimeSpan Within(TimeSpan least, TimeSpan delay) =>
        delay < least ? least : delay > MaxDelay ? MaxDelay : delay;
}
