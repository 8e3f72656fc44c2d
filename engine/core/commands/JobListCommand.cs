namespace Sched.Engine;

/// <summary>A command that changes jobs listed by ID. Its result has one item for each job.</summary>
public abstract record JobListCommand(string Namespace, JobRef[] Jobs) : Command
{
    /// <summary>Whether the command may requeue or move a job, which needs the options in the job's record.</summary>
    internal virtual bool NeedsJobOptions => true;

    public override int CountItems() => Jobs.Length;

    public override Command Slice(Range range) => this with { Jobs = Jobs[range] };

    internal override void ExpandLeaseBlocks(LeaseTable leases) => leases.CreateAllRunRows();

    internal override void Prefetch(RecordPrefetcher prefetcher) => prefetcher.RequestRecords(this);

    internal override void PrefetchJobs(RecordPrefetcher prefetcher) => prefetcher.RequestJobs(this);
}
