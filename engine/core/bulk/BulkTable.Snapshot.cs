namespace Sched.Engine;

/// <summary>Serializes bulk operations in a snapshot.</summary>
internal sealed partial class BulkTable : ISnapshotPart
{
    private static readonly StartBulkOperation NoCommand =
        new("", "", new BulkAction(default), new BulkScope("", 0, false), default);

    public void SerializeFields(ref SnapshotFields fields)
    {
        _lastNumber = fields.Pass(_lastNumber);
        fields.PassAll(Changes, new BulkView(0, NoCommand), PassChange, Insert);
    }

    // Writes or reads one bulk operation. Do not reorder the arguments or initializers, because their order defines the
    // serialized format.
    private static BulkView PassChange(ref SnapshotFields fields, BulkView change) =>
        new(fields.Pass(change.Number), PassCommand(ref fields, change.Command))
        {
            State = fields.Pass(change.State),
            Steps = fields.Pass(change.Steps),
            Place = fields.Pass(change.Place),
            Changed = fields.Pass(change.Changed),
            Rejections = fields.PassAll([.. change.Rejections], default, PassRejection),
            StartedMs = fields.Pass(change.StartedMs),
            StartedBy = fields.Pass(change.StartedBy),
            EndedMs = fields.Pass(change.EndedMs),
            LastSeq = fields.Pass(change.LastSeq),
            LastOutcome = fields.Pass(change.LastOutcome),
            NextToken = fields.Pass(change.NextToken),
        };

    private static StartBulkOperation PassCommand(ref SnapshotFields fields, StartBulkOperation start) => new(
        fields.Pass(start.Namespace),
        fields.Pass(start.Id),
        new BulkAction(
            fields.Pass(start.Change.Kind),
            fields.Pass(start.Change.Queue),
            fields.Pass(start.Change.OverMs),
            fields.Pass(start.Change.IsForced)),
        new BulkScope(
            fields.Pass(start.Scope.Queue),
            fields.Pass(start.Scope.States),
            fields.Pass(start.Scope.IsFailed),
            fields.Pass(start.Scope.Batch)),
        fields.Pass(start.Filter))
    {
        Total = fields.Pass(start.Total),
        Restrictions = new() { WithoutCommands = fields.Pass(start.Restrictions.WithoutCommands) },
    };

    private static BulkRejection PassRejection(ref SnapshotFields fields, BulkRejection rejection) =>
        new(fields.Pass(rejection.Code), fields.Pass(rejection.Count));
}
