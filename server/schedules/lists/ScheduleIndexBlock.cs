using System.Collections;

namespace Sched.Server.Schedules;

/// <summary>
/// The part of a <see cref="ScheduleIndex"/> for a range of slots. Sorted lists need a third of a tree's memory, and
/// are short enough to insert into. A search visits every block, which takes about a millisecond for a million slots.
/// </summary>
internal sealed class ScheduleIndexBlock(int firstSlot)
{
    public const int SlotCount = 1_024;

    private const ulong OffsetMask = SlotCount - 1;

    private static readonly Comparer<(string Name, int Slot)> NameOrder = Comparer<(string Name, int Slot)>.Create(
        static (a, b) => string.CompareOrdinal(a.Name, b.Name) is not 0 and var order ? order : a.Slot - b.Slot);

    private readonly List<(string Name, int Slot)> _names = [];

    // Each value is a term's hash, whose lowest bits are replaced by the slot's offset in this block.
    private readonly List<ulong> _terms = [];

    // These slots match every search, so that a list reports a corrupt record instead of omitting its schedule.
    private readonly List<int> _unreadableSlots = [];
    private readonly BitArray _isOffsetUsed = new(SlotCount);

    /// <summary>Replaces a slot's entry. Null stands for a record that could not be read.</summary>
    public void Set(int slot, (string Name, ulong[] Terms)? entry)
    {
        var offset = slot - firstSlot;
        if (_isOffsetUsed[offset])
        {
            _names.RemoveAll(each => each.Slot == slot);
            _terms.RemoveAll(each => ToSlot(each) == slot);
            _unreadableSlots.Remove(slot);
        }

        _isOffsetUsed[offset] = true;
        if (entry is not var (name, terms))
        {
            _unreadableSlots.Add(slot);
            return;
        }

        _names.Insert(~_names.BinarySearch((name, slot), NameOrder), (name, slot));
        foreach (var value in terms.Select(term => (term & ~OffsetMask) | (uint)offset).Distinct())
        {
            _terms.Insert(FindFirstTerm(value), value);
        }
    }

    /// <summary>The slots that have the name prefix and all terms, in ascending order.</summary>
    public List<int> FindSlots(string namePrefix, ulong[] terms)
    {
        var slots = namePrefix.Length > 0 ? FindByName(namePrefix) : FindByTerm(terms[0]);
        for (var i = namePrefix.Length > 0 ? 0 : 1; i < terms.Length && slots.Count > 0; i++)
        {
            slots = [.. slots.Intersect(FindByTerm(terms[i]))];
        }

        slots.AddRange(_unreadableSlots);
        slots.Sort();
        return slots;
    }

    private List<int> FindByName(string prefix)
    {
        var slots = new List<int>();
        for (var i = ~_names.BinarySearch((prefix, -1), NameOrder);
            i < _names.Count && _names[i].Name.StartsWith(prefix, StringComparison.Ordinal);
            i++)
        {
            slots.Add(_names[i].Slot);
        }

        return slots;
    }

    private List<int> FindByTerm(ulong term)
    {
        var slots = new List<int>();
        for (var i = FindFirstTerm(term & ~OffsetMask); i < _terms.Count && _terms[i] <= (term | OffsetMask); i++)
        {
            slots.Add(ToSlot(_terms[i]));
        }

        return slots;
    }

    private int FindFirstTerm(ulong atLeast) => _terms.BinarySearch(atLeast) is var index && index < 0 ? ~index : index;

    private int ToSlot(ulong value) => firstSlot + (int)(value & OffsetMask);
}
