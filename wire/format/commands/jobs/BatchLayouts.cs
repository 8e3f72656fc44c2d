using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>The tags and layouts of the commands for batches.</summary>
internal static class BatchLayouts
{
    public static readonly CommandLayout[] All =
    [
        CommandLayout.FromFields(39, new OpenBatch("", new NewJob()), static (ref fields, open) => open with
        {
            Namespace = fields.Serialize(open.Namespace),
            Batch = fields.SerializeWith(
                open.Batch,
                static (output, job) => NewJobLayout.Write(output, job, queues: 1),
                static (ref input) => NewJobLayout.Read(ref input, queues: 1)),
            Run = fields.SerializeVarint(open.Run),
            HasCommand = fields.Serialize(open.HasCommand),
        }),
        CommandLayout.FromFields(40, new CloseBatch("", ""), static (ref fields, close) => close with
        {
            Namespace = fields.Serialize(close.Namespace),
            Name = fields.Serialize(close.Name),
            Cancel = fields.SerializeOptional(close.Cancel, BulkLayouts.BlankStart, BulkLayouts.SerializeStart),
        }),
        CommandLayout.FromFields(41, new AcceptBatch("", ""), static (ref fields, accept) => accept with
        {
            Namespace = fields.Serialize(accept.Namespace),
            Name = fields.Serialize(accept.Name),
        }),
    ];
}
