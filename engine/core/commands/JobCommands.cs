using System.Text;

namespace Sched.Engine;

/// <summary>
/// Submits jobs to one namespace. <see cref="NewJob.QueueIndex"/> is an index into <see cref="Queues"/>.
/// </summary>
public sealed record SubmitJobs(string Namespace, string[] Queues, NewJob[] Jobs) : Command
{
    /// <summary>The number that the caller gives to all tries of its call; 0 for none.</summary>
    public long Call { get; init; }

    public override int MinFeatureLevel => Call != 0 ? FeatureLevels.Version1Rc3
        : Array.Exists(Jobs, static job => job.IsDependentOrChild) ? FeatureLevels.Version1
        : FeatureLevels.Initial;

    public override int CountItems() => Jobs.Length;

    public override Command Slice(Range range)
    {
        var jobs = Jobs[range];
        var queues = DistinctQueues(jobs.Select(static job => job.QueueIndex));
        foreach (ref var job in jobs.AsSpan())
        {
            job = job with { QueueIndex = Array.BinarySearch(queues, job.QueueIndex) };
        }

        return this with { Jobs = jobs, Queues = Array.ConvertAll(queues, queue => Queues[queue]) };
    }

    internal override Result Apply(JobEngine engine) => engine.SubmitHandler.Submit(this);

    internal override void ExpandLeaseBlocks(LeaseTable leases)
    {
        foreach (ref readonly var job in Jobs.AsSpan())
        {
            if (job.Child is { } child)
            {
                leases.CreateRunRows(child.Lease);
            }
        }
    }

    internal override void Prefetch(RecordPrefetcher prefetcher) => prefetcher.RequestRecords(this);

    internal override void PrefetchJobs(RecordPrefetcher prefetcher) => prefetcher.RequestJobs(this);

    // Only the manual run of a schedule is audited.
    internal override AuditRow? CreateAuditRow(Result result, AuditSetting[]? before) =>
        Jobs is [{ TriggeredScheduleName.IsEmpty: false } run]
            && AuditLog.CreateJobActionRow(AuditAction.TriggerSchedule, Namespace, [new JobRef(run.Id)], result)
                is { } row
            ? row with
            {
                NewSettings =
                    run.ContentHash == ContentHash.ComputeForTrigger(null) ? [] : [new("payload", "overridden")],
            }
            : null;
}

/// <summary>
/// Submits a block of similar jobs. The results are the same as for the command that <see cref="Split"/> returns, but
/// this command is cheaper if all jobs are accepted.
/// </summary>
public sealed record SubmitBlock(string Namespace, string Queue, JobBlock Jobs) : Command
{
    /// <inheritdoc cref="SubmitJobs.Call"/>
    public long Call { get; init; }

    /// <summary>Converts the block to a command that lists each job individually.</summary>
    public SubmitJobs Split() => new(Namespace, [Queue], [.. Enumerable.Range(0, Jobs.Count).Select(Jobs.GetJob)])
    {
        Restrictions = Restrictions,
        Call = Call,
    };

    public override int MinFeatureLevel => Call != 0 ? FeatureLevels.Version1Rc3
        : Jobs.HasKeyColumn ? FeatureLevels.Version1
        : FeatureLevels.Initial;

    public override int CountItems() => Jobs.PartCount;

    public override Command Slice(Range range)
    {
        var start = range.Start.Value * JobBlock.JobsPerPart;
        var end = range.End.IsFromEnd ? Jobs.Count : range.End.Value * JobBlock.JobsPerPart;
        return this with { Jobs = Jobs.Slice(start, Math.Min(end, Jobs.Count) - start) };
    }

    internal override Result Apply(JobEngine engine) => engine.SubmitHandler.Submit(this);

    internal override void Prefetch(RecordPrefetcher prefetcher) => prefetcher.RequestRecords(this);

    internal override void PrefetchJobs(RecordPrefetcher prefetcher) => prefetcher.RequestJobs(this);

    internal override Command TakeItems(int count) => Split().Slice(..count);
}

/// <summary>
/// Cancels jobs. A running handler is asked to stop, but may still complete successfully. With <c>Force</c>, its lease
/// is revoked instead.
/// </summary>
public sealed record CancelJobs(string Namespace, JobRef[] Jobs, bool Force) : JobListCommand(Namespace, Jobs)
{
    /// <summary>
    /// Whether the caller submitted these jobs itself. Such cancellations are routine and are not audited.
    /// </summary>
    public bool IsByOwner { get; init; }

    internal override bool NeedsJobOptions => false;

    internal override Result Apply(JobEngine engine) => engine.JobMutationHandler.Cancel(this);

