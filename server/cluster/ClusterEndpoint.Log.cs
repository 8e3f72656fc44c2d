using Google.Protobuf;
using Grpc.Core;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Raft;
using Sched.Server.Health;
using Sched.V1;
using Sched.Wire.Format;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Cluster;

/// <summary>
/// Serves the log to a continuous backup. Only a serving leader does, because a follower may apply an entry that the
/// cluster skips later.
/// </summary>
internal sealed partial class ClusterEndpoint
{
    // With one more entry, a response still fits the message limit between nodes.
    private const int MaxLogPageBytes = 2 << 20;

    private static readonly TimeSpan LogReaderAuditInterval = TimeSpan.FromDays(1);

    // When this node last audited each caller that reads the log. Accessed only on the scheduler.
    private readonly Dictionary<string, long> _auditedAtByLogReader = [];

    private readonly record struct LogEnd(
        LogPosition Position, ulong Digest, long EpochUnixMs, long NowMs, int FeatureLevel);

    public override async Task<ReadLogResponse> ReadLog(ReadLogRequest request, ServerCallContext context)
    {
        var log = raft ?? throw LogInMemory().ToException();
        ThrowIf(FieldValidator.ValidateTime("restorable_until", request.RestorableUntil));
        ThrowIf(FieldValidator.ValidateTime("after.time", request.After?.Time));
        var end = await node.Scheduler.RunAsync(() => FindLogEndAsync(request, context));

        // Read on another thread, so that the disk does not delay the scheduler.
        var entries = request.After?.ClusterId != end.Position.ClusterId ? null
            : await Task.Run(() => ReadEntries(log, request.After, end));
        return new ReadLogResponse
        {
            After = entries is null ? end.Position : request.After,
            Entries = { entries ?? [] },
            HasMore = entries is [.., var last] && last.Index < end.Position.Index,
            MemberList = UnsafeByteOperations.UnsafeWrap(log.EncodedMemberList),
            Clock = Times.ToTimestamp(end.EpochUnixMs, end.NowMs),
            FeatureLevel = end.FeatureLevel,
        };
    }

    private async Task<LogEnd> FindLogEndAsync(ReadLogRequest request, ServerCallContext context)
    {
        await AuditLogReaderAsync(Caller.FromContext(context));
        await node.Runtime.ReadBarrierAsync(context.CancellationToken);
        var nowMs = node.Runtime.NowMs;
        var end = node.Host.Read(engine => new LogEnd(
            new LogPosition
            {
                ClusterId = engine.ClusterId.ToString(),
                Index = engine.LastAppliedIndex,
                Term = engine.LastAppliedTerm,
            },
            engine.Digest,
            engine.EpochUnixMs,
            nowMs,
            engine.FeatureLevel));
        if (!node.Runtime.IsLeading)
        {
            throw new NotLeaderException();
        }

        // A time from another cluster's log says nothing about this cluster.
        var until = request.After?.ClusterId == end.Position.ClusterId ? request.RestorableUntil : null;
        status.Archive.RecordRequest(
            until is null ? null : end.EpochUnixMs + nowMs - Times.ToMsRoundedUp(until), node.Time.GetUtcNow());
        return end;
    }

    // The log has every payload, so reading it is audited like a backup, but not for each of the many requests.
    private async Task AuditLogReaderAsync(Caller caller)
    {
        if (!_auditedAtByLogReader.TryGetValue(caller.DisplayName, out var at)
            || node.Time.GetElapsedTime(at) >= LogReaderAuditInterval)
        {
            await node.ProposeAsync(caller, new RecordAuditEvent(Engine.AuditAction.CreateBackup, "log"));
            _auditedAtByLogReader[caller.DisplayName] = node.Time.GetTimestamp();
        }
    }

    private LogEntry[]? ReadEntries(RaftNode log, LogPosition after, LogEnd end)
    {
        try
        {
            var clockMs = after.Time is null ? (long?)null : Times.ToMsRoundedUp(after.Time) - end.EpochUnixMs;
            return log.ReadAppliedEntries((after.Index, after.Term, clockMs), end.Position.Index, MaxLogPageBytes)
                ?.Select(entry => ToLogEntry(entry.Index, entry.Bytes, end)).ToArray();
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            if (e is InvalidDataException)
            {
                status.Alerts.RaiseOrResolve(NodeAlerts.FileCorrupt, e.Message);
            }

            throw LogUnreadable(node.Settings.Name, e.Message).ToException();
        }
    }

    private static LogEntry ToLogEntry(long index, ReadOnlyMemory<byte> bytes, LogEnd end) => new()
    {
        Index = index,
        Term = EntryReader.TermOf(bytes.Span),
        Time = Times.ToTimestamp(end.EpochUnixMs, EntryReader.ClockMsOf(bytes.Span)),
        Data = UnsafeByteOperations.UnsafeWrap(bytes),
        Digest = index == end.Position.Index
            ? UnsafeByteOperations.UnsafeWrap(DigestHistory.Encode(end.Digest))
            : ByteString.Empty,
    };
}
