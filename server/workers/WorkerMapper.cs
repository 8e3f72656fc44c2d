using System.Text;
using Sched.Engine;
using Sched.Leader;
using Sched.Server.Jobs;
using Sched.Server.Output;
using Sched.V1;
using AckItem = Sched.Engine.AckItem;
using ErrorText = Sched.Sdk.ErrorText;
using LeaseNotice = Sched.Engine.LeaseNotice;

namespace Sched.Server.Workers;

/// <summary>Validates worker messages and converts them for the leader runtime.</summary>
internal static class WorkerMapper
{
    public const string LargeResultsCapability = "large_results";
    public const string KeyColumnCapability = "key_column";

    private const int MaxItemsPerMessage = Limits.MaxLeasesPerSession;
    private const long DefaultCreditBytes = 16L << 20;

    // The maximum byte credit that a worker may request. It bounds the leases buffered on this node if the worker stops
    // reading.
    private const long MaxCreditBytes = 64L << 20;

    private const long MaxAckDelayMs = 30L * 24 * 3_600_000;
    private const long MaxOutputOffset = 1L << 60;
    private const int MaxCapabilities = 16;
    private const int MaxCapabilityChars = 64;

    public static ApiError? Validate(Hello hello)
    {
        if (!FieldRanges.Hello.QueuesLength.Contains(hello.Queues.Count))
        {
            return ApiErrors.InvalidField("hello.queues", $"specify {FieldRanges.Hello.QueuesLength} queues.");
        }

        if (hello.HeldTokens.Count > MaxItemsPerMessage)
        {
            return ApiErrors.InvalidField("hello.held_tokens", $"the limit is {MaxItemsPerMessage} items.");
        }

        if (hello.StartedTokens.Count > MaxItemsPerMessage)
        {
            return ApiErrors.InvalidField("hello.started_tokens", $"the limit is {MaxItemsPerMessage} items.");
        }

        if (hello.JobTypes.Count > FieldRanges.Hello.JobTypesLength.Max)
        {
            return ApiErrors.InvalidField(
                "hello.job_types",
                $"the limit is {FieldRanges.Hello.JobTypesLength.Max} types. For more, leave it empty.");
        }

        return (hello.Namespace.Length == 0
                ? null
                : FieldValidator.ValidateNamespace("hello.namespace", hello.Namespace))
            | hello.Queues.Select(queue => FieldValidator.ValidateName("hello.queues", queue))
                .FirstOrDefault(f => f is not null)
            | hello.JobTypes.Select(type => FieldValidator.ValidateName("hello.job_types", type))
                .FirstOrDefault(f => f is not null)
            | FieldValidator.ValidateRange("hello.ttl_ms", hello.TtlMs, FieldRanges.Hello.TtlMs)
            | FieldValidator.ValidateKey("hello.worker", hello.Worker)
            | FieldValidator.ValidateKey("hello.version", hello.Version)
            | ValidateCapabilities("hello.capabilities", hello.Capabilities);
    }

    public static ApiError? ValidateCapabilities(string field, IReadOnlyCollection<string> names) =>
        names.Count > MaxCapabilities || names.Any(static name => name.Length > MaxCapabilityChars)
            ? ApiErrors.InvalidField(
                field, $"the limit is {MaxCapabilities} names of up to {MaxCapabilityChars} characters each.")
            : null;

    public static WorkerHello MapMessage(Hello hello) => new(
        RequestDefaults.NamespaceOrDefault(hello.Namespace),
        [.. hello.Queues.Distinct()],
        hello.Worker,
        hello.Version,
        hello.TtlMs == 0 ? Limits.DefaultSessionTtlMs : hello.TtlMs,
        hello.ResumeSession,
        [.. hello.HeldTokens],
        [.. hello.StartedTokens])
    {
        JobTypes = [.. hello.JobTypes],
        HasStrictQueueOrder = hello.StrictQueueOrder,
        Capabilities = ToCapabilities(hello.Capabilities),
    };