    internal override AuditRow? CreateAuditRow(Result result, AuditSetting[]? before) =>
        IsByOwner ? null : AuditLog.CreateJobActionRow(AuditAction.CancelJobs, Namespace, Jobs, result);
}

/// <summary>
/// Cancels the waiting job of a unique key and asks its running jobs to stop. The result has one item for each of these
/// jobs, newest first.
/// </summary>
public sealed record CancelByKey(string Namespace, ReadOnlyMemory<byte> Key) : Command
{
    /// <summary>See <see cref="UniqueRule.Version"/>.</summary>
    public long Version { get; init; }

    /// <summary>See <see cref="UniqueRule.Owner"/>.</summary>
    public long Owner { get; init; }

    internal override Result Apply(JobEngine engine) => engine.JobMutationHandler.Cancel(this);

    internal override void Prefetch(RecordPrefetcher prefetcher) => prefetcher.RequestRecords(this);

    internal override void PrefetchJobs(RecordPrefetcher prefetcher) => prefetcher.RequestJobs(this);

    internal override AuditRow? CreateAuditRow(Result result, AuditSetting[]? before) =>
        Owner != 0 || result.Items.Length == 0
            ? null
            : new AuditRow(AuditAction.CancelJobs, Namespace, [$"unique-key={Encoding.UTF8.GetString(Key.Span)}"])
            {
                ChangedJobCount = result.Items.Length,
            };
}

/// <summary>
/// Requeues dead jobs with their attempts reset. A job whose outcome is unknown because its worker was lost may have
/// run already, so it is requeued only if the caller allows a duplicate run.
/// </summary>
public sealed record RequeueJobs(string Namespace, JobRef[] Jobs, bool AllowDuplicateRun)
    : JobListCommand(Namespace, Jobs)
{
    /// <summary>Whether the requeued jobs lose their saved state, and their children are cancelled.</summary>
    public bool StartsOver { get; init; }

    public override int MinFeatureLevel => StartsOver ? FeatureLevels.Version1 : FeatureLevels.Initial;

    internal override Result Apply(JobEngine engine) => engine.JobMutationHandler.Requeue(this);

    internal override AuditRow? CreateAuditRow(Result result, AuditSetting[]? before) =>
        AuditLog.CreateJobActionRow(AuditAction.RequeueJobs, Namespace, Jobs, result) is { } row
            ? row with { NewSettings = StartsOver ? [new AuditSetting("start_over", "true")] : [] }
            : null;
}

/// <summary>
/// Changes the due time of jobs, given as an absolute time or a delay. Operators can also requeue dead jobs.
/// </summary>
public sealed record RescheduleJobs(
    string Namespace, JobRef[] Jobs, long DueMs, bool DueIsDelay, bool AllowDuplicateRun)
    : JobListCommand(Namespace, Jobs)
{
    /// <summary>See <see cref="CancelJobs.IsByOwner"/>.</summary>
    public bool IsByOwner { get; init; }

    internal override Result Apply(JobEngine engine) => engine.JobMutationHandler.Reschedule(this);

    internal override AuditRow? CreateAuditRow(Result result, AuditSetting[]? before) =>
        IsByOwner ? null : AuditLog.CreateJobActionRow(AuditAction.RescheduleJobs, Namespace, Jobs, result);
}

/// <summary>Moves waiting jobs to another queue of their namespace.</summary>
public sealed record MoveJobs(string Namespace, JobRef[] Jobs, string Queue) : JobListCommand(Namespace, Jobs)
{
    /// <summary>Whether a job with a key may leave an ordered queue, which gives up the order of its key.</summary>
    public bool IsForced { get; init; }

    public override int MinFeatureLevel => IsForced ? FeatureLevels.Version1 : FeatureLevels.Initial;

    internal override Result Apply(JobEngine engine) => engine.JobMutationHandler.MoveToQueue(this);

    internal override AuditRow? CreateAuditRow(Result result, AuditSetting[]? before) =>
        AuditLog.CreateJobActionRow(AuditAction.MoveJobs, Namespace, Jobs, result) is { } row
            ? row with { NewSettings = [new AuditSetting("to", Queue)] }
            : null;
}

/// <summary>Deletes waiting and dead jobs. Their payload, errors and output are no longer visible.</summary>
public sealed record DeleteJobs(string Namespace, JobRef[] Jobs) : JobListCommand(Namespace, Jobs)
{
    internal override bool NeedsJobOptions => false;

    internal override Result Apply(JobEngine engine) => engine.JobMutationHandler.Delete(this);

    internal override AuditRow? CreateAuditRow(Result result, AuditSetting[]? before) =>
        AuditLog.CreateJobActionRow(AuditAction.DeleteJobs, Namespace, Jobs, result);
}
