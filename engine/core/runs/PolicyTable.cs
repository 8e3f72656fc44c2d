namespace Sched.Engine;

/// <summary>
/// The run policies in use. Each distinct policy is stored once per namespace, and a run's options row refers to it by
/// number. The number of policies is limited per namespace, so that one tenant cannot use up another's capacity.
/// </summary>
internal sealed class PolicyTable
{
    private readonly SortedDictionary<(uint Namespace, RunPolicy Policy), int> _indexByPolicy = new(
        Comparer<(uint Namespace, RunPolicy Policy)>.Create(static (left, right) =>
            left.Namespace != right.Namespace
                ? left.Namespace.CompareTo(right.Namespace)
                : RunPolicy.Compare(left.Policy, right.Policy)));

    private readonly SortedDictionary<uint, int> _policyCountByNamespace = [];
    private readonly List<Slot> _slots = [];
    private readonly List<int> _freeIndexes = [];

    public int Count => _indexByPolicy.Count;

    public Slot this[int index] => _slots[index];

    public bool HasCapacityFor(uint ns, RunPolicy policy) =>
        _indexByPolicy.ContainsKey((ns, policy)) || CountInNamespace(ns) < Limits.MaxPoliciesPerNamespace;

    /// <summary>
    /// Interns a policy and increments its reference count. Returns false if the namespace has too many policies,
    /// unless <paramref name="ignoreLimit"/> is set.
    /// </summary>
    public bool TryInternPolicy(uint ns, RunPolicy policy, out int index, bool ignoreLimit = false)
    {
        if (_indexByPolicy.TryGetValue((ns, policy), out index))
        {
            _slots[index] = _slots[index] with { References = _slots[index].References + 1 };
            return true;
        }

        if (!ignoreLimit && CountInNamespace(ns) >= Limits.MaxPoliciesPerNamespace)
        {
            return false;
        }

        index = _freeIndexes.Count > 0 ? _freeIndexes[^1] : _slots.Count;
        var slot = new Slot(ns, policy, 1);
        if (index == _slots.Count)
        {
            _slots.Add(slot);
        }
        else
        {
            _freeIndexes.RemoveAt(_freeIndexes.Count - 1);
            _slots[index] = slot;
        }

        AddToIndex(in slot, index);
        return true;
    }

    /// <summary>Increments the reference count of a policy that is already in use.</summary>
    public void AddReference(int index)
    {
        Invariant.Holds(_slots[index].References > 0);
        _slots[index] = _slots[index] with { References = _slots[index].References + 1 };
    }

    public void ReleaseReference(int index)
    {
        var slot = _slots[index];
        Invariant.Holds(slot.References > 0);
        _slots[index] = slot with { References = slot.References - 1 };
        if (slot.References == 1)
        {
            _indexByPolicy.Remove((slot.Namespace, slot.Policy));
            _policyCountByNamespace[slot.Namespace]--;
            _freeIndexes.Add(index);
        }
    }

    public void SerializeFields(ref SnapshotFields fields)
    {
        fields.SerializeLargeList(
            _slots,
            new Slot(0, RunPolicy.Unset, 0),
            static (ref fields, slot) =>
                new(
                    fields.Serialize(slot.Namespace), slot.Policy.Serialize(ref fields),
                    fields.Serialize(slot.References)),
            RestoreSlot);
        fields.Serialize(_freeIndexes);
    }

    private int CountInNamespace(uint ns) => _policyCountByNamespace.TryGetValue(ns, out var count) ? count : 0;

    private void RestoreSlot(Slot slot)
    {
        if (slot.References > 0)
        {
            AddToIndex(in slot, _slots.Count);
        }

        _slots.Add(slot);
    }

    private void AddToIndex(in Slot slot, int index)
    {
        _indexByPolicy.Add((slot.Namespace, slot.Policy), index);
        _policyCountByNamespace[slot.Namespace] = CountInNamespace(slot.Namespace) + 1;
    }

    internal readonly record struct Slot(uint Namespace, RunPolicy Policy, long References);
}
