using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>The field lists that dependents, children and saves have in common.</summary>
internal static class WaitLayouts
{
    public static readonly LeaseRef BlankLease = new(0, 0, default);
    public static readonly Dependencies BlankDependencies = new([], WaitKind.WaitOnFailure);
    public static readonly Suspension BlankSuspension = new([], 0);

    public static LeaseRef SerializeLease(ref LayoutFields fields, LeaseRef lease) => new(
        fields.SerializeFixed(lease.Session),
        fields.SerializeVarint(lease.Seq),
        new FencingToken(fields.SerializeFixed(lease.Token.Value)));

    public static Dependencies SerializeDependencies(ref LayoutFields fields, Dependencies after) => after with
    {
        Kind = fields.SerializeEnum(after.Kind),
        Targets = fields.SerializeList(after.Targets, minItemBytes: 1, default(WaitTarget), SerializeTarget),
    };

    public static Suspension SerializeSuspension(ref LayoutFields fields, Suspension suspension) => new(
        fields.SerializeList(suspension.Targets, minItemBytes: 1, default(WaitTarget), SerializeTarget),
        fields.SerializeVarint(suspension.TimeoutMs))
    {
        MinMs = fields.SerializeVarint(suspension.MinMs),
    };

    public static ResumeLimits SerializeLimits(ref LayoutFields fields, ResumeLimits limits) =>
        new(fields.SerializeVarint(limits.SavedStates), fields.SerializeVarint(limits.WaitReferences));

    // One varint, whose lowest bit marks a batch.
    private static WaitTarget SerializeTarget(ref LayoutFields fields, WaitTarget target)
    {
        var packedTarget = (target.Seq << 1) | (target.IsBatch ? 1L : 0L);
        packedTarget = fields.SerializeVarint(packedTarget);
        return new WaitTarget(packedTarget >> 1, IsBatch: (packedTarget & 1) != 0);
    }
}