    public static WorkerCapabilities ToCapabilities(ICollection<string> names) =>
        names.Contains("steps") ? WorkerCapabilities.SavedState | WorkerCapabilities.Steps
        : names.Contains("saved_state") ? WorkerCapabilities.SavedState
        : WorkerCapabilities.None;

    public static ApiError? Validate(Credit credit)
    {
        var maxLeases = FieldRanges.Credit.Slots.Max;
        return credit.Slots < 0 || credit.Slots > maxLeases
            ? ApiErrors.InvalidField("credit.slots", $"it must be between 0 and {maxLeases}.")
            : credit.Prefetch < 0 || credit.Prefetch > maxLeases - credit.Slots
                ? ApiErrors.InvalidField("credit.prefetch", $"slots plus prefetch must be 0 to {maxLeases}.")
            : credit.Bytes is < 0 or > MaxCreditBytes
                ? ApiErrors.InvalidField(
                    "credit.bytes", $"it must be 1 to {MaxCreditBytes}, or 0 for {DefaultCreditBytes}.")
            : null;
    }

    public static long GetCreditBytes(Credit credit) => credit.Bytes == 0 ? DefaultCreditBytes : credit.Bytes;

    public static ApiError? Validate(AckBlock ack)
    {
        if (ack.Count is < 0 or > Limits.MaxRunsPerGrant || ack.Succeeded.Length != (ack.Count + 7) / 8)
        {
            return ApiErrors.InvalidField("ack.count", "the bitmap must hold a bit for each of at most 256 jobs.");
        }

        if (ack.Items.Count > MaxItemsPerMessage)
        {
            return ApiErrors.InvalidField("ack.items", $"the limit is {MaxItemsPerMessage} items.");
        }

        if (ack.MeanRunUs < 0)
        {
            return ApiErrors.InvalidField("ack.mean_run_us", "it must not be negative.");
        }

        return ack.Items.Select(Validate).FirstOrDefault(static error => error is not null);
    }

    public static ApiError? Validate(V1.AckItem item)
    {
        if (item.Kind == AckKind.Unspecified || !Enum.IsDefined(item.Kind))
        {
            return ApiErrors.InvalidField("ack.items.kind", "the value is not recognized.");
        }

        if (item.Kind == AckKind.AckSnooze && !FieldRanges.AckLeaseRequest.Snooze.ContainsMs(item.DelayMs))
        {
            return ApiErrors.InvalidField(
                "ack.items.delay_ms", $"a snooze must be from {FieldRanges.AckLeaseRequest.Snooze}.");
        }

        if (item.RunMs < 0)
        {
            return ApiErrors.InvalidField("ack.items.run_ms", "it must not be negative.");
        }

        return item.DelayMs is < 0 or > MaxAckDelayMs && !IsRateLimited(item)
            ? ApiErrors.InvalidField("ack.items.delay_ms", "it must be between 0 and 30 days.")
            : null;
    }

    public static ApiError? Validate(Started started) => started.Tokens.Count > MaxItemsPerMessage
        ? ApiErrors.InvalidField("started.tokens", $"the limit is {MaxItemsPerMessage} items.")
        : null;

    public static ApiError? Validate(Progress progress) =>
        FieldValidator.ValidateRange("progress.percent", progress.Percent, FieldRanges.Progress.Percent)
        ?? (FieldRanges.Progress.NoteLength.Contains(progress.Note.Length)
            ? null
            : ApiErrors.InvalidField("progress.note", $"it must have {FieldRanges.Progress.NoteLength} characters."));

