namespace Sched.Engine;

/// <summary>Serializes bulk operations in a snapshot.</summary>
internal sealed partial class BulkTable : ISnapshotPart
{
    private static readonly StartBulkOperation EmptyCommand =
        new("", "", new BulkAction(default), new BulkScope("", 0, false), default);

    public void SerializeFields(ref SnapshotFields fields)
    {
        _lastOperationNumber = fields.Serialize(_lastOperationNumber);
        fields.SerializeList(AllOperations, new BulkView(0, EmptyCommand), SerializeOperation, AddToIndexes);
    }

    private static BulkView SerializeOperation(ref SnapshotFields fields, BulkView operation)
    {
        var (common, erased) = (SerializeCommonFields(ref fields, operation), operation.Erased);
        return common.StartCommand.Change.Kind != BulkKind.Erase ? common : common with
        {
            Erased = new ErasureCounts(
                fields.Serialize(erased.Schedules), fields.Serialize(erased.OldDefinitions),
                fields.Serialize(erased.Batches)),
        };
    }

    // Do not reorder the arguments or initializers, because their order defines the serialized format.
    private static BulkView SerializeCommonFields(ref SnapshotFields fields, BulkView operation) =>
        new(fields.Serialize(operation.Number), SerializeCommand(ref fields, operation.StartCommand))
        {
            State = fields.Serialize(operation.State),
            AppliedStepCount = fields.Serialize(operation.AppliedStepCount),
            SearchCursor = fields.Serialize(operation.SearchCursor),
            ChangedJobCount = fields.Serialize(operation.ChangedJobCount),
            Rejections = fields.SerializeList([.. operation.Rejections], default, SerializeRejection),
            StartedAtMs = fields.Serialize(operation.StartedAtMs),
            StartedBy = fields.Serialize(operation.StartedBy),
            FinishedAtMs = fields.Serialize(operation.FinishedAtMs),
            LastRunSeqAtStart = fields.Serialize(operation.LastRunSeqAtStart),
            LastOutcomeAtStart = fields.Serialize(operation.LastOutcomeAtStart),
            NextFencingTokenAtStart = fields.Serialize(operation.NextFencingTokenAtStart),
            DeferredRuns = fields.Version >= 2 ? fields.Serialize(operation.DeferredRuns) : [],
            Skips = fields.Version >= 2 ? fields.SerializeList([.. operation.Skips], default, SerializeSkip) : [],
            IsSweeping = fields.Version >= 3 && fields.Serialize(operation.IsSweeping),
        };

    private static StartBulkOperation SerializeCommand(ref SnapshotFields fields, StartBulkOperation start) => new(
        fields.Serialize(start.Namespace),
        fields.Serialize(start.Id),
        SerializeAction(ref fields, start.Change),
        new BulkScope(
            fields.Serialize(start.Scope.QueueName),
            fields.Serialize(start.Scope.StateMask),
            fields.Serialize(start.Scope.IsFailedOnly),
            fields.Serialize(start.Scope.BatchNumber)),
        fields.Serialize(start.Filter))
    {
        Total = fields.Serialize(start.Total),
        Restrictions = new() { LacksCommandRole = fields.Serialize(start.Restrictions.LacksCommandRole) },
    };

    private static BulkAction SerializeAction(ref SnapshotFields fields, BulkAction action)
    {
        var kind = fields.Serialize(action.Kind);
        return new BulkAction(
            kind, fields.Serialize(action.Queue), fields.Serialize(action.SpreadMs), fields.Serialize(action.IsForced))
        {
            CancellationId = kind is BulkKind.Undo or BulkKind.Discard ? fields.Serialize(action.CancellationId) : "",
            Key = kind == BulkKind.Erase ? fields.Serialize(action.Key) : "",
        };
    }

    private static UndoSkip SerializeSkip(ref SnapshotFields fields, UndoSkip skip) =>
        new(fields.Serialize(skip.Reason), fields.Serialize(skip.Count));

    private static BulkRejection SerializeRejection(ref SnapshotFields fields, BulkRejection rejection) =>
        new(fields.Serialize(rejection.Code), fields.Serialize(rejection.Count));
}
