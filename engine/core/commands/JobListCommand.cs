namespace Sched.Engine;

/// <summary>A command that changes jobs listed by ID. Its result has one item for each job.</summary>
public abstract record JobListCommand(string Namespace, JobRef[] Jobs) : Command
{
    public override int CountItems() => Jobs.Length;

    public override Command Slice(Range range) => this with { Jobs = Jobs[range] };

    internal override void ExpandLeaseBlocks(LeaseTable leases) => leases.CreateAllRunRows();

    internal override void Prefetch(RunLookup lookup) => lookup.RequestRecords(Namespace, Jobs);
}
