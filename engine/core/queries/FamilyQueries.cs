namespace Sched.Engine;

/// <summary>Queries groups of children, which are kept while their parent can run again. It reads no records.</summary>
public sealed class FamilyQueries
{
    private readonly ApplyContext _applyContext;
    private readonly RunTable _runs;
    private readonly SavedStateTable _savedStates;
    private readonly FamilyTable _families;
    private readonly RunLookup _lookup;

    internal FamilyQueries(
        ApplyContext entry, RunTable runs, SavedStateTable savedStates, FamilyTable families, RunLookup lookup) =>
        (_applyContext, _runs, _savedStates, _families, _lookup) = (entry, runs, savedStates, families, lookup);

    /// <summary>The ID of a child. It changes only when the parent starts over.</summary>
    public byte[] CreateChildId(long parentSeq, string group, int index) => JobIds.CreateChildId(
        _applyContext.HashKey, parentSeq, _savedStates.Find(parentSeq)?.Generation ?? 0, group, index);

    public ChildGroupView? FindGroup(long parentSeq, string name) => _families.Find(parentSeq, name);

    /// <summary>Finds a group in any stage.</summary>
    public ChildGroupView? FindGroup(long number) => _families.Find(number);

    /// <inheritdoc cref="FamilyTable.FindGroupToReopen"/>
    public ChildGroupView? FindGroupToReopen(long parentSeq) => _families.FindGroupToReopen(parentSeq);

    /// <summary>The group of a child; null for other jobs, and once the child is an independent job.</summary>
    public ChildGroupView? FindGroupOfChild(long seq) => _families.FindGroupOf(seq);

    /// <summary>A job's groups, oldest first: at most <see cref="Limits.MaxGroupsPerJob"/>.</summary>
    public IReadOnlyList<ChildGroupView> ListGroups(long parentSeq) => _families.ListGroups(parentSeq);

    /// <inheritdoc cref="FamilyTable.Summarize"/>
    public ChildrenSummary? Summarize(long parentSeq) => _families.Summarize(parentSeq);

    /// <summary>A job's ancestors, from the root to its parent.</summary>
    public IReadOnlyList<long> ListAncestors(long seq) => _families.GetPath(seq)[..^1];

    /// <summary>A group's children in order. Their outcomes are fixed if the group has finished.</summary>
    public IReadOnlyList<ChildView> ListChildren(ChildGroupView group, int firstIndex, int maxCount) =>
        [.. _families.ListChildren(group, firstIndex).Take(maxCount).Select(child => child.ToView(group))];

    /// <summary>The first of those children that have finished without success.</summary>
    public IReadOnlyList<ChildView> ListFailures(ChildGroupView group, int maxCount) =>
        [.. _families.ListFailures(group).Take(maxCount)];

    /// <summary>The first live children of a group, each with its state: Scheduled, Ready or Leased.</summary>
    public IReadOnlyList<(long Seq, RunState State)> ListLiveChildren(ChildGroupView group, int maxCount) =>
        [.. _families.ListLiveChildren(group).Take(maxCount).Select(child => (child.Seq, GetLiveState(child)))];

    /// <summary>The first live children of all of a job's unfinished groups, which must finish before it.</summary>
    public IReadOnlyList<long> ListAwaitedChildren(long parentSeq, int maxCount) =>
    [
        .. _families.ListUnfinishedGroups(parentSeq).SelectMany(_families.ListLiveChildren).Take(maxCount)
            .Select(static child => child.Seq),
    ];

    /// <summary>
    /// The next step of the oldest groups of one namespace that are being cancelled or requeued. Together they cover at
    /// most <see cref="Limits.MaxChildrenPerStep"/> children. Empty if no namespace has such a group.
    /// </summary>
    /// <param name="lastNamespace">
    /// The namespace that had the last turn. It is set to the one that has this turn.
    /// </param>
    public IReadOnlyList<ChildStep> ListSteps(ref uint lastNamespace)
    {
        var steps = new List<ChildStep>();
        var left = Limits.MaxChildrenPerStep;
        foreach (var group in _families.ListSteppingGroups(lastNamespace).TakeWhile(_ => left > 0))
        {
            long[] runs =
            [
                .. _families.ListChildren(group, group.StepIndex).Take(left)
                    .Select(child => child.IsChangedBy(group.Stage) ? child.Seq : 0),
            ];
            steps.Add(new ChildStep(group.Number, group.Stage, group.StepNumber, runs));
            (left, lastNamespace) = (left - Math.Max(1, runs.Length), group.NamespaceNumber);
        }

        return steps;
    }

    private RunState GetLiveState(ChildRow child) => _lookup.FindStartedRun(child.Seq)?.State
        ?? (child.DueMs > _runs.TimingWheel.Time ? RunState.Scheduled : RunState.Ready);
}
