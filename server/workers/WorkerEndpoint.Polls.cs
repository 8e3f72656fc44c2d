using Grpc.Core;
using Sched.Engine;
using Sched.Leader;
using Sched.Server.Auth;
using Sched.V1;
using AckItem = Sched.V1.AckItem;

namespace Sched.Server.Workers;

/// <summary>The RPCs for workers that poll for jobs.</summary>
internal sealed partial class WorkerEndpoint
{
    private const int TakeMax = 100;
    private const long WaitMsDefault = 20_000;
    private const long WaitMsMax = 60_000;

    // The minimum time that a poll waits, because leasing even a ready job requires committing a few log entries.
    private const long WaitMsMin = 1_000;

    public override Task<PollJobsResponse> PollJobs(PollJobsRequest request, ServerCallContext context)
    {
        var caller = Caller.Of(context);
        var space = MethodPermissions.NamespaceOf(request, caller.Principal);
        ApiErrors.ThrowIf(ErrorOf(request)
            ?? MethodPermissions.Check(MethodPermissions.Working, caller.Principal, space)
            ?? (caller.Principal.MayTakeFrom(space, request.Queue)
                ? null
                : AuthErrors.NotYourQueue(caller.Principal.Name, space, request.Queue)));
        var id = IdOf(request.Session);
        var hello = new WorkerHello(
            space, [request.Queue], request.Worker, request.Version, HoldMsOf(request),
            id is null ? "" : SessionIds.TextOf(id.Value), HeldBy(request), HeldBy(request))
        {
            NewId = id,
            IsPolling = true,
            DeclaredSlots = request.HasSlots ? request.Slots : null,
            IsSinglePoll = id is null || request.Once,
        };
        var wait = TimeSpan.FromMilliseconds(
            request.Wait is { } chosen ? Math.Max(WaitMsMin, Times.BoundedMs(chosen)) : WaitMsDefault);
        var http = context.GetHttpContext();
        return node.Scheduler.RunAsync(async () =>
        {
            try
            {
                return await new LongPoll(node, Math.Max(1, request.Max))
                    .RunAsync(CallerHeaders.ClientOf(http), hello, wait, context.CancellationToken);
            }
            catch (SessionRejectedException e)
            {
                throw node.ErrorOf(e, space, request.Queue).ToException();
            }
        });
    }

    public override Task<AckLeaseResponse> AckLease(AckLeaseRequest request, ServerCallContext context)
    {
        if (!LeaseName.TryParse(request.Lease, out var lease) || !SessionIds.TryParse(lease.Session, out var session))
        {
            throw ApiErrors.InvalidField("lease", "pass the 'lease' of a job returned by PollJobs.").ToException();
        }

        ApiErrors.ThrowIf(ErrorOfProgress(request));
        (int, string)? progress = request.Progress is { } report ? (report.Percent, report.Note) : null;
        return node.Scheduler.RunAsync(async () =>
        {
            ApiErrors.ThrowIf(ErrorOf(session, Caller.Of(context).Principal));
            if (request is { AckCase: AckLeaseRequest.AckOneofCase.Heartbeat, Heartbeat: true })
            {
                var mustStop = await node.Runtime.RenewAsync(session, lease.Token, progress);
                await ThrowUnlessDoneAsync(mustStop is null ? ResultCode.LeaseLost : ResultCode.Done, request.Lease);
                return new AckLeaseResponse { Cancelling = mustStop == true };
            }

            if (request.Release)
            {
                var code = await node.Runtime.ReleaseAsync(session, new RunRef(lease.Run, lease.Token));
                await ThrowUnlessDoneAsync(code, request.Lease);
                return new AckLeaseResponse();
            }

            var ack = new AckBlock { Items = { AckOf(request, lease) } };
            ApiErrors.ThrowIf(WorkerMapper.ErrorOf(ack));
            var items = WorkerMapper.ItemsOf(ack, static _ => null);
            await ThrowUnlessDoneAsync(await node.Runtime.AckAsync(session, items[0]), request.Lease);
            node.Returned.Record(items);
            return new AckLeaseResponse();
        });
    }