    public static ApiError? Validate(SendOutputRequest request) =>
        request.Pieces.Count > MaxItemsPerMessage
            ? ApiErrors.InvalidField("pieces", $"the limit is {MaxItemsPerMessage} items.")
            : request.Pieces.Any(static piece => piece.Data.Length > OutputFile.RetainedBytesPerEnd)
                ? ApiErrors.InvalidField("pieces.data", $"the limit is {OutputFile.RetainedBytesPerEnd} bytes.")
            : request.Pieces.Any(static piece => piece.Offset is < 0 or > MaxOutputOffset
                || piece.Skipped < 0 || piece.Skipped > piece.Offset)
                ? ApiErrors.InvalidField("pieces.offset", "it must not be negative or less than 'skipped'.")
            : null;

    public static ApiError? Validate(Release release) => release.Items.Count > MaxItemsPerMessage
        ? ApiErrors.InvalidField("release.items", $"the limit is {MaxItemsPerMessage} items.")
        : null;

    /// <param name="numberOf">
    /// Resolves a session ID to its internal number; returns null for an unknown session, whose lease is then treated
    /// as nonexistent.
    /// </param>
    /// <param name="keepsLargeResults">See <see cref="StoredResult.Encode"/>.</param>
    public static AckItem[] ToAckItems(AckBlock ack, Func<string, uint?> numberOf, bool keepsLargeResults = true)
    {
        var items = new AckItem[ack.Items.Count];
        for (var i = 0; i < items.Length; i++)
        {
            var item = ack.Items[i];
            var session = item.Session.Length == 0 ? 0 : numberOf(item.Session);
            var run = session is null ? 0 : item.JobSeq;
            items[i] = new AckItem(
                run, new FencingToken(item.FencingToken), (AckType)item.Kind,
                EncodeResultOrError(item, keepsLargeResults))
            {
                DelayMs = IsRateLimited(item)
                    ? Math.Clamp(item.DelayMs, Limits.MinHandlerPauseMs, Limits.MaxHandlerPauseMs)
                    : item.DelayMs,
                Session = session ?? 0,
                RunMs = (int)Math.Min(item.RunMs, int.MaxValue),
            };
        }

        return items;
    }

    public static RunRef[] ToRunRefs(Release release) =>
        [.. release.Items.Select(static item => new RunRef(item.JobSeq, new FencingToken(item.FencingToken)))];

    public static ServerMessage MapMessage(AckOutcome outcome, long sequence)
    {
        var result = new AckResult { Sequence = sequence };
        foreach (var rejected in outcome.RejectedTokens)
        {
            var reason =
                ApiErrors.FromResultCode(rejected.Code, rejected.Token.ToString())?.Reason ?? ErrorReason.LeaseLost;
            result.Rejected.Add(
                new RejectedAck { FencingToken = rejected.Token.Value, Reason = ApiErrors.GetReasonName(reason) });
        }

        result.Rejected.Add(outcome.NotEnabledTokens.Select(static token => new RejectedAck
        {
            FencingToken = token.Value,
            Reason = ApiErrors.GetReasonName(ErrorReason.FeatureNotEnabled),
        }));
        return new ServerMessage { Acked = result };
    }

    public static ServerMessage MapMessage(IReadOnlyList<LeaseNotice> notices)
    {
        var message = new LeaseNotices();
        foreach (var notice in notices)
        {
            message.Notices.Add(new V1.LeaseNotice
            {
                JobSeq = notice.RunSeq,
                FencingToken = notice.Token.Value,
                Kind = (V1.LeaseNoticeKind)notice.Kind,
            });
        }

        return new ServerMessage { Notices = message };
    }

    // The delay of such an ack comes from another service, so it is clamped instead of rejected.
    private static bool IsRateLimited(V1.AckItem item) =>
        item.Kind is AckKind.AckKeyRateLimited or AckKind.AckQueueRateLimited;

    // An oversized result is truncated instead of rejected, because the job has already succeeded.
    private static ReadOnlyMemory<byte> EncodeResultOrError(V1.AckItem item, bool keepsLargeResults) =>
        item.Kind == AckKind.AckSuccess
            ? StoredResult.Encode(item.Result.Memory, keepsLargeResults)
            : Encoding.UTF8.GetBytes(ErrorText.Truncate(item.Error));
}
