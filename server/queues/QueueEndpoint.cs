using Grpc.Core;
using Sched.Engine;
using Sched.Server.Membership;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Queues;

/// <summary>Implements the queue RPCs: policies, counters and stats.</summary>
internal sealed partial class QueueEndpoint(Replica node, RecentStats recent) : QueueService.QueueServiceBase
{
    private const long MsPerMinute = 60_000;

    private readonly QueuePageReader _queuePageReader = new(node);
    private readonly StatsHistory _statsHistory = new(node);
    private readonly KeyBacklogReader _keyBacklogReader = new(node);

    public override Task<ListQueuesResponse> ListQueues(ListQueuesRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            var cursor = RequestDefaults.ParsePageToken(request.PageToken);
            ThrowIf(FieldValidator.ValidateKey("contains", request.Contains));
            var pageSize = request.PageSize == 0 ? int.MaxValue : RequestDefaults.PageSizeOrDefault(request.PageSize);
            var index = await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
            var (number, _) = QueueIdResolver.Resolve(node, ns, "");

            // A restricted caller does not see fairness keys, which may belong to another application's jobs.
            var response = await _queuePageReader.ReadPageAsync(
                ns, number, request.Contains, cursor, pageSize, epoch,
                includeKeyNames: !Caller.FromContext(context).IsLimitedToOwnJobs);

            // The response may include entries applied after the read barrier, so report the higher revision.
            response.Revision = Math.Max(index, response.Revision);
            RedactForRestrictedCaller(Caller.FromContext(context), ns, response);
            return response;
        });

    public override Task<GetQueueOrderingResponse> GetQueueOrdering(
        GetQueueOrderingRequest request, ServerCallContext context) => node.Scheduler.RunAsync(async () =>
        {
            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            ThrowIf(FieldValidator.ValidateName("name", request.Name));
            var index = await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var ordering = QueueDeclarations.FindQueue(node, ns, request.Name)?.Ordering ?? KeyOrdering.None;
            return new GetQueueOrderingResponse { Ordering = (Ordering)(ordering + 1), Revision = index };
        });

    public override Task<DeclareQueueOrderingResponse> DeclareQueueOrdering(
        DeclareQueueOrderingRequest request, ServerCallContext context) => node.Scheduler.RunAsync(async () =>
        {
            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            RequestDefaults.ValidateItemCount("queues", request.Queues.Count);
            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var declarations = new QueueDeclarations(node, Caller.FromContext(context), ns, isDryRun: false);
            var response = new DeclareQueueOrderingResponse();
            foreach (var queue in request.Queues)
            {
                await node.Scheduler.YieldAsync();
                context.CancellationToken.ThrowIfCancellationRequested();
                var error = await declarations.ApplyOrderingAsync(
                    queue.Name, queue.Ordering, context.CancellationToken);
                if (error is null)
                {
                    continue;
                }

                response.RejectedQueues.Add(new RejectedQueue { Name = queue.Name, Error = error.ToItemError() });
                if (error.Reason != ErrorReason.PermissionDenied
                    && QueueDeclarations.FindQueue(node, ns, queue.Name) is null)
                {
                    response.MissingQueues.Add(queue.Name);
                }
            }

            return response;
        });

    public override Task<PutQueueResponse> PutQueue(PutQueueRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            ThrowIf(QueueRequests.Validate(request));
            return await node.QueueLocks.RunLockedAsync(
                Caller.FromContext(context), ns, request.Name, PatchAsync, context.CancellationToken);

            async Task<PutQueueResponse> PatchAsync()
            {
                await node.Runtime.ReadBarrierAsync(context.CancellationToken);
                var whole = QueuePatch.Apply(request, QueueDeclarations.FindQueue(node, ns, request.Name));
                ThrowIf(QueueRequests.Validate(whole));
                var put = QueueRequests.ToPutQueueCommand(ns, whole);
                return await ProposeQueueChangeAsync(put, ns, request.Name, context);
            }
        });

    public override Task<Forecast> GetForecast(GetForecastRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            ThrowIf(FieldValidator.ValidateRange("minutes", request.Minutes, FieldRanges.GetForecastRequest.Minutes));
            var minutes = request.Minutes == 0 ? FieldRanges.GetForecastRequest.Minutes.Max : request.Minutes;
            var index = await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
            var nowMs = node.Runtime.NowMs;
            var due = new long[minutes];
            node.Host.RunLocked(engine => engine.DueRunQueries.CountByMinute(nowMs, due));
            var principal = Caller.FromContext(context).Principal;
            var fromMs = nowMs - (nowMs % MsPerMinute);
            return new Forecast
            {
                From = Times.ToTimestamp(epoch, fromMs),
                Due = { due },
                Queues = { await new QueueForecast(node).ListSlowestBacklogsAsync(MaySee) },
                Spikes = { await new SpikeForecast(node).ListSpikesAsync(fromMs, due, epoch, MaySee) },
                Revision = index,
            };

            bool MaySee(string ns) => principal.HasRole(Role.Read, ns);
        });

    public override Task<GetStatsResponse> GetStats(GetStatsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var periodMs = request.Period is null ? StatsHistory.QuarterHourMs : Times.ToMsOrMinusOne(request.Period);
            var (defaultCount, max) = StatsHistory.GetPeriodCountLimits(periodMs) ?? throw InvalidField(
                "period", "it must be 5 seconds, 1 minute, 15 minutes, 1 hour or 1 day.").ToException();
            var count = request.PeriodCount == 0 ? defaultCount : request.PeriodCount;
            ThrowIf(count > 0 && count <= max
                ? null
                : InvalidField("period_count", $"it is {count}, but must be from 1 to {max} for this period."));
            var index = await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
            var (ns, queue) = QueueIdResolver.Resolve(
                node, RequestDefaults.NamespaceOrDefault(request.Namespace), request.Queue);
            var (kind, owner) = queue == 0 ? (PeriodOwner.Namespace, ns) : (PeriodOwner.Queue, queue);
            var response = periodMs < StatsHistory.QuarterHourMs
                ? recent.ReadLatestPeriods(kind, owner, periodMs, count)
                : await _statsHistory.ReadPeriodsAsync(kind, owner, periodMs, count, epoch);
            response.Revision = index;
            return response;
        });

    public override Task<GetKeyBacklogResponse> GetKeyBacklog(
        GetKeyBacklogRequest request, ServerCallContext context) => node.Scheduler.RunAsync(async () =>
        {
            ThrowIf(FieldValidator.ValidateKey("key", request.Key)
                | FieldValidator.ValidateRange("max_keys", request.MaxKeys, FieldRanges.GetKeyBacklogRequest.MaxKeys));
            var index = await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
            var response = await _keyBacklogReader.ReadBacklogAsync(
                RequestDefaults.NamespaceOrDefault(request.Namespace), request, epoch);
            response.Revision = index;
            return response;
        });

    // Hides queues that a restricted caller cannot lease from. Also clears the last error, which may come from another
    // application's job.
    private static void RedactForRestrictedCaller(Caller caller, string ns, ListQueuesResponse response)
    {
        foreach (var queue in caller.IsLimitedToOwnJobs ? response.Queues.ToArray() : [])
        {
            queue.LastError = "";
            if (!caller.Principal.CanLeaseFromQueue(ns, queue.Name))
            {
                response.Queues.Remove(queue);
            }
        }
    }

    private async Task<PutQueueResponse> ProposeQueueChangeAsync(
        Command put, string ns, string name, ServerCallContext context)
    {
        var applied = await node.ProposeAsync(Caller.FromContext(context), put);
        ThrowIf(node.CreateNamespaceErrors(ns).FromResultCode(applied.Result.Code, name, name));
        return new PutQueueResponse { Revision = applied.LogIndex };
    }
}
