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
    private const int ItemsMax = Limits.LeasesPerSession;
    private const long BytesDefault = 16L << 20;

    // The maximum byte credit that a worker may request. It bounds the leases buffered on this node if the worker stops
    // reading.
    private const long BytesMax = 64L << 20;

    private const long DelayMsMax = 30L * 24 * 3_600_000;
    private const int NoteCharsMax = 256;
    private const long OutputBytesMax = 1L << 60;
    private const int TypesMax = 100;

    public static ApiError? ErrorOf(Hello hello)
    {
        if (hello.Queues.Count is 0 or > Limits.QueuesPerSession)
        {
            return ApiErrors.InvalidField("hello.queues", $"specify 1 to {Limits.QueuesPerSession} queues.");
        }

        if (hello.TtlMs != 0 && hello.TtlMs is < Limits.SessionTtlMsMin or > Limits.SessionTtlMsMax)
        {
            return ApiErrors.InvalidField(
                "hello.ttl_ms", $"it must be {Limits.SessionTtlMsMin} to {Limits.SessionTtlMsMax}.");
        }

        if (hello.HeldTokens.Count > ItemsMax)
        {
            return ApiErrors.InvalidField("hello.held_tokens", $"the limit is {ItemsMax} items.");
        }

        if (hello.StartedTokens.Count > ItemsMax)
        {
            return ApiErrors.InvalidField("hello.started_tokens", $"the limit is {ItemsMax} items.");
        }

        if (hello.JobTypes.Count > TypesMax)
        {
            return ApiErrors.InvalidField(
                "hello.job_types", $"the limit is {TypesMax} types. For more, leave it empty.");
        }

        return (hello.Namespace.Length == 0 ? null : FieldValidator.Namespace("hello.namespace", hello.Namespace))
            | hello.Queues.Select(queue => FieldValidator.Name("hello.queues", queue))
                .FirstOrDefault(f => f is not null)
            | hello.JobTypes.Select(type => FieldValidator.Name("hello.job_types", type))
                .FirstOrDefault(f => f is not null)
            | FieldValidator.Key("hello.worker", hello.Worker)
            | FieldValidator.Key("hello.version", hello.Version);
    }

    public static WorkerHello Of(Hello hello) => new(
        RequestDefaults.Namespace(hello.Namespace),
        [.. hello.Queues.Distinct()],
        hello.Worker,
        hello.Version,
        hello.TtlMs == 0 ? Limits.SessionTtlMsDefault : hello.TtlMs,
        hello.ResumeSession,
        [.. hello.HeldTokens],
        [.. hello.StartedTokens])
    {
        Types = [.. hello.JobTypes],
        IsInOrder = hello.StrictQueueOrder,
    };

    public static ApiError? ErrorOf(Credit credit)
    {
        var most = Limits.LeasesPerSession;
        return credit.Slots < 0 || credit.Slots > most
            ? ApiErrors.InvalidField("credit.slots", $"it must be between 0 and {most}.")
            : credit.Prefetch < 0 || credit.Prefetch > most - credit.Slots
                ? ApiErrors.InvalidField("credit.prefetch", $"slots plus prefetch must be 0 to {most}.")
            : credit.Bytes is < 0 or > BytesMax
                ? ApiErrors.InvalidField("credit.bytes", $"it must be 1 to {BytesMax}, or 0 for {BytesDefault}.")
            : null;
    }

    public static long BytesOf(Credit credit) => credit.Bytes == 0 ? BytesDefault : credit.Bytes;

    public static ApiError? ErrorOf(AckBlock ack)
    {
        if (ack.Count is < 0 or > Limits.RunsPerGrant || ack.Succeeded.Length != (ack.Count + 7) / 8)
        {
            return ApiErrors.InvalidField("ack.count", "the bitmap must hold a bit for each of at most 256 jobs.");
        }

        if (ack.Items.Count > ItemsMax)
        {
            return ApiErrors.InvalidField("ack.items", $"the limit is {ItemsMax} items.");
        }

        if (ack.MeanRunUs < 0)
        {
            return ApiErrors.InvalidField("ack.mean_run_us", "it must not be negative.");
        }

        return ack.Items.Select(ErrorOf).FirstOrDefault(static error => error is not null);
    }

    private static ApiError? ErrorOf(V1.AckItem item)
    {
        if (item.Kind == AckKind.Unspecified || !Enum.IsDefined(item.Kind))
        {
            return ApiErrors.InvalidField("ack.items.kind", "the value is not recognized.");
        }

        if (item.Kind == AckKind.AckSnooze && item.DelayMs is < Limits.SnoozeMsMin or > Limits.RunTimeoutMsMax)
        {
            return ApiErrors.InvalidField("ack.items.delay_ms", "a snooze must be between 1 s and 7 days.");
        }

        if (item.RunMs < 0)
        {
            return ApiErrors.InvalidField("ack.items.run_ms", "it must not be negative.");
        }

        return item.DelayMs is < 0 or > DelayMsMax
            ? ApiErrors.InvalidField("ack.items.delay_ms", "it must be between 0 and 30 days.")
            : null;
    }

    public static ApiError? ErrorOf(Started started) => started.Tokens.Count > ItemsMax
        ? ApiErrors.InvalidField("started.tokens", $"the limit is {ItemsMax} items.")
        : null;

    public static ApiError? ErrorOf(Progress progress) =>
        progress.Percent is < 0 or > 100 ? ApiErrors.InvalidField("progress.percent", "it must be between 0 and 100.")
            : progress.Note.Length > NoteCharsMax
                ? ApiErrors.InvalidField("progress.note", $"the limit is {NoteCharsMax} characters.")
            : null;

    public static ApiError? ErrorOf(SendOutputRequest request) =>
        request.Pieces.Count > ItemsMax ? ApiErrors.InvalidField("pieces", $"the limit is {ItemsMax} items.")
            : request.Pieces.Any(static piece => piece.Data.Length > OutputFile.PartBytes)
                ? ApiErrors.InvalidField("pieces.data", $"the limit is {OutputFile.PartBytes} bytes.")
            : request.Pieces.Any(static piece => piece.Offset is < 0 or > OutputBytesMax
                || piece.Skipped < 0 || piece.Skipped > piece.Offset)
                ? ApiErrors.InvalidField("pieces.offset", "it must not be negative or less than 'skipped'.")
            : null;

    public static ApiError? ErrorOf(Release release) => release.Items.Count > ItemsMax
        ? ApiErrors.InvalidField("release.items", $"the limit is {ItemsMax} items.")
        : null;

    /// <param name="numberOf">
    /// Resolves a session ID to its internal number; returns null for an unknown session, whose lease is then treated
    /// as nonexistent.
    /// </param>
    public static AckItem[] ItemsOf(AckBlock ack, Func<string, uint?> numberOf)
    {
        var items = new AckItem[ack.Items.Count];
        for (var i = 0; i < items.Length; i++)
        {
            var item = ack.Items[i];
            var session = item.Session.Length == 0 ? 0 : numberOf(item.Session);
            var run = session is null ? 0 : item.JobSeq;
            items[i] = new AckItem(run, new FencingToken(item.FencingToken), (AckType)item.Kind, DetailOf(item))
            {
                DelayMs = item.DelayMs,
                Session = session ?? 0,
                RunMs = (int)Math.Min(item.RunMs, int.MaxValue),
            };
        }

        return items;
    }

    public static RunRef[] RunsOf(Release release) =>
        [.. release.Items.Select(static item => new RunRef(item.JobSeq, new FencingToken(item.FencingToken)))];

    public static ServerMessage Of(AckOutcome outcome, long sequence)
    {
        var result = new AckResult { Sequence = sequence };
        foreach (var rejected in outcome.Rejected)
        {
            var reason = ApiErrors.Of(rejected.Code, rejected.Token.ToString())?.Reason ?? ErrorReason.LeaseLost;
            result.Rejected.Add(
                new RejectedAck { FencingToken = rejected.Token.Value, Reason = ApiErrors.NameOf(reason) });
        }

        return new ServerMessage { Acked = result };
    }

    public static ServerMessage Of(IReadOnlyList<LeaseNotice> notices)
    {
        var message = new LeaseNotices();
        foreach (var notice in notices)
        {
            message.Notices.Add(new V1.LeaseNotice
            {
                JobSeq = notice.Seq,
                FencingToken = notice.Token.Value,
                Kind = (V1.LeaseNoticeKind)notice.Kind,
            });
        }

        return new ServerMessage { Notices = message };
    }

    // An oversized result is truncated instead of rejected, because the job has already succeeded.
    private static ReadOnlyMemory<byte> DetailOf(V1.AckItem item) => item.Kind == AckKind.AckSuccess
        ? StoredResult.Of(item.Result.Memory)
        : Encoding.UTF8.GetBytes(ErrorText.Truncate(item.Error));
}
