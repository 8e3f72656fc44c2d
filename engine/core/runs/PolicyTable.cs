namespace Sched.Engine;

/// <summary>
/// The run policies in use. Each distinct policy is stored once per namespace, and a run's options row refers to it by
/// number. The number of policies is limited per namespace, so that one tenant cannot use up another's capacity.
/// </summary>
internal sealed class PolicyTable
{
    private readonly SortedDictionary<(uint Namespace, RunPolicy Policy), int> _numbers = new(
        Comparer<(uint Namespace, RunPolicy Policy)>.Create(static (left, right) =>
            left.Namespace != right.Namespace
                ? left.Namespace.CompareTo(right.Namespace)
                : RunPolicy.Compare(left.Policy, right.Policy)));

    private readonly SortedDictionary<uint, int> _inUse = [];
    private readonly List<Slot> _slots = [];
    private readonly List<int> _free = [];

    public int Count => _numbers.Count;

    public Slot this[int number] => _slots[number];

    public bool HasCapacityFor(uint space, RunPolicy policy) =>
        _numbers.ContainsKey((space, policy)) || CountInUse(space) < Limits.PoliciesMax;

    /// <summary>
    /// Interns a policy and increments its reference count. Returns false if the namespace has too many policies.
    /// </summary>
    public bool TryAcquire(uint space, RunPolicy policy, out int number)
    {
        if (_numbers.TryGetValue((space, policy), out number))
        {
            _slots[number] = _slots[number] with { References = _slots[number].References + 1 };
            return true;
        }

        if (CountInUse(space) >= Limits.PoliciesMax)
        {
            return false;
        }

        number = _free.Count > 0 ? _free[^1] : _slots.Count;
        var slot = new Slot(space, policy, 1);
        if (number == _slots.Count)
        {
            _slots.Add(slot);
        }
        else
        {
            _free.RemoveAt(_free.Count - 1);
            _slots[number] = slot;
        }

        AddToIndex(in slot, number);
        return true;
    }

    /// <summary>Increments the reference count of a policy that is already in use.</summary>
    public void Acquire(int number)
    {
        Invariant.Holds(_slots[number].References > 0);
        _slots[number] = _slots[number] with { References = _slots[number].References + 1 };
    }

    public void Release(int number)
    {
        var slot = _slots[number];
        Invariant.Holds(slot.References > 0);
        _slots[number] = slot with { References = slot.References - 1 };
        if (slot.References == 1)
        {
            _numbers.Remove((slot.Namespace, slot.Policy));
            _inUse[slot.Namespace]--;
            _free.Add(number);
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
            Restore);
        fields.Serialize(_free);
    }

    private int CountInUse(uint space) => _inUse.TryGetValue(space, out var count) ? count : 0;

    private void Restore(Slot slot)
    {
        if (slot.References > 0)
        {
            AddToIndex(in slot, _slots.Count);
        }

        _slots.Add(slot);
    }

    private void AddToIndex(in Slot slot, int number)
    {
        _numbers.Add((slot.Namespace, slot.Policy), number);
        _inUse[slot.Namespace] = CountInUse(slot.Namespace) + 1;
    }

    internal readonly record struct Slot(uint Namespace, RunPolicy Policy, long References);
}
