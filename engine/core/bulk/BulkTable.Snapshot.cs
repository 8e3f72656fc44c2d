namespace Sched.Engine;

/// <summary>Serializes bulk operations in a snapshot.</summary>
internal sealed partial class BulkTable : ISnapshotPart
{
    private static readonly StartBulkOperation NoCommand =
        new("", "", new BulkAction(default), new BulkScope("", 0, false), default);

    public void SerializeFields(ref SnapshotFields fields)
    {
        _lastNumber = fields.Serialize(_lastNumber);
        fields.SerializeList(All, new BulkView(0, NoCommand), SerializeOperation, Insert);
    }

    // Writes or reads one bulk operation. Do not reorder the arguments or initializers, because their order defines the
    // serialized format.
    private static BulkView SerializeOperation(ref SnapshotFields fields, BulkView operation) =>
        new(fields.Serialize(operation.Number), SerializeCommand(ref fields, operation.Command))
        {
            State = fields.Serialize(operation.State),
            Steps = fields.Serialize(operation.Steps),
            Cursor = fields.Serialize(operation.Cursor),
            Changed = fields.Serialize(operation.Changed),
            Rejections = fields.SerializeList([.. operation.Rejections], default, SerializeRejection),
            StartedMs = fields.Serialize(operation.StartedMs),
            StartedBy = fields.Serialize(operation.StartedBy),
            EndedMs = fields.Serialize(operation.EndedMs),
            LastSeq = fields.Serialize(operation.LastSeq),
            LastOutcome = fields.Serialize(operation.LastOutcome),
            NextToken = fields.Serialize(operation.NextToken),
        };

    private static StartBulkOperation SerializeCommand(ref SnapshotFields fields, StartBulkOperation start) => new(
        fields.Serialize(start.Namespace),
        fields.Serialize(start.Id),
        new BulkAction(
            fields.Serialize(start.Change.Kind),
            fields.Serialize(start.Change.Queue),
            fields.Serialize(start.Change.SpreadMs),
            fields.Serialize(start.Change.IsForced)),
        new BulkScope(
            fields.Serialize(start.Scope.Queue),
            fields.Serialize(start.Scope.States),
            fields.Serialize(start.Scope.IsFailed),
            fields.Serialize(start.Scope.Batch)),
        fields.Serialize(start.Filter))
    {
        Total = fields.Serialize(start.Total),
        Restrictions = new() { WithoutCommands = fields.Serialize(start.Restrictions.WithoutCommands) },
    };

    private static BulkRejection SerializeRejection(ref SnapshotFields fields, BulkRejection rejection) =>
        new(fields.Serialize(rejection.Code), fields.Serialize(rejection.Count));
}
