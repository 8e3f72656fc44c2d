using Grpc.Core;
using Sched.Engine;
using Sched.Server.Membership;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Queues;

/// <summary>Implements the queue RPCs: policies, counters and stats.</summary>
internal sealed partial class QueueEndpoint(Replica node, RecentStats recent) : QueueService.QueueServiceBase
{
    private const int ForecastMinutesMax = 24 * 60;
    private const long MsPerMinute = 60_000;

    private readonly QueueScan _queues = new(node);
    private readonly StatsHistory _stats = new(node);
    private readonly KeyBacklogReader _keys = new(node);

    public override Task<ListQueuesResponse> ListQueues(ListQueuesRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var space = RequestDefaults.Namespace(request.Namespace);
            var place = RequestDefaults.Place(request.PageToken);
            ThrowIf(FieldValidator.Key("contains", request.Contains));
            var pageSize = request.PageSize == 0 ? int.MaxValue : RequestDefaults.PageSize(request.PageSize);
            var index = await node.Runtime.BarrierAsync(context.CancellationToken);
            var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
            var (number, _) = QueueIdResolver.Find(node, space, "");

            // A restricted caller does not see fairness keys, which may belong to another application's jobs.
            var response = await _queues.ReadAsync(
                space, number, request.Contains, place, pageSize, epoch, namesKeys: !Caller.Of(context).IsOwnOnly);

            // The response may include entries applied after the read barrier, so report the higher revision.
            response.Revision = Math.Max(index, response.Revision);
            LeaveOwn(Caller.Of(context), space, response);
            return response;
        });

    public override Task<GetQueueOrderingResponse> GetQueueOrdering(
        GetQueueOrderingRequest request, ServerCallContext context) => node.Scheduler.RunAsync(async () =>
        {
            var space = RequestDefaults.Namespace(request.Namespace);
            ThrowIf(FieldValidator.Name("name", request.Name));
            var index = await node.Runtime.BarrierAsync(context.CancellationToken);
            var ordering = node.Host.Read(engine => engine.Namespaces.TryGet(space, out var number)
                && engine.Queues.TryGet(number, request.Name, out var queue)
                    ? engine.Queues.Get(queue).Ordering
                    : KeyOrdering.None);
            return new GetQueueOrderingResponse { Ordering = (Ordering)(ordering + 1), Revision = index };
        });

    public override Task<PutQueueResponse> PutQueue(PutQueueRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var space = RequestDefaults.Namespace(request.Namespace);
            ThrowIf(QueueRequests.Validate(node, Caller.Of(context), space, request));
            return await PutAsync(QueueRequests.ToCommand(space, request), space, request.Name, context);
        });

    public override Task<PutQueueResponse> PauseQueue(PauseQueueRequest request, ServerCallContext context) =>
        PauseAsync(request, isPaused: true, context);

    public override Task<PutQueueResponse> ResumeQueue(PauseQueueRequest request, ServerCallContext context) =>
        PauseAsync(request, isPaused: false, context);

    public override Task<Forecast> GetForecast(GetForecastRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var minutes = request.Minutes == 0 ? ForecastMinutesMax : request.Minutes;
            ThrowIf(minutes is > 0 and <= ForecastMinutesMax
                ? null
                : ApiErrors.InvalidField("minutes", $"it must be between 1 and {ForecastMinutesMax}."));
            var index = await node.Runtime.BarrierAsync(context.CancellationToken);
            var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
            var nowMs = node.Runtime.NowMs;
            var due = new long[minutes];
            node.Host.Locked(engine => engine.Due.CountByMinute(nowMs, due));
            var principal = Caller.Of(context).Principal;
            var fromMs = nowMs - (nowMs % MsPerMinute);
            return new Forecast
            {
                From = Times.ToTimestamp(epoch, fromMs),
                Due = { due },
                Queues = { await new QueueForecast(node).ListAsync(MaySee) },
                Spikes = { await new SpikeForecast(node).ListAsync(fromMs, due, epoch, MaySee) },
                Revision = index,
            };

            bool MaySee(string space) => principal.May(Role.Read, space);
        });

    public override Task<GetStatsResponse> GetStats(GetStatsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var periodMs = request.Period is null ? StatsHistory.QuarterMs : Times.BoundedMs(request.Period);
            var (usual, max) = StatsHistory.PeriodsOf(periodMs) ?? throw InvalidField(
                "period", "it must be 5 seconds, 1 minute, 15 minutes, 1 hour or 1 day.").ToException();
            var count = request.PeriodCount == 0 ? usual : request.PeriodCount;
            ThrowIf(count > 0 && count <= max
                ? null
                : InvalidField("period_count", $"it is {count}, but must be from 1 to {max} for this period."));
            var index = await node.Runtime.BarrierAsync(context.CancellationToken);
            var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
            var (space, queue) = QueueIdResolver.Find(
                node, RequestDefaults.Namespace(request.Namespace), request.Queue);
            var (kind, owner) = queue == 0 ? (PeriodOwner.Namespace, space) : (PeriodOwner.Queue, queue);
            var response = periodMs < StatsHistory.QuarterMs
                ? recent.Read(kind, owner, periodMs, count)
                : await _stats.ReadAsync(kind, owner, periodMs, count, epoch);
            response.Revision = index;
            return response;
        });

    public override Task<GetKeyBacklogResponse> GetKeyBacklog(
        GetKeyBacklogRequest request, ServerCallContext context) => node.Scheduler.RunAsync(async () =>
        {
            ThrowIf(FieldValidator.Key("key", request.Key)
                | (request.MaxKeys is >= 0 and <= KeyBacklogReader.KeysMax
                    ? null
                    : InvalidField(
                        "max_keys", $"it is {request.MaxKeys}, but must be from 1 to {KeyBacklogReader.KeysMax}.")));
            var index = await node.Runtime.BarrierAsync(context.CancellationToken);
            var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
            var response = await _keys.ReadAsync(RequestDefaults.Namespace(request.Namespace), request, epoch);
            response.Revision = index;
            return response;
        });

    private Task<PutQueueResponse> PauseAsync(PauseQueueRequest request, bool isPaused, ServerCallContext context) =>
        node.Scheduler.RunAsync(() =>
        {
            var space = RequestDefaults.Namespace(request.Namespace);
            ThrowIf(FieldValidator.Name("name", request.Name) ?? FieldValidator.Note("note", request.Note));
            var pause = new PauseQueue(space, request.Name, isPaused) { Note = isPaused ? request.Note : "" };
            return PutAsync(pause, space, request.Name, context);
        });

    // Hides queues that a restricted caller cannot lease from. Also clears the last error, which may come from another
    // application's job.
    private static void LeaveOwn(Caller caller, string space, ListQueuesResponse response)
    {
        foreach (var queue in caller.IsOwnOnly ? response.Queues.ToArray() : [])
        {
            queue.LastError = "";
            if (!caller.Principal.MayTakeFrom(space, queue.Name))
            {
                response.Queues.Remove(queue);
            }
        }
    }

    private async Task<PutQueueResponse> PutAsync(Command put, string space, string name, ServerCallContext context)
    {
        var applied = await node.Runtime.ProposeAsync(Caller.Of(context).Text, put);
        ThrowIf(node.ErrorsOf(space).Of(applied.Result.Code, name, name));
        return new PutQueueResponse { Revision = applied.Index };
    }
}
