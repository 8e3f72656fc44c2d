using Sched.Engine;
using Sched.Leader;
using Sched.Server.Membership;
using Sched.V1;

namespace Sched.Server.Workers;

/// <summary>
/// The acks and heartbeats of one request from a polling worker. A session's acks of the same kind share one command,
/// and each ack has its own result. Runs on the scheduler.
/// </summary>
internal sealed class PollingAcks(Replica node, Caller caller, IReadOnlyList<AckLeaseRequest> requests)
{
    private readonly ApiError?[] _errors = new ApiError?[requests.Count];
    private readonly bool[] _mustStop = new bool[requests.Count];
    private bool _isAnyLeaseRejected;

    /// <summary>Applies the acks. An exception leaves their outcomes unknown, and the worker repeats them.</summary>
    public async Task<(AckLeaseResponse Response, ApiError? Error)[]> ApplyAsync()
    {
        var groups = ReadValidAcks().GroupBy(static ack => (ack.Lease.Session, ack.Request.AckCase));
        await caller.Seat.ReleaseFor(Task.WhenAll(groups.Select(group => ApplyAsync(group.Key.Session, [.. group]))));

        // A deposed leader knows nothing of newer sessions and leases, so it must not tell a worker that they are lost.
        if (_isAnyLeaseRejected)
        {
            await node.Runtime.ReadBarrierAsync(CancellationToken.None);
        }

        return [.. _errors.Select((error, i) => (new AckLeaseResponse { Cancelling = _mustStop[i] }, error))];
    }

    private IEnumerable<ValidAck> ReadValidAcks()
    {
        for (var i = 0; i < requests.Count; i++)
        {
            var request = requests[i];
            _errors[i] = LeaseHandle.TryParse(request.Lease, out var lease) ? Validate(request) : LeaseHandle.Malformed;
            if (_errors[i] is null)
            {
                yield return new ValidAck(i, lease, request);
            }
        }
    }

    private async Task ApplyAsync(SessionId session, ValidAck[] acks)
    {
        var error = node.AuthorizeSession(session, caller.Principal);
        try
        {
            var codes = error is not null ? [] : await (acks[0].Request.AckCase switch
            {
                AckLeaseRequest.AckOneofCase.Heartbeat => Task.WhenAll(acks.Select(ack => RenewAsync(session, ack))),
                AckLeaseRequest.AckOneofCase.Release => node.Runtime.Workers.ReleaseLeasesAsync(
                    session, [.. acks.Select(static ack => new RunRef(ack.Lease.JobSeq, ack.Lease.Token))]),
                _ => ReportOutcomesAsync(session, acks),
            });
            foreach (var (ack, code) in acks.Zip(codes))
            {
                _errors[ack.Index] = ApiErrors.FromResultCode(code, ack.Request.Lease);
                _isAnyLeaseRejected |= _errors[ack.Index] is not null;
            }
        }
        catch (FeatureNotEnabledException feature)
        {
            error = ErrorTranslator.ToApiError(feature);
        }

        foreach (var ack in acks)
        {
            _errors[ack.Index] ??= error;
        }
    }

    private async Task<ResultCode> RenewAsync(SessionId session, ValidAck ack)
    {
        (int, string)? progress = ack.Request.Progress is { } report ? (report.Percent, report.Note) : null;
        var mustStop = await node.Runtime.Workers.RenewLeaseAsync(session, ack.Lease.Token, progress);
        _mustStop[ack.Index] = mustStop == true;
        return mustStop is null ? ResultCode.LeaseLost : ResultCode.Done;
    }

    private async Task<ResultCode[]> ReportOutcomesAsync(SessionId session, ValidAck[] acks)
    {
        var block = new AckBlock { Items = { acks.Select(static ack => ToAckItem(ack.Request, ack.Lease)) } };
        var items = WorkerMapper.ToAckItems(block, static _ => null, node.FeatureLevel >= FeatureLevels.Version1Rc3);
        var codes = await node.Runtime.Workers.AckLeasesAsync(session, items);
        node.ReleasedJobs.RecordAcks(items.Where((_, i) => codes[i] == ResultCode.Done));
        return codes;
    }

    private static ApiError? Validate(AckLeaseRequest request) => request switch
    {
        { Heartbeat: true, Progress: { } progress } =>
            WorkerMapper.Validate(new Progress { Percent = progress.Percent, Note = progress.Note }),
        { Progress: not null } => ApiErrors.InvalidField("progress", "send it only with \"heartbeat\": true."),
        { Heartbeat: true } or { Release: true } => null,
        _ when ToAckItem(request, default) is { Kind: not AckKind.Unspecified } item => WorkerMapper.Validate(item),
        _ => ApiErrors.InvalidField(
            "ack",
            "set one of heartbeat, success, retry, fail, snooze, rate_limited, release, unsupported_type or "
            + "unreadable_payload: {\"success\": null}."),
    };

    // The kind is unspecified if the request reports no outcome.
    private static V1.AckItem ToAckItem(AckLeaseRequest request, LeaseHandle lease)
    {
        var item = new V1.AckItem { JobSeq = lease.JobSeq, FencingToken = lease.Token.Value };
        switch (request.AckCase)
        {
            case AckLeaseRequest.AckOneofCase.Success:
                (item.Kind, item.Result) = (AckKind.AckSuccess, request.Success);
                break;
            case AckLeaseRequest.AckOneofCase.Retry:
                (item.Kind, item.Error) = (AckKind.AckRetry, request.Retry);
                break;
            case AckLeaseRequest.AckOneofCase.Fail:
                (item.Kind, item.Error) = (AckKind.AckFail, request.Fail);
                break;
            case AckLeaseRequest.AckOneofCase.Snooze:
                (item.Kind, item.DelayMs) = (AckKind.AckSnooze, Times.ToMsOrMinusOne(request.Snooze));
                break;
            case AckLeaseRequest.AckOneofCase.RateLimited:
                var limited = request.RateLimited;
                item.Kind = limited.WholeQueue ? AckKind.AckQueueRateLimited : AckKind.AckKeyRateLimited;
                item.DelayMs = limited.RetryAfter is { } delay ? Times.ToMsOrMinusOne(delay) : 0;
                item.Error = limited.Message;
                break;
            case AckLeaseRequest.AckOneofCase.UnsupportedType when request.UnsupportedType:
                item.Kind = AckKind.AckUnsupportedType;
                break;
            case AckLeaseRequest.AckOneofCase.UnreadablePayload:
                (item.Kind, item.Error) = (AckKind.AckUnsupportedType, request.UnreadablePayload);
                break;
        }

        return item;
    }

    private readonly record struct ValidAck(int Index, LeaseHandle Lease, AckLeaseRequest Request);
}
