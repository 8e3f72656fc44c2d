using System.Collections.Immutable;

namespace Sched.Engine;

/// <summary>The rows of groups, and their indexes, which are rebuilt from a snapshot.</summary>
internal sealed partial class FamilyTable : ISnapshotPart
{
    private readonly SortedDictionary<(long Parent, string Name), long> _numbersByName = new(
        Comparer<(long Parent, string Name)>.Create(static (one, other) => one.Parent == other.Parent
            ? string.CompareOrdinal(one.Name, other.Name)
            : one.Parent.CompareTo(other.Parent)));

    private readonly SortedSet<(long Parent, long Number)> _attachedGroups = [];
    private readonly SortedSet<(long Parent, long Number)> _unpassedGroups = [];
    private readonly SortedSet<(uint Namespace, long Number)> _steppingGroups = [];
    private readonly SortedSet<long> _completeGroups = [];
    private readonly SortedSet<long> _droppingGroups = [];

    // Immutable, so that a snapshot copies nothing.
    private ImmutableSortedDictionary<long, ChildGroupView> _groups =
        ImmutableSortedDictionary<long, ChildGroupView>.Empty;

    private long _lastNumber;

    public ChildGroupView? Find(long number) => _groups.TryGetValue(number, out var group) ? group : null;

    public ChildGroupView? Find(long parent, string name) =>
        _numbersByName.TryGetValue((parent, name), out var number) ? _groups[number] : null;

    /// <summary>A job's groups, oldest first.</summary>
    public ChildGroupView[] ListGroups(long parent) => ListGroups(_attachedGroups, parent);

    public IEnumerable<ChildGroupView> ListUnfinishedGroups(long parent) =>
        ListGroups(_unpassedGroups, parent).Where(static group => !group.IsFinished);

    /// <summary>The groups that need steps, of the next namespace that has any, oldest first.</summary>
    public IEnumerable<ChildGroupView> ListSteppingGroups(uint afterNamespace)
    {
        var next = _steppingGroups.GetViewBetween((afterNamespace, long.MaxValue), (uint.MaxValue, long.MaxValue)).Min;
        var ns = next.Number > 0 ? next.Namespace : _steppingGroups.Min.Namespace;
        return _steppingGroups.GetViewBetween((ns, 0), (ns, long.MaxValue)).Select(each => _groups[each.Number]);
    }

    public void SerializeFields(ref SnapshotFields fields)
    {
        _lastNumber = fields.Serialize(_lastNumber);
        fields.SerializeImmutable<KeyValuePair<long, ChildGroupView>>(
            _groups,
            new(0, new ChildGroupView(0, 0, 0, "", 0, default)),
            static (ref fields, pair) => new(pair.Key, ChildGroupView.Serialize(ref fields, pair.Value)),
            pair => Store(null, pair.Value));
        fields.SerializeImmutable<KeyValuePair<(long, int), ChildRow>>(
            _children,
            new(default, new ChildRow(0, 0, 0, 0, false)),
            static (ref fields, pair) => new(pair.Key, ChildRow.Serialize(ref fields, pair.Value)),
            pair => Store(_groups[pair.Value.Group], null, pair.Value));
    }

    private ChildGroupView[] ListGroups(SortedSet<(long Parent, long Number)> index, long parent) => index.Count == 0
        ? []
        : [.. index.GetViewBetween((parent, 0), (parent, long.MaxValue)).Select(each => _groups[each.Number])];

    // Null stands for a group that does not exist yet, or no longer exists.
    private void Replace(ChildGroupView? old, ChildGroupView? current)
    {
        Invariant.Holds(current is null || current.Current.IsWithin(current.Count));
        Invariant.Holds(current is null || current.UsedBytes <= 2 * current.QuotaBytes);
        Invariant.Holds(current is not { IsFinished: true } || current.Fixed.Total == current.Count);
        Invariant.Holds(current is null || current.Fixed.Live == 0);
        Invariant.Holds(current is not null || old!.CreatedCount == 0);
        Store(old, current);
        entry.XorIntoStateHash((old?.ComputeStateHash() ?? 0) ^ (current?.ComputeStateHash() ?? 0));
        if (current is { IsAttached: true })
        {
            runs.NotifyWatchers(current.ParentSeq);
        }
    }

    private void Store(ChildGroupView? old, ChildGroupView? current)
    {
        var group = (current ?? old)!;
        _groups = current is null ? _groups.Remove(group.Number) : _groups.SetItem(group.Number, current);
        if (old is null || current is null)
        {
            waits.AdjustReferenceCount(group.NamespaceNumber, (old is null ? 1 : -1) * Limits.ReferencesPerGroup);
        }

        var isComplete = current is { Stage: GroupStage.Running, Current.Live: 0 } && group.CreatedCount == group.Count;
        SetMember(_completeGroups, group.Number, isComplete);
        if (old?.Stage == current?.Stage)
        {
            return;
        }

        var (key, isAttached) = ((group.ParentSeq, group.Number), current is { IsAttached: true });
        SetMember(_attachedGroups, key, isAttached);
        SetMember(_unpassedGroups, key, isAttached && group.Stage != GroupStage.Passed);
        SetMember(_droppingGroups, group.Number, current?.Stage == GroupStage.Dropping);
        SetMember(
            _steppingGroups, (group.NamespaceNumber, group.Number),
            current?.Stage is GroupStage.Cancelling or GroupStage.Requeuing);
        if (isAttached)
        {
            _numbersByName[(group.ParentSeq, group.Name)] = group.Number;
        }
        else if (old is { IsAttached: true })
        {
            _numbersByName.Remove((group.ParentSeq, group.Name));
        }
    }

    private static void SetMember<T>(SortedSet<T> index, T key, bool isMember) =>
        _ = isMember ? index.Add(key) : index.Remove(key);
}
