namespace Sched.Server.Queues;

/// <summary>
/// Job counters modulo 2^32. The difference of two readings a few seconds apart is exact, even if a counter wraps.
/// </summary>
internal readonly record struct RingCounts(int Started, int Succeeded, int Failed, int Dead, int Expired)
{
    /// <summary>Adds the growth between two readings.</summary>
    public RingCounts AddDeltaBetween(RingCounts from, RingCounts to) => unchecked(new RingCounts(
        Started + to.Started - from.Started, Succeeded + to.Succeeded - from.Succeeded,
        Failed + to.Failed - from.Failed, Dead + to.Dead - from.Dead, Expired + to.Expired - from.Expired));
}

/// <summary>
/// Records how much the counters of queues or namespaces grew in each of the latest time slots. A slot holds only the
/// owners whose counters changed. Not thread-safe.
/// </summary>
/// <param name="maxSlots">The number of slots to keep.</param>
/// <param name="maxEntries">The maximum number of entries in all slots. The oldest slots are dropped first.</param>
internal sealed class StatsRing(int maxSlots, int maxEntries)
{
    private readonly Dictionary<uint, Reading> _lastReadingByOwner = [];
    private readonly Queue<Slot> _closedSlots = new();
    private SortedDictionary<uint, RingCounts> _openSlotCounts = [];
    private bool _isOpenSlotComplete;
    private int _closedEntryCount;

    /// <summary>The number of the slot being recorded; negative before the first slot.</summary>
    public long OpenSlotNumber { get; private set; } = -2;

    /// <summary>Adds the growth of an owner's counters since their last reading to the open slot.</summary>
    /// <param name="owner">The ID of the queue or namespace.</param>
    /// <param name="sinceMs">When its counters started. It changes if the ID is reused.</param>
    /// <param name="totals">The cumulative counters.</param>
    public void RecordCounters(uint owner, long sinceMs, RingCounts totals)
    {
        if (_lastReadingByOwner.TryGetValue(owner, out var last) && last.SinceMs != sinceMs)
        {
            _lastReadingByOwner.Remove(owner);
            _openSlotCounts.Remove(owner);
            last = default;
        }

        if (totals != last.Totals)
        {
            _openSlotCounts[owner] = _openSlotCounts.GetValueOrDefault(owner).AddDeltaBetween(last.Totals, totals);
            _lastReadingByOwner[owner] =
                new Reading(sinceMs, last == default ? OpenSlotNumber : last.FirstSlot, totals);
        }
    }

    /// <summary>Closes the open slot and opens another. Observe all owners first.</summary>
    public void AdvanceToSlot(long slot)
    {
        // After a gap it is unknown when the counters grew, so their growth is discarded.
        if (slot == OpenSlotNumber + 1)
        {
            _closedSlots.Enqueue(new Slot(
                OpenSlotNumber, [.. _openSlotCounts.Keys], [.. _openSlotCounts.Values], _isOpenSlotComplete));
            _closedEntryCount += _openSlotCounts.Count;
        }

        // If the clock was set back, all slots are dropped, because their numbers will be used again.
        while (_closedSlots.TryPeek(out var oldest)
            && (_closedEntryCount > maxEntries || oldest.Number <= slot - maxSlots || slot < OpenSlotNumber))
        {
            _closedEntryCount -= _closedSlots.Dequeue().Owners.Length;
        }

        (_isOpenSlotComplete, OpenSlotNumber, _openSlotCounts) = (slot == OpenSlotNumber + 1, slot, []);
    }

    /// <summary>Lists an owner's recorded slots up to the current slot. Slots without data are omitted.</summary>
    public IEnumerable<(long Slot, RingCounts Counts, bool IsComplete)> ReadSlots(uint owner, long currentSlot)
    {
        // Entries from before the owner's first reading belong to a deleted owner with the same ID.
        var firstSlot = _lastReadingByOwner.TryGetValue(owner, out var last) ? last.FirstSlot : long.MaxValue;
        foreach (var slot in _closedSlots.Where(slot => slot.Number <= currentSlot))
        {
            var index = slot.Number < firstSlot ? -1 : Array.BinarySearch(slot.Owners, owner);
            yield return (slot.Number, index < 0 ? default : slot.Counts[index], slot.IsComplete);
        }

        if (currentSlot == OpenSlotNumber || currentSlot == OpenSlotNumber + 1)
        {
            yield return (OpenSlotNumber, _openSlotCounts.GetValueOrDefault(owner), _isOpenSlotComplete);
        }

        // The current slot has begun, but is about to be opened.
        if (currentSlot == OpenSlotNumber + 1)
        {
            yield return (currentSlot, default, true);
        }
    }

    private readonly record struct Reading(long SinceMs, long FirstSlot, RingCounts Totals);

    private sealed record Slot(long Number, uint[] Owners, RingCounts[] Counts, bool IsComplete);
}
