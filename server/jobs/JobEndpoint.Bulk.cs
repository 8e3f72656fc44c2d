using Google.Protobuf;
using Grpc.Core;
using Sched.Engine;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Jobs;

/// <summary>Bulk operations on all jobs that match a filter.</summary>
internal sealed partial class JobEndpoint
{
    private const long OverMsMax = 30 * 24 * 3_600_000L;
    private const int ListBytesMax = 1 << 20;

    public override Task<BulkOperation> StartBulkOperation(
        StartBulkOperationRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var space = RequestDefaults.Namespace(request.Namespace);
            const string Reserved = Engine.StartBulkOperation.BatchCancellationPrefix;
            ThrowIf(FieldValidator.Id("id", request.Id) | (request.Id.StartsWith(Reserved, StringComparison.Ordinal)
                ? InvalidField("id", $"the prefix '{Reserved}' is reserved for batch cancellations. Choose another ID.")
                : null));
            var action = ActionOf(request);
            var filter = BulkFilter.Of(action.Kind, request.Filter);
            filter.WithoutCommands |= !Caller.Of(context).Principal.May(Role.Command, space);
            await node.Runtime.BarrierAsync(context.CancellationToken);
            var condition = node.Host.Read(
                engine => JobCondition.Of(BulkFilter.OnlyChangeable(action.Kind, filter), space, engine));
            if (action.Kind == BulkKind.Move && !node.Host.Read(
                engine => engine.Queues.Admits(condition.Namespace, action.Queue)))
            {
                throw ApiErrors.Of(ResultCode.QueueNotFound, action.Queue)!.ToException();
            }

            // If the filter selects failed jobs, the operation covers only jobs that had already failed when it
            // started.
            var isOfFailed = filter.Failed || (action.Kind == BulkKind.Cancel && condition.NeedsFailure);
            var scope = new BulkScope(filter.Queue, (ushort)condition.States, isOfFailed);
            var applied = await node.Runtime.ProposeAsync(Caller.Of(context).Text, new StartBulkOperation(
                space, request.Id, action, scope, filter.ToByteArray())
            {
                Total = await _pages.CountQuicklyAsync(condition, context),
            });
            ThrowIf(ApiErrors.Of(applied.Result.Code, request.Id));
            return await FindChangeAsync(space, request.Id, context);
        });

    public override Task<BulkOperation> GetBulkOperation(GetBulkOperationRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            ThrowIf(FieldValidator.Id("id", request.Id));
            await node.Runtime.BarrierAsync(context.CancellationToken);
            return await FindChangeAsync(RequestDefaults.Namespace(request.Namespace), request.Id, context);
        });

    public override Task<ListBulkOperationsResponse> ListBulkOperations(
        ListBulkOperationsRequest request, ServerCallContext context) => node.Scheduler.RunAsync(async () =>
        {
            await node.Runtime.BarrierAsync(context.CancellationToken);
            var space = RequestDefaults.Namespace(request.Namespace);
            var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
            var response = new ListBulkOperationsResponse();
            var bytes = 0;
            response.Operations.Add(node.Host.Read(engine => engine.BulkOperations.List(space)).Reverse()
                .Select(change => MessageOf(change, epoch))
                .TakeWhile(change => (bytes += change.CalculateSize()) < ListBytesMax));
            return response;
        });

    public override Task<BulkOperation> StopBulkOperation(
        StopBulkOperationRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var space = RequestDefaults.Namespace(request.Namespace);
            ThrowIf(FieldValidator.Id("id", request.Id));
            var applied = await node.Runtime.ProposeAsync(
                Caller.Of(context).Text, new StopBulkOperation(space, request.Id));
            ThrowIf(ApiErrors.Of(applied.Result.Code, request.Id));
            return await FindChangeAsync(space, request.Id, context);
        });

    private static BulkAction ActionOf(StartBulkOperationRequest request)
    {
        switch (request.ChangeCase)
        {
            case StartBulkOperationRequest.ChangeOneofCase.Requeue:
                var overMs = request.Requeue.SpreadOver is { } over ? Times.BoundedMs(over) : 0;
                ThrowIf(overMs is < 0 or > OverMsMax
                    ? InvalidField("requeue.spread_over", "it must be between 0 and 30 days.")
                    : null);
                return new BulkAction(
                    BulkKind.Requeue, SpreadMs: overMs, IsForced: request.Requeue.AllowDuplicateRun);
            case StartBulkOperationRequest.ChangeOneofCase.Cancel:
                return new BulkAction(BulkKind.Cancel, IsForced: request.Cancel.Force);
            case StartBulkOperationRequest.ChangeOneofCase.Delete:
                return new BulkAction(BulkKind.Delete);
            case StartBulkOperationRequest.ChangeOneofCase.Move:
                ThrowIf(FieldValidator.Name("move.queue", request.Move.Queue));
                return new BulkAction(BulkKind.Move, request.Move.Queue);
            default:
                throw InvalidField("change", "it is missing: choose requeue, cancel, delete or move.").ToException();
        }
    }

    private async Task<BulkOperation> FindChangeAsync(string space, string id, ServerCallContext context)
    {
        var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
        var found = node.Host.Read(engine => engine.BulkOperations.List(space))
            .LastOrDefault(change => change.Command.Id == id);
        return found is null
            ? throw BulkOperationNotFound(id).ToException()
            : MessageOf(found, epoch);
    }

    private BulkOperation MessageOf(BulkView change, long epochUnixMs)
    {
        var action = change.Command.Change;
        var message = new BulkOperation
        {
            Id = change.Command.Id,
            Namespace = change.Command.Namespace,
            Filter = BulkFilter.Of(change.Command, node.Host),
            State = (V1.BulkState)change.State,
            Changed = change.Changed,
            Rejected = change.Rejections.Sum(static rejection => rejection.Count),
            Rejections = { change.Rejections.OrderByDescending(static rejection => rejection.Count).Select(MessageOf) },
            Total = change.Command.Total,
            StartedBy = change.StartedBy,
            StartedAt = Times.ToTimestamp(epochUnixMs, change.StartedMs),
            FinishedAt = change.EndedMs > 0 ? Times.ToTimestamp(epochUnixMs, change.EndedMs) : null,
        };
        switch (action.Kind)
        {
            case BulkKind.Requeue:
                message.Requeue = new BulkRequeue
                {
                    SpreadOver = action.SpreadMs > 0 ? Times.ToDuration(action.SpreadMs) : null,
                    AllowDuplicateRun = action.IsForced,
                };
                break;
            case BulkKind.Cancel:
                message.Cancel = new BulkCancel { Force = action.IsForced };
                break;
            case BulkKind.Delete:
                message.Delete = new BulkDelete();
                break;
            case BulkKind.Move:
                message.Move = new BulkMove { Queue = action.Queue };
                break;
        }

        return message;
    }

    private static V1.BulkRejection MessageOf(Engine.BulkRejection rejection)
    {
        var (reason, why) = rejection.Code switch
        {
            ResultCode.InvalidState => (ErrorReason.InvalidState,
                "These jobs are leased, or they are UNKNOWN and may have run already."),
            ResultCode.ScheduleBusy => (ErrorReason.InvalidState,
                "These jobs belong to schedules with a fixed delay that have another active run."),
            ResultCode.AlreadyFinished => (ErrorReason.AlreadyFinished, "These jobs have already finished."),
            ResultCode.UniqueConflict => (ErrorReason.UniqueConflict, "Other unfinished jobs hold their unique keys."),
            ResultCode.CommandRoleRequired => (ErrorReason.PermissionDenied,
                "These jobs belong to batches with a command follow-up, which requires the role 'command'."),
            ResultCode.QueueNotFound => (ErrorReason.QueueNotFound, "The new queue does not exist."),
            ResultCode.QueueQuota or ResultCode.JobQuota or ResultCode.PayloadQuota => (ErrorReason.QuotaExceeded,
                "The namespace has reached one of its limits. To see them, run: schedctl namespace list."),
            _ => (ErrorReason.LimitReached, $"The cluster has reached a limit ({rejection.Code})."),
        };
        return new V1.BulkRejection { Reason = NameOf(reason), Count = rejection.Count, Message = why };
    }
}
