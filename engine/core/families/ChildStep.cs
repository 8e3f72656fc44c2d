namespace Sched.Engine;

/// <summary>
/// Cancels or requeues the next children of a group that is <see cref="GroupStage.Cancelling"/> or
/// <see cref="GroupStage.Requeuing"/>. The leader gets its steps from <see cref="FamilyQueries.ListSteps"/>.
/// </summary>
/// <remarks>
/// A step is rejected with <see cref="ResultCode.StepRejected"/> unless the group has this stage and step number, and
/// then with <see cref="ResultCode.OutOfBounds"/> if it lists too many runs or a wrong one. If the read budget ends,
/// the step covers only its first runs. The result has no items, and its <see cref="Result.ReturnValue"/> is the number
/// of runs covered.
/// </remarks>
/// <param name="Group">The group's number.</param>
/// <param name="Stage">The group's stage.</param>
/// <param name="Step">The group's <see cref="ChildGroupView.StepNumber"/>, which makes the step idempotent.</param>
/// <param name="Runs">
/// Up to <see cref="Limits.MaxChildrenPerStep"/> consecutive children, from <see cref="ChildGroupView.StepIndex"/>. A
/// child that is to stay as it is, for example because its record is corrupt, is listed as 0.
/// </param>
public sealed record ChildStep(long Group, GroupStage Stage, long Step, long[] Runs) : Command
{
    public override int MinFeatureLevel => FeatureLevels.Version1;

    internal override Result Apply(JobEngine engine) => engine.ChildStepHandler.Apply(this);

    internal override void ExpandLeaseBlocks(LeaseTable leases) => leases.CreateAllRunRows();

    internal override void PrefetchJobs(RecordPrefetcher prefetcher) => prefetcher.RequestJobs(this);

    internal override Command TakeItems(int count) => this with { Runs = Runs[..count] };
}
