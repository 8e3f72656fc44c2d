using System.Collections.Immutable;

namespace Sched.Engine;

/// <summary>The rows of children. Each pins its child, so that the store keeps the child's ID and result.</summary>
internal sealed partial class FamilyTable
{
    private readonly SortedDictionary<long, ChildRow> _childrenBySeq = [];
    private readonly SortedSet<(long Group, int Index)> _liveChildren = [];
    private readonly SortedSet<(long Group, int Index)> _possiblyFailedChildren = [];

    // Immutable, so that a snapshot copies nothing.
    private ImmutableSortedDictionary<(long Group, int Index), ChildRow> _children =
        ImmutableSortedDictionary<(long Group, int Index), ChildRow>.Empty;

    /// <summary>The group of a child, while it belongs to the child's parent.</summary>
    public ChildGroupView? FindGroupOf(long seq) =>
        _childrenBySeq.TryGetValue(seq, out var child) && _groups[child.Group] is { IsAttached: true } group
            ? group
            : null;

    /// <summary>Whether a job has succeeded as the child of a parent that can run again.</summary>
    public bool IsResultNeeded(long seq) =>
        FindGroupOf(seq) is not null && _childrenBySeq[seq].State == RunState.Succeeded;

    /// <summary>Whether a job is in a group, even one that its parent has given up.</summary>
    public bool IsChild(long seq) => _childrenBySeq.ContainsKey(seq);

    public IEnumerable<ChildRow> ListChildren(ChildGroupView group, int firstIndex)
    {
        for (var index = firstIndex; _children.TryGetValue((group.Number, index), out var child); index++)
        {
            yield return child;
        }
    }

    public IEnumerable<ChildRow> ListLiveChildren(ChildGroupView group) => ListChildren(_liveChildren, group);

    public IEnumerable<ChildView> ListFailures(ChildGroupView group) => ListChildren(_possiblyFailedChildren, group)
        .Select(child => child.ToView(group))
        .Where(static child => child.State is not (RunState.None or RunState.Succeeded));

    /// <summary>Summarizes the groups of a job that can run again; null for a job without saved state.</summary>
    public ChildrenSummary? Summarize(long parent) => savedStates.Find(parent) is not { } row ? null : new(
        row.Generation > 0,
        Array.ConvertAll(ListGroups(parent), group => new GroupSummary(
            group.Name, FindSeq(group, 0), FindSeq(group, group.CreatedCount - 1), group.Current)));

    /// <summary>Adds a group's next child, which takes its part of the parent's reservation.</summary>
    /// <param name="request">The child, which must have passed the checks of <see cref="ChildRef"/>.</param>
    /// <param name="job">Its record.</param>
    public void AddChild(in NewJob request, in JobRecord job)
    {
        var (child, bytes) = (request.Child!, request.ChildQuotaBytes);
        var group = Find(child.Lease.Seq, child.Group)!;
        Invariant.Holds(child.Index == group.CreatedCount);
        Invariant.Holds(!IsChild(job.Seq));
        var dueMs = job.DueMs > job.SubmittedMs ? job.DueMs : 0;
        Replace(group, null, new ChildRow(group.Number, child.Index, job.Seq, dueMs, child.HasCommand));
        Replace(
            group, group with { Current = group.Current.Add(RunState.None, 1), UsedBytes = group.UsedBytes + bytes });
        claims.DrawChild(group.ParentSeq, bytes);
        if (savedStates.Find(group.ParentSeq) is { HasChildren: false } parent)
        {
            savedStates.Put(parent with { HasChildren = true });
        }
    }

    /// <summary>Removes the error that a child's row keeps for its parent. Does nothing for other jobs.</summary>
    public void EraseError(long seq)
    {
        if (_childrenBySeq.TryGetValue(seq, out var child))
        {
            Replace(_groups[child.Group], child, child with { Error = default, FixedError = default });
        }
    }

    private long FindSeq(ChildGroupView group, int index) =>
        _children.TryGetValue((group.Number, index), out var child) ? child.Seq : 0;

    private IEnumerable<ChildRow> ListChildren(SortedSet<(long Group, int Index)> index, ChildGroupView group) =>
        index.GetViewBetween((group.Number, 0), (group.Number, int.MaxValue)).Select(key => _children[key]);

    private void SetChildState(long seq, RunState state, ReadOnlySpan<byte> detail)
    {
        if (_childrenBySeq.TryGetValue(seq, out var child) && child.State != state)
        {
            var group = _groups[child.Group];
            Replace(group, child, child.WithState(group, state, detail));
            var resultBytes = state == RunState.Succeeded && entry.Rules.StoresValues ? detail.Length : 0;
            Replace(group, group with
            {
                Current = group.Current.Add(child.State, -1).Add(state, 1),
                ResultBytes = group.ResultBytes + resultBytes,
            });
        }
    }

    // Null stands for a row that does not exist yet, or no longer exists.
    private void Replace(ChildGroupView group, ChildRow? old, ChildRow? current)
    {
        Store(group, old, current);
        entry.XorIntoStateHash((old?.ComputeStateHash() ?? 0) ^ (current?.ComputeStateHash() ?? 0));
    }

    private void Store(ChildGroupView group, ChildRow? old, ChildRow? current)
    {
        var child = (current ?? old)!;
        var key = (child.Group, child.Index);
        if (current is null)
        {
            _children = _children.Remove(key);
            _childrenBySeq.Remove(child.Seq);
        }
        else
        {
            _children = _children.SetItem(key, child);
            _childrenBySeq[child.Seq] = child;
        }

        Invariant.Holds(_children.Count == _childrenBySeq.Count);
        SetMember(_liveChildren, key, current is { State: RunState.None });
        SetMember(_possiblyFailedChildren, key, current is { MayHaveFailed: true });
        if (old is null || current is null)
        {
            var sign = old is null ? 1 : -1;
            pins.AdjustPinCount(group.NamespaceNumber, child.Seq, sign);
            waits.AdjustReferenceCount(group.NamespaceNumber, sign * Limits.ReferencesPerChild);
        }
    }
}
