using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>The tags and layouts of the commands for queues, their keys and namespaces.</summary>
internal static class QueueLayouts
{
    private static readonly PutSetting BlankSetting = new("", default);

    public static readonly CommandLayout[] All =
    [
        CommandLayout.FromFields(3, new PutNamespace("", null), static (ref fields, put) => put with
        {
            Name = fields.Serialize(put.Name),
            CreateQueues = fields.Serialize(put.CreateQueues),
            ScheduleIntervalMs = fields.SerializeVarint(put.ScheduleIntervalMs),
            Limits = new NamespaceLimits(
                fields.SerializeVarint(put.Limits.Queues),
                fields.SerializeVarint(put.Limits.Schedules),
                fields.SerializeVarint(put.Limits.Jobs),
                fields.SerializeVarint(put.Limits.PayloadBytes),
                fields.SerializeVarint(put.Limits.SubmitsPerSecond)),
        }).Extend<PutNamespace>(48, static put => put.Limits.KeyOverrides != 0, static (ref fields, put) => put with
        {
            Limits = put.Limits with { KeyOverrides = fields.SerializeVarint(put.Limits.KeyOverrides) },
        }),
        CommandLayout.FromFields(4, new PutQueue("", "", RunPolicy.Unset), static (ref fields, put) => put with
        {
            Namespace = fields.Serialize(put.Namespace),
            Name = fields.Serialize(put.Name),
            Defaults = fields.SerializeWith(put.Defaults, RunPolicyLayout.Write, RunPolicyLayout.Read),
            Limits = new QueueLimits(
                SerializeLimit(ref fields, put.Limits.WholeQueue), SerializeLimit(ref fields, put.Limits.PerKey)),
            History = new RetentionPolicy(
                fields.SerializeVarint(put.History.SucceededHours), fields.SerializeVarint(put.History.FailedHours)),
            AgingMs = fields.SerializeVarint(put.AgingMs),
            Application = fields.SerializeFixed(put.Application),
            ResetsDeclared = fields.Serialize(put.ResetsDeclared),
            Ordering = fields.SerializeEnum(put.Ordering),
        }).Extend<PutQueue>(47, static put => put.MaxHandlerPauseMs != 0, static (ref fields, put) => put with
        {
            MaxHandlerPauseMs = fields.SerializeVarint(put.MaxHandlerPauseMs),
        }),
        CommandLayout.FromFields(13, new PauseQueue("", "", false), static (ref fields, pause) => pause with
        {
            Namespace = fields.Serialize(pause.Namespace),
            Name = fields.Serialize(pause.Name),
            IsPaused = fields.Serialize(pause.IsPaused),
            Note = fields.Serialize(pause.Note),
        }),
        CommandLayout.FromFields(32, new DeleteQueue("", ""), static (ref fields, delete) => delete with
        {
            Namespace = fields.Serialize(delete.Namespace),
            Name = fields.Serialize(delete.Name),
        }),
        CommandLayout.FromFields(33, new DeleteNamespace(""), static (ref fields, delete) => delete with
        {
            Name = fields.Serialize(delete.Name),
            Tokens = fields.SerializeVarints(delete.Tokens),
            Setting = fields.SerializeOptional(delete.Setting, BlankSetting, ClusterLayouts.SerializeSetting),
            EndsBatches = fields.Serialize(delete.EndsBatches),
        }),
        CommandLayout.FromFields(45, new SetKeyOverride("", "", "", default), static (ref fields, set) => set with
        {
            Namespace = fields.Serialize(set.Namespace),
            Queue = fields.Serialize(set.Queue),
            Key = fields.Serialize(set.Key),
            Override = new KeyOverride(
                SerializeLimit(ref fields, set.Override.Limit), fields.SerializeVarint(set.Override.Weight)),
            Version = fields.SerializeVarint(set.Version),
        }),
        CommandLayout.FromFields(46, new SetPause("", "", "", default, 0), static (ref fields, pause) => pause with
        {
            Namespace = fields.Serialize(pause.Namespace),
            Queue = fields.Serialize(pause.Queue),
            Key = fields.Serialize(pause.Key),
            Source = fields.SerializeEnum(pause.Source),
            UntilMs = fields.SerializeFixed(pause.UntilMs),
            Note = fields.Serialize(pause.Note),
            Version = fields.SerializeVarint(pause.Version),
        }),
    ];

    private static RunLimit SerializeLimit(ref LayoutFields fields, RunLimit limit) => new(
        fields.SerializeVarint(limit.MaxConcurrency),
        new Rate(
            fields.SerializeVarint(limit.Rate.Count),
            fields.SerializeVarint(limit.Rate.PeriodMs),
            fields.SerializeVarint(limit.Rate.Burst)));
}
