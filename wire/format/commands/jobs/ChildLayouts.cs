using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>The tags and layouts of the commands for children.</summary>
internal static class ChildLayouts
{
    public static readonly ChildRef BlankChild = new(WaitLayouts.BlankLease, "", 0);

    public static readonly CommandLayout[] All =
    [
        CommandLayout.FromFields(
            52, new RunChildren(WaitLayouts.BlankLease, "", 0, default, ChildrenAction.Start), SerializeRequest),
        CommandLayout.FromFields(53, new ChildStep(0, GroupStage.Running, 0, []), static (ref fields, step) => step with
        {
            Group = fields.SerializeVarint(step.Group),
            Stage = fields.SerializeEnum(step.Stage),
            Step = fields.SerializeVarint(step.Step),
            Runs = fields.SerializeVarints(step.Runs),
        }),
    ];

    public static ChildRef SerializeChild(ref LayoutFields fields, ChildRef child)
    {
        child = child with { Lease = WaitLayouts.SerializeLease(ref fields, child.Lease) };
        return fields.IsRc1 ? child : child with
        {
            Group = fields.Serialize(child.Group),
            Index = fields.SerializeVarint(child.Index),
            HasCommand = fields.Serialize(child.HasCommand),
        };
    }

    private static RunChildren SerializeRequest(ref LayoutFields fields, RunChildren request) => request with
    {
        Lease = WaitLayouts.SerializeLease(ref fields, request.Lease),
        Name = fields.Serialize(request.Name),
        Count = fields.SerializeVarint(request.Count),
        Hash = fields.Serialize(request.Hash),
        Action = fields.SerializeEnum(request.Action),
        QuotaBytes = fields.SerializeVarint(request.QuotaBytes),
        ResumeLimits = WaitLayouts.SerializeLimits(ref fields, request.ResumeLimits),
    };
}
