using Google.Protobuf;
using Grpc.Core;
using Sched.Engine;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Jobs;

/// <summary>Bulk operations on all jobs that match a filter.</summary>
internal sealed partial class JobEndpoint
{
    private const long MaxRequeueSpreadMs = 30 * 24 * 3_600_000L;
    private const int MaxBulkListResponseBytes = 1 << 20;

    public override Task<BulkOperation> StartBulkOperation(
        StartBulkOperationRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            const string Reserved = Engine.StartBulkOperation.BatchCancellationPrefix;
            ThrowIf(FieldValidator.ValidateId("id", request.Id)
                | (request.Id.StartsWith(Reserved, StringComparison.Ordinal)
                    ? InvalidField(
                        "id", $"the prefix '{Reserved}' is reserved for batch cancellations. Choose another ID.")
                    : null));
            if (request.Undo is not null || request.Discard is not null)
            {
                return await StartUndoOrDiscardAsync(ns, request, context);
            }

            if (request.Erase is not null)
            {
                return await StartErasureAsync(ns, request, context);
            }

            var action = ParseBulkAction(request);
            var filter = BulkFilter.ToJobFilter(action.Kind, request.Filter);
            filter.WithoutCommands |= !Caller.FromContext(context).Principal.HasRole(Role.Command, ns);
            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var condition = node.Host.Read(
                engine => JobCondition.FromFilter(
                    BulkFilter.RestrictToChangeableStates(action.Kind, filter), ns, engine));
            if (action.Kind == BulkKind.Move && !node.Host.Read(
                engine => engine.Queues.CanSubmitTo(condition.NamespaceId, action.Queue)))
            {
                throw ApiErrors.FromResultCode(ResultCode.QueueNotFound, action.Queue)!.ToException();
            }

            await FamilySearch.NarrowConditionAsync(node, condition, ns);

            // If the filter selects failed jobs, the operation covers only jobs that had already failed when it
            // started.
            var isOfFailed = filter.Failed || (action.Kind == BulkKind.Cancel && condition.RequiresFailedAttempt);
            var isRequeue = action.Kind == BulkKind.Requeue;
            var scope = new BulkScope(filter.Queue, (ushort)condition.StateMask, isOfFailed);
            if (action.Kind == BulkKind.Cancel && node.Host.Read(engine => IsUndoable(engine, ns, request.Id)))
            {
                action = action with { Kind = BulkKind.UndoableCancel };
            }

            var applied = await node.ProposeAsync(
                Caller.FromContext(context),
                new StartBulkOperation(ns, request.Id, action, scope, filter.ToByteArray())
                {
                    Total = await _searchRunner.CountWithTimeLimitAsync(condition),

                    // The filter does not apply to the children that are requeued with a parent.
                    Restrictions = new() { LacksCommandRole = filter.WithoutCommands && isRequeue },
                });
            ThrowIf(ApiErrors.FromResultCode(applied.Result.Code, request.Id));
            return await ReadBulkOperationAsync(ns, request.Id, context);
        });

    public override Task<BulkOperation> GetBulkOperation(GetBulkOperationRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            ThrowIf(FieldValidator.ValidateId("id", request.Id));
            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            return await ReadBulkOperationAsync(
                RequestDefaults.NamespaceOrDefault(request.Namespace), request.Id, context);
        });

    public override Task<ListBulkOperationsResponse> ListBulkOperations(
        ListBulkOperationsRequest request, ServerCallContext context) => node.Scheduler.RunAsync(async () =>
        {
            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
            var response = new ListBulkOperationsResponse();
            var bytes = 0;
            response.Operations.Add(node.Host.Read(engine => engine.BulkOperations.ListInNamespace(ns)).Reverse()
                .Select(change => ToMessage(change, epoch))
                .TakeWhile(change => (bytes += change.CalculateSize()) < MaxBulkListResponseBytes));
            await AddUnlistedTimeAsync(ns, response.Operations, epoch);
            return response;
        });

    public override Task<BulkOperation> StopBulkOperation(
        StopBulkOperationRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            ThrowIf(FieldValidator.ValidateId("id", request.Id));
            var applied = await node.ProposeAsync(
                Caller.FromContext(context), new StopBulkOperation(ns, request.Id));
            ThrowIf(ApiErrors.FromResultCode(applied.Result.Code, request.Id));
            return await ReadBulkOperationAsync(ns, request.Id, context);
        });

    // A cancel that is retried across the end of an upgrade must still find its operation.
    private static bool IsUndoable(JobEngine engine, string ns, string id) =>
        engine.FeatureLevel >= FeatureLevels.Version1
        && FindBulkOperation(engine, ns, id) is not { StartCommand.Change.Kind: BulkKind.Cancel };

    private static BulkView? FindBulkOperation(JobEngine engine, string ns, string id) =>
        engine.BulkOperations.ListInNamespace(ns).LastOrDefault(change => change.StartCommand.Id == id);

    private async Task<BulkOperation> StartUndoOrDiscardAsync(
        string ns, StartBulkOperationRequest request, ServerCallContext context)
    {
        var caller = Caller.FromContext(context);
        var (kind, field, cancellation) = request.Undo is not null
            ? (BulkKind.Undo, "undo", request.Undo.Operation)
            : (BulkKind.Discard, "discard", request.Discard.Operation);
        ThrowIf(FieldValidator.ValidateId($"{field}.operation", cancellation)
            | (request.Filter?.CalculateSize() > 0
                ? InvalidField("filter", $"'{field}' applies to all jobs of its cancel. Remove the filter.")
                : null));
        await node.Runtime.ReadBarrierAsync(context.CancellationToken);

        // Finalizing the upgrade would not help, because the cancel has retained nothing.
        ThrowIf(node.Host.Read(static engine => engine.FeatureLevel) < FeatureLevels.Version1 ? WhyNoUndo() : null);
        var undo = node.Host.Read(engine => engine.BulkOperations.FindUndo(ns, cancellation));
        var skipCount = kind == BulkKind.Undo ? undo?.Skips.Sum(static skip => skip.Count) : null;
        var action = new BulkAction(kind) { CancellationId = cancellation };
        var applied = await node.ProposeAsync(
            caller,
            new StartBulkOperation(ns, request.Id, action, new BulkScope("", 0, IsFailedOnly: false), default)
            {
                Total = (undo?.JobCount ?? 0) + (skipCount ?? 0),
                Restrictions = new() { LacksCommandRole = !caller.Principal.HasRole(Role.Command, ns) },
            });
        ThrowIf(applied.Result.Code == ResultCode.BulkOperationNotFound
            ? WhyNoUndo()
            : ApiErrors.FromResultCode(applied.Result.Code, request.Id));
        return await ReadBulkOperationAsync(ns, request.Id, context);

        ApiError WhyNoUndo() => node.Host.Read(engine => FindBulkOperation(engine, ns, cancellation)) is null
            ? BulkOperationNotFound(cancellation)
            : BulkOperationNotUndoable(cancellation);
    }

    private async Task<BulkOperation> StartErasureAsync(
        string ns, StartBulkOperationRequest request, ServerCallContext context)
    {
        var (caller, key) = (Caller.FromContext(context), request.Erase.Key);
        ThrowIf((key.Length == 0 ? InvalidField("erase.key", "it is missing. Name the fairness key to erase.") : null)
            | FieldValidator.ValidateKey("erase.key", key)
            | (request.Filter?.CalculateSize() > 0
                ? InvalidField("filter", "'erase' applies to everything that has its key. Remove the filter.")
                : null));
        var applied = await node.ProposeAsync(
            caller,
            new StartBulkOperation(
                ns, request.Id, new BulkAction(BulkKind.Erase) { Key = key }, new BulkScope("", 0, IsFailedOnly: false),
                new JobFilter { Key = key }.ToByteArray())
            {
                Restrictions = new() { LacksCommandRole = !caller.Principal.HasRole(Role.Command, ns) },
            });
        var code = applied.Result.Code;
        ThrowIf(ApiErrors.FromResultCode(code, code == ResultCode.NamespaceNotFound ? ns : request.Id));
        return await ReadBulkOperationAsync(ns, request.Id, context);
    }

    private static BulkAction ParseBulkAction(StartBulkOperationRequest request)
    {
        switch (request.ChangeCase)
        {
            case StartBulkOperationRequest.ChangeOneofCase.Requeue:
                var spreadMs = request.Requeue.SpreadOver is { } over ? Times.ToMsOrMinusOne(over) : 0;
                ThrowIf(spreadMs is < 0 or > MaxRequeueSpreadMs
                    ? InvalidField("requeue.spread_over", "it must be between 0 and 30 days.")
                    : null);
                return new BulkAction(
                    request.Requeue.StartOver ? BulkKind.StartOver : BulkKind.Requeue,
                    SpreadMs: spreadMs, IsForced: request.Requeue.AllowDuplicateRun);
            case StartBulkOperationRequest.ChangeOneofCase.Cancel:
                return new BulkAction(BulkKind.Cancel, IsForced: request.Cancel.Force);
            case StartBulkOperationRequest.ChangeOneofCase.Delete:
                return new BulkAction(BulkKind.Delete);
            case StartBulkOperationRequest.ChangeOneofCase.Move:
                ThrowIf(FieldValidator.ValidateName("move.queue", request.Move.Queue));
                return new BulkAction(BulkKind.Move, request.Move.Queue, IsForced: request.Move.Force);
            default:
                throw InvalidField(
                    "change", "it is missing: choose requeue, cancel, delete, move, undo, discard or erase.")
                    .ToException();
        }
    }

    private async Task<BulkOperation> ReadBulkOperationAsync(string ns, string id, ServerCallContext context)
    {
        var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
        var found = node.Host.Read(engine => FindBulkOperation(engine, ns, id));
        var message = found is null ? throw BulkOperationNotFound(id).ToException() : ToMessage(found, epoch);
        await AddUnlistedTimeAsync(ns, [message], epoch);
        return message;
    }

    private async Task AddUnlistedTimeAsync(string ns, IEnumerable<BulkOperation> operations, long epochUnixMs)
    {
        if (operations.Where(static each => each.Erase is not null).ToList() is [_, ..] erasures
            && await EvictionGaps.FindUnlistedUntilAsync(node, ns) is { } untilMs)
        {
            erasures.ForEach(erasure => erasure.UnlistedUntil = Times.ToTimestamp(epochUnixMs, untilMs));
        }
    }

    private BulkOperation ToMessage(BulkView change, long epochUnixMs)
    {
        var action = change.StartCommand.Change;
        var rejections = BulkRejections.Describe(change);
        var message = new BulkOperation
        {
            Id = change.StartCommand.Id,
            Namespace = change.StartCommand.Namespace,
            Filter = BulkFilter.Show(change, node.Host),
            State = (V1.BulkState)change.State,
            Changed = change.ChangedJobCount,
            Rejected = rejections.Sum(static rejection => rejection.Count),
            Rejections = { rejections },
            Total = change.StartCommand.Total,
            StartedBy = change.StartedBy,
            StartedAt = Times.ToTimestamp(epochUnixMs, change.StartedAtMs),
            FinishedAt = change.FinishedAtMs > 0 ? Times.ToTimestamp(epochUnixMs, change.FinishedAtMs) : null,
        };
        switch (action.Kind)
        {
            case BulkKind.Requeue or BulkKind.StartOver:
                message.Requeue = new BulkRequeue
                {
                    SpreadOver = action.SpreadMs > 0 ? Times.ToDuration(action.SpreadMs) : null,
                    AllowDuplicateRun = action.IsForced,
                    StartOver = action.Kind == BulkKind.StartOver,
                };
                break;
            case BulkKind.Cancel or BulkKind.UndoableCancel:
                message.Cancel = new BulkCancel { Force = action.IsForced };
                AddUndoDetails(message, epochUnixMs);
                break;
            case BulkKind.Undo:
                message.Undo = new BulkUndo { Operation = action.CancellationId };
                break;
            case BulkKind.Discard:
                message.Discard = new BulkDiscard { Operation = action.CancellationId };
                break;
            case BulkKind.Delete:
                message.Delete = new BulkDelete();
                break;
            case BulkKind.Erase:
                var (schedules, definitions, batches) = change.Erased;
                message.Erase = new BulkErase { Key = action.Key };
                message.Erased = new() { Schedules = schedules, OldDefinitions = definitions, Batches = batches };
                break;
            case BulkKind.Move:
                message.Move = new BulkMove { Queue = action.Queue, Force = action.IsForced };
                break;
        }

        return message;
    }

    private void AddUndoDetails(BulkOperation cancel, long epochUnixMs)
    {
        if (node.Host.Read(engine => engine.BulkOperations.FindUndo(cancel.Namespace, cancel.Id)) is { } undo)
        {
            (cancel.UndoUntil, cancel.Undoable) = (Times.ToTimestamp(epochUnixMs, undo.UntilMs), undo.JobCount);
            cancel.UndoSkips.Add(BulkRejections.Describe(undo));
        }
    }
}
