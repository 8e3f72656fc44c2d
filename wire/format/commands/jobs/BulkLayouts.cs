using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>The tags and layouts of the commands for bulk operations.</summary>
internal static class BulkLayouts
{
    public static readonly StartBulkOperation BlankStart =
        new("", "", new BulkAction(BulkKind.Cancel), new BulkScope("", 0, false), default);

    public static readonly CommandLayout[] All =
    [
        CommandLayout.FromFields(23, BlankStart, SerializeStart),
        CommandLayout.FromFields(24, new BulkStep(0, 0, [], default), static (ref fields, step) => step with
        {
            Change = fields.SerializeVarint(step.Change),
            Step = fields.SerializeVarint(step.Step),
            Runs = fields.SerializeVarints(step.Runs),
            Cursor = fields.Serialize(step.Cursor),
        }),
        CommandLayout.FromFields(25, new StopBulkOperation("", ""), static (ref fields, stop) => stop with
        {
            Namespace = fields.Serialize(stop.Namespace),
            Id = fields.Serialize(stop.Id),
        }),
    ];

    public static StartBulkOperation SerializeStart(ref LayoutFields fields, StartBulkOperation start) => start with
    {
        Namespace = fields.Serialize(start.Namespace),
        Id = fields.Serialize(start.Id),
        Change = SerializeAction(ref fields, start.Change),
        Scope = new BulkScope(
            fields.Serialize(start.Scope.QueueName),
            fields.SerializeFixed(start.Scope.StateMask),
            fields.Serialize(start.Scope.IsFailedOnly),
            fields.SerializeVarint(start.Scope.BatchNumber)),
        Filter = fields.Serialize(start.Filter),
        Total = fields.SerializeVarint(start.Total),
    };

    private static BulkAction SerializeAction(ref LayoutFields fields, BulkAction change)
    {
        var kind = fields.SerializeEnum(change.Kind);
        return new BulkAction(
            kind, fields.Serialize(change.Queue), fields.SerializeVarint(change.SpreadMs),
            fields.Serialize(change.IsForced))
        {
            CancellationId = kind is BulkKind.Undo or BulkKind.Discard ? fields.Serialize(change.CancellationId) : "",
            Key = kind == BulkKind.Erase ? fields.Serialize(change.Key) : "",
        };
    }
}
