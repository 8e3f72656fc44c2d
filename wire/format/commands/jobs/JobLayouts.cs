using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>The tags and layouts of the commands that submit and change jobs.</summary>
internal static class JobLayouts
{
    public static readonly CommandLayout[] All =
    [
        CommandLayout.FromMethods<SubmitJobs>(5, SubmitJobsLayout.Write, SubmitJobsLayout.Read).Extend<SubmitJobs>(
            60, static submit => submit.Call != 0,
            static (ref fields, submit) => submit with { Call = fields.SerializeVarint(submit.Call) }),
        CommandLayout.FromFields(6, new CancelJobs("", [], false), static (ref fields, cancel) => cancel with
        {
            Namespace = fields.Serialize(cancel.Namespace),
            Force = fields.Serialize(cancel.Force),
            IsByOwner = fields.Serialize(cancel.IsByOwner),
            Jobs = SerializeJobs(ref fields, cancel.Jobs),
        }),
        CommandLayout.FromFields(14, new RequeueJobs("", [], false), SerializeRequeue),
        CommandLayout.FromFields(15, new RescheduleJobs("", [], 0, false, false), SerializeReschedule),
        CommandLayout.FromFields(16, new MoveJobs("", [], ""), static (ref fields, move) => move with
        {
            Namespace = fields.Serialize(move.Namespace),
            Jobs = SerializeJobs(ref fields, move.Jobs),
            Queue = fields.Serialize(move.Queue),
        }).Extend<MoveJobs>(51, static move => move.IsForced, static (ref fields, move) => move with
        {
            IsForced = fields.Serialize(move.IsForced),
        }),
        CommandLayout.FromFields(22, new DeleteJobs("", []), static (ref fields, delete) => delete with
        {
            Namespace = fields.Serialize(delete.Namespace),
            Jobs = SerializeJobs(ref fields, delete.Jobs),
        }),
        CommandLayout.FromMethods<SubmitBlock>(38, SubmitBlockLayout.Write, SubmitBlockLayout.Read).Extend<SubmitBlock>(
            70, static submit => submit.Call != 0,
            static (ref fields, submit) => submit with { Call = fields.SerializeVarint(submit.Call) }),
        CommandLayout.FromFields(42, new CancelByKey("", default), static (ref fields, cancel) => cancel with
        {
            Namespace = fields.Serialize(cancel.Namespace),
            Key = fields.Serialize(cancel.Key),
            Version = fields.SerializeVarint(cancel.Version),
            Owner = fields.SerializeFixed(cancel.Owner),
        }),
    ];

    private static JobRef[] SerializeJobs(ref LayoutFields fields, JobRef[] jobs) => fields.SerializeList(
        jobs, minItemBytes: 1, default(JobRef), static (ref fields, job) => new JobRef(fields.Serialize(job.Id)));

    private static RequeueJobs SerializeRequeue(ref LayoutFields fields, RequeueJobs requeue)
    {
        const int AllowDuplicateRun = 1;
        const int StartsOver = 1 << 1;

        requeue = requeue with
        {
            Namespace = fields.Serialize(requeue.Namespace),
            Jobs = SerializeJobs(ref fields, requeue.Jobs),
        };
        var flags = (requeue.AllowDuplicateRun ? AllowDuplicateRun : 0) | (requeue.StartsOver ? StartsOver : 0);
        flags = fields.SerializeFlags(flags, AllowDuplicateRun | StartsOver);
        return requeue with
        {
            AllowDuplicateRun = (flags & AllowDuplicateRun) != 0,
            StartsOver = (flags & StartsOver) != 0,
        };
    }

    private static RescheduleJobs SerializeReschedule(ref LayoutFields fields, RescheduleJobs change)
    {
        const int AllowDuplicateRun = 1;
        const int IsByOwner = 1 << 1;

        change = change with
        {
            Namespace = fields.Serialize(change.Namespace),
            Jobs = SerializeJobs(ref fields, change.Jobs),
            DueMs = fields.SerializeVarint(change.DueMs),
            DueIsDelay = fields.Serialize(change.DueIsDelay),
        };
        var flags = (change.AllowDuplicateRun ? AllowDuplicateRun : 0) | (change.IsByOwner ? IsByOwner : 0);
        flags = fields.SerializeFlags(flags, AllowDuplicateRun | IsByOwner);
        return change with
        {
            AllowDuplicateRun = (flags & AllowDuplicateRun) != 0,
            IsByOwner = (flags & IsByOwner) != 0,
        };
    }
}