    public override Task<RenewSessionResponse> RenewSession(RenewSessionRequest request, ServerCallContext context)
    {
        var session = IdOf(request.Session)
            ?? throw ApiErrors.InvalidField("session", "pass the 'session' of the worker's polls.").ToException();
        ApiErrors.ThrowIf(ErrorOfSlots(request.Slots));
        var client = CallerHeaders.ClientOf(context.GetHttpContext());
        return node.Scheduler.RunAsync(async () =>
        {
            ApiErrors.ThrowIf(ErrorOf(session, Caller.Of(context).Principal));
            var isOpen = await node.Runtime.RenewSessionAsync(session, client, request.HasSlots ? request.Slots : null);
            await ThrowUnlessDoneAsync(isOpen ? ResultCode.Done : ResultCode.SessionExpired, request.Session);
            return new RenewSessionResponse();
        });
    }

    /// <summary>Validates the fields of a poll request, without reading the cluster state.</summary>
    public static ApiError? ErrorOf(PollJobsRequest request) =>
        FieldValidator.Name("queue", request.Queue)
        | FieldValidator.Key("worker", request.Worker)
        | FieldValidator.Key("version", request.Version)
        | (request.Session.Length > 0 && IdOf(request.Session) is null
            ? ApiErrors.InvalidField("session", "use a new UUID for each polling loop, for example from uuidgen.")
            : null)
        | (request.Max is < 0 or > TakeMax ? ApiErrors.InvalidField("max", $"it must be 1 to {TakeMax}.") : null)
        | ErrorOfSlots(request.Slots)
        | (request.Wait is { } wait && Times.BoundedMs(wait) is < 0 or > WaitMsMax
            ? ApiErrors.InvalidField("wait", "it must be at most 1m. Poll again to wait longer.")
            : null)
        | (HoldMsOf(request) is < Limits.PollTtlMsMin or > Limits.PollTtlMsMax
            ? ApiErrors.InvalidField("session_ttl", "it must be between 10s and 12h.")
            : null)
        | (request.HeldLeases.Any(static each => !LeaseName.TryParse(each, out _))
            ? ApiErrors.InvalidField("held_leases", "pass the 'lease' of each job that the worker is still running.")
            : null);

    // A deposed leader knows nothing of newer sessions and leases, so it must not tell a worker that they are lost.
    private async Task ThrowUnlessDoneAsync(ResultCode code, string name)
    {
        if (ApiErrors.Of(code, name) is { } error)
        {
            await node.Runtime.BarrierAsync(CancellationToken.None);
            throw error.ToException();
        }
    }

    private static ApiError? ErrorOfSlots(int slots) =>
        slots < 0 ? ApiErrors.InvalidField("slots", "it must not be negative.") : null;

    private static ApiError? ErrorOfProgress(AckLeaseRequest request) =>
        request.Progress is not { } progress ? null
            : request.Heartbeat
                ? WorkerMapper.ErrorOf(new Progress { Percent = progress.Percent, Note = progress.Note })
            : ApiErrors.InvalidField("progress", "send it only with \"heartbeat\": true.");

    private static long HoldMsOf(PollJobsRequest request) =>
        request.SessionTtl is { } hold ? Times.BoundedMs(hold) : Limits.PollTtlMsDefault;

    private static long[] HeldBy(PollJobsRequest request) =>
        [.. request.HeldLeases.Select(static each => LeaseName.TryParse(each, out var lease) ? lease.Token.Value : 0)];

    private static SessionId? IdOf(string session) =>
        SessionIds.TryParse(session.Replace("-", "", StringComparison.Ordinal), out var id) ? id : null;

    private ApiError? ErrorOf(SessionId session, Principal principal) => node.QueuesOf(session)
        .Where(own => !principal.MayTakeFrom(own.Space, own.Queue))
        .Select(own => AuthErrors.NotYourQueue(principal.Name, own.Space, own.Queue))
        .FirstOrDefault();

    private static AckItem AckOf(AckLeaseRequest request, LeaseName lease)
    {
        var item = new AckItem { JobSeq = lease.Run, FencingToken = lease.Token.Value };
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
                (item.Kind, item.DelayMs) =
                    (AckKind.AckSnooze, Times.BoundedMs(request.Snooze));
                break;
            case AckLeaseRequest.AckOneofCase.UnsupportedType when request.UnsupportedType:
                item.Kind = AckKind.AckUnsupportedType;
                break;
            default:
                throw ApiErrors.InvalidField(
                    "ack",
                    "set one of heartbeat, success, retry, fail, snooze, release or unsupported_type: "
                    + "{\"success\": null}.")
                    .ToException();
        }

        return item;
    }
}
