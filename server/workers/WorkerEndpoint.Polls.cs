using Grpc.Core;
using Sched.Engine;
using Sched.Leader;
using Sched.Server.Auth;
using Sched.V1;

namespace Sched.Server.Workers;

/// <summary>The RPCs for workers that poll for jobs.</summary>
internal sealed partial class WorkerEndpoint
{
    private const long DefaultPollWaitMs = 20_000;
    private const long MaxPollWaitMs = 60_000;

    // The minimum time that a poll waits, because leasing even a ready job requires committing a few log entries.
    private const long MinPollWaitMs = 1_000;

    public override Task<PollJobsResponse> PollJobs(PollJobsRequest request, ServerCallContext context)
    {
        var caller = Caller.FromContext(context);
        var ns = MethodPermissions.ResolveNamespace(request, caller.Principal);
        ApiErrors.ThrowIf(Validate(request)
            ?? MethodPermissions.Authorize(MethodPermissions.WorkerStreamAccess, caller.Principal, ns)
            ?? (caller.Principal.CanLeaseFromQueue(ns, request.Queue)
                ? null
                : AuthErrors.QueueNotPermitted(caller.Principal.Name, ns, request.Queue)));
        var id = ParseSessionId(request.Session);
        var hello = new WorkerHello(
            ns, [request.Queue], request.Worker, request.Version, GetSessionTtlMs(request),
            id is null ? "" : SessionIds.Format(id.Value), GetHeldLeaseTokens(request), GetHeldLeaseTokens(request))
        {
            NewSessionId = id,
            IsPolling = true,
            Capabilities = WorkerMapper.ToCapabilities(request.Capabilities),
            DeclaredSlotCount = request.HasSlots ? request.Slots : null,
            IsSinglePoll = id is null || request.Once,
        };
        var wait = TimeSpan.FromMilliseconds(
            request.Wait is { } requestedWait
                ? Math.Max(MinPollWaitMs, Times.ToMsOrMinusOne(requestedWait))
                : DefaultPollWaitMs);
        var http = context.GetHttpContext();
        return node.Scheduler.RunAsync(async () =>
        {
            // A request need not list the session's leases.
            var leases = id is null ? 0 : node.CountSessionLeases(id.Value);
            if (leases > request.HeldLeases.Count + Limits.MaxRunsPerGrant)
            {
                await caller.Seat.EnterAsync(AdmissionClass.Poll, leases, mayReject: true, context.CancellationToken);
            }

            await node.YieldBeforeResumeAsync(leases);
            try
            {
                var hasCodec = request.Capabilities.Contains(EncodedValue.Capability);
                return await new LongPoll(node, Math.Max(1, request.Max)) { Seat = caller.Seat, HasCodec = hasCodec }
                    .PollAsync(CallerHeaders.GetQuotaKey(http), hello, wait, context.CancellationToken);
            }
            catch (SessionRejectedException e)
            {
                throw node.ToSessionError(e, ns, request.Queue).ToException();
            }
        });
    }

    public override Task<AckLeaseResponse> AckLease(AckLeaseRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var results = await new PollingAcks(node, Caller.FromContext(context), [request]).ApplyAsync();
            ApiErrors.ThrowIf(results[0].Error);
            return results[0].Response;
        });

    public override Task<AckLeasesResponse> AckLeases(AckLeasesRequest request, ServerCallContext context)
    {
        var range = FieldRanges.AckLeasesRequest.AcksLength;
        ApiErrors.ThrowIf(range.Contains(request.Acks.Count)
            ? null
            : ApiErrors.InvalidField("acks", $"it has {request.Acks.Count:N0} acks. Send {range} at a time."));
        return node.Scheduler.RunAsync(async () =>
        {
            var results = await new PollingAcks(node, Caller.FromContext(context), request.Acks).ApplyAsync();
            return new AckLeasesResponse
            {
                Results =
                {
                    results.Select(static each => each.Error is { } error
                        ? new AckLeaseResult { Error = error.ToItemError() }
                        : new AckLeaseResult { Acked = each.Response }),
                },
            };
        });
    }

    public override Task<RenewSessionResponse> RenewSession(RenewSessionRequest request, ServerCallContext context)
    {
        var session = ParseSessionId(request.Session)
            ?? throw ApiErrors.InvalidField("session", "pass the 'session' of the worker's polls.").ToException();
        ApiErrors.ThrowIf(ValidateSlots(request.Slots));
        var client = CallerHeaders.GetQuotaKey(context.GetHttpContext());
        return node.Scheduler.RunAsync(async () =>
        {
            var caller = Caller.FromContext(context);
            ApiErrors.ThrowIf(node.AuthorizeSession(session, caller.Principal));
            var isOpen = await caller.Seat.ReleaseFor(
                node.Runtime.Workers.RenewSessionAsync(session, client, request.HasSlots ? request.Slots : null));
            await ThrowIfFailedAsync(
                caller.Seat, isOpen ? ResultCode.Done : ResultCode.SessionExpired, request.Session);
            return new RenewSessionResponse();
        });
    }

    /// <summary>Validates the fields of a poll request, without reading the cluster state.</summary>
    public static ApiError? Validate(PollJobsRequest request) =>
        FieldValidator.ValidateName("queue", request.Queue)
        | FieldValidator.ValidateKey("worker", request.Worker)
        | FieldValidator.ValidateKey("version", request.Version)
        | (request.Session.Length > 0 && ParseSessionId(request.Session) is null
            ? ApiErrors.InvalidField("session", "use a new UUID for each polling loop, for example from uuidgen.")
            : null)
        | FieldValidator.ValidateRange("max", request.Max, FieldRanges.PollJobsRequest.Max)
        | ValidateSlots(request.Slots)
        | WorkerMapper.ValidateCapabilities("capabilities", request.Capabilities)
        | (request.Wait is { } wait && Times.ToMsOrMinusOne(wait) is < 0 or > MaxPollWaitMs
            ? ApiErrors.InvalidField("wait", "it must be at most 1m. Poll again to wait longer.")
            : null)
        | FieldValidator.ValidateRange("session_ttl", request.SessionTtl, FieldRanges.PollJobsRequest.SessionTtl)
        | (request.HeldLeases.Any(static each => !LeaseHandle.TryParse(each, out _))
            ? ApiErrors.InvalidField("held_leases", "pass the 'lease' of each job that the worker is still running.")
            : null);

    // A deposed leader knows nothing of newer sessions and leases, so it must not tell a worker that they are lost.
    private async Task ThrowIfFailedAsync(Seat seat, ResultCode code, string name)
    {
        if (ApiErrors.FromResultCode(code, name) is { } error)
        {
            await seat.ReleaseFor(node.Runtime.ReadBarrierAsync(CancellationToken.None));
            throw error.ToException();
        }
    }

    private static ApiError? ValidateSlots(int slots) =>
        slots < 0 ? ApiErrors.InvalidField("slots", "it must not be negative.") : null;

    private static long GetSessionTtlMs(PollJobsRequest request) =>
        request.SessionTtl is { } ttl ? Times.ToMsOrMinusOne(ttl) : Limits.DefaultPollSessionTtlMs;

    private static long[] GetHeldLeaseTokens(PollJobsRequest request) =>
        [.. request.HeldLeases.Select(
            static each => LeaseHandle.TryParse(each, out var lease) ? lease.Token.Value : 0)];

    private static SessionId? ParseSessionId(string session) =>
        SessionIds.TryParse(session.Replace("-", "", StringComparison.Ordinal), out var id) ? id : null;
}
