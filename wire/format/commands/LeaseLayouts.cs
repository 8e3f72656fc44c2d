using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>The tags and layouts of the commands for worker sessions and leases.</summary>
internal static class LeaseLayouts
{
    public static readonly CommandLayout[] All =
    [
        CommandLayout.FromFields(8, new OpenSession(default, "", [], 0, ""), static (ref fields, open) => open with
        {
            Id = new SessionId(fields.SerializeFixed(open.Id.High), fields.SerializeFixed(open.Id.Low)),
            Namespace = fields.Serialize(open.Namespace),
            Queues = fields.Serialize(open.Queues),
            TtlMs = fields.SerializeVarint(open.TtlMs),
            WorkerName = fields.Serialize(open.WorkerName),
            WorkerVersion = fields.Serialize(open.WorkerVersion),
            IsInOrder = fields.Serialize(open.IsInOrder),
        }),
        CommandLayout.FromFields(9, new ExpireSession(0, []), static (ref fields, expire) => expire with
        {
            Session = fields.SerializeFixed(expire.Session),
            IsStartUnknown = fields.Serialize(expire.IsStartUnknown),
            Started = fields.SerializeWith(expire.Started, TokensLayout.Write, TokensLayout.Read),
        }),
        CommandLayout.FromMethods<GrantLeases>(10, GrantLeasesLayout.Write, GrantLeasesLayout.Read),
        CommandLayout.FromMethods<AckRuns>(11, AckRunsLayout.Write, AckRunsLayout.Read),
        CommandLayout.FromMethods<ReleaseRuns>(12, ReleaseRunsLayout.Write, ReleaseRunsLayout.Read),
        CommandLayout.FromFields(49, new SaveState(WaitLayouts.BlankLease, 0, default, ""), SerializeSave),
        CommandLayout.FromMethods<GrantResumableLeases>(50, GrantLeasesLayout.Write, GrantLeasesLayout.ReadResumable),
        CommandLayout.FromFields(61, new DrainSession(0), static (ref fields, drain) => drain with
        {
            Session = fields.SerializeFixed(drain.Session),
        }),
        CommandLayout.FromFields(
            62, new RecordCaughtInterruption(WaitLayouts.BlankLease, default), static (ref fields, each) => each with
            {
                Lease = WaitLayouts.SerializeLease(ref fields, each.Lease),
                Error = fields.Serialize(each.Error),
            }),
        CommandLayout.FromMethods<GrantCapableLeases>(
            64, GrantLeasesLayout.WriteCapable, GrantLeasesLayout.ReadCapable),
        CommandLayout.FromFields(65, new SaveStep(WaitLayouts.BlankLease, 0, "", default, default), SerializeStep),
        CommandLayout.FromFields(66, new DeferRun(WaitLayouts.BlankLease), static (ref fields, defer) => defer with
        {
            Lease = WaitLayouts.SerializeLease(ref fields, defer.Lease),
        }),
        CommandLayout.FromFields(67, new SendSignal("", 0, "", default), static (ref fields, signal) => signal with
        {
            Namespace = fields.Serialize(signal.Namespace),
            Seq = fields.SerializeVarint(signal.Seq),
            Name = fields.Serialize(signal.Name),
            Value = fields.Serialize(signal.Value),
        }),
    ];

    private static SaveStep SerializeStep(ref LayoutFields fields, SaveStep save) => save with
    {
        Lease = WaitLayouts.SerializeLease(ref fields, save.Lease),
        Number = fields.SerializeVarint(save.Number),
        Step = fields.Serialize(save.Step),
        Status = fields.SerializeEnum(save.Status),
        Value = fields.Serialize(save.Value),
        Suspension = fields.SerializeOptional(
            save.Suspension, WaitLayouts.BlankSuspension, WaitLayouts.SerializeSuspension),
        ResumeLimits = WaitLayouts.SerializeLimits(ref fields, save.ResumeLimits),
    };

    private static SaveState SerializeSave(ref LayoutFields fields, SaveState save) => save with
    {
        Lease = WaitLayouts.SerializeLease(ref fields, save.Lease),
        Number = fields.SerializeVarint(save.Number),
        State = fields.Serialize(save.State),
        Step = fields.Serialize(save.Step),
        Suspension = fields.SerializeOptional(
            save.Suspension, WaitLayouts.BlankSuspension, WaitLayouts.SerializeSuspension),
        WithoutProgress = !fields.IsRc1 && fields.Serialize(save.WithoutProgress),
        ResumeLimits = fields.IsRc1 ? save.ResumeLimits : WaitLayouts.SerializeLimits(ref fields, save.ResumeLimits),
    };
}
