namespace Sched.Server.Queues;

/// <summary>
/// Job counters modulo 2^32. The difference of two readings a few seconds apart is exact, even if a counter wraps.
/// </summary>
internal readonly record struct RingCounts(int Started, int Succeeded, int Failed, int Dead, int Expired)
{
    /// <summary>Adds the growth between two readings.</summary>
    public RingCounts Plus(RingCounts from, RingCounts to) => unchecked(new RingCounts(
        Started + to.Started - from.Started, Succeeded + to.Succeeded - from.Succeeded,
        Failed + to.Failed - from.Failed, Dead + to.Dead - from.Dead, Expired + to.Expired - from.Expired));
}

/// <summary>
/// Records how much the counters of queues or namespaces grew in each of the latest time slots. A slot holds only the
/// owners whose counters changed. Not thread-safe.
/// </summary>
/// <param name="slotsMax">The number of slots to keep.</param>
/// <param name="entriesMax">The maximum number of entries in all slots. The oldest slots are dropped first.</param>
internal sealed class StatsRing(int slotsMax, int entriesMax)
{
    private readonly Dictionary<uint, Reading> _last = [];
    private readonly Queue<Slot> _closed = new();
    private SortedDictionary<uint, RingCounts> _open = [];
    private bool _isOpenComplete;
    private int _entries;

    /// <summary>The number of the slot being recorded; negative before the first slot.</summary>
    public long OpenSlot { get; private set; } = -2;

    /// <summary>Adds the growth of an owner's counters since their last reading to the open slot.</summary>
    /// <param name="owner">The ID of the queue or namespace.</param>
    /// <param name="sinceMs">When its counters started. It changes if the ID is reused.</param>
    /// <param name="totals">The cumulative counters.</param>
    public void Observe(uint owner, long sinceMs, RingCounts totals)
    {
        if (_last.TryGetValue(owner, out var last) && last.SinceMs != sinceMs)
        {
            _last.Remove(owner);
            _open.Remove(owner);
            last = default;
        }

        if (totals != last.Totals)
        {
            _open[owner] = _open.GetValueOrDefault(owner).Plus(last.Totals, totals);
            _last[owner] = new Reading(sinceMs, last == default ? OpenSlot : last.FirstSlot, totals);
        }
    }

    /// <summary>Closes the open slot and opens another. Observe all owners first.</summary>
    public void Advance(long slot)
    {
        // After a gap it is unknown when the counters grew, so their growth is discarded.
        if (slot == OpenSlot + 1)
        {
            _closed.Enqueue(new Slot(OpenSlot, [.. _open.Keys], [.. _open.Values], _isOpenComplete));
            _entries += _open.Count;
        }

        // If the clock was set back, all slots are dropped, because their numbers will be used again.
        while (_closed.TryPeek(out var oldest)
            && (_entries > entriesMax || oldest.Number <= slot - slotsMax || slot < OpenSlot))
        {
            _entries -= _closed.Dequeue().Owners.Length;
        }

        (_isOpenComplete, OpenSlot, _open) = (slot == OpenSlot + 1, slot, []);
    }

    /// <summary>Lists an owner's recorded slots up to the current slot. Slots without data are omitted.</summary>
    public IEnumerable<(long Slot, RingCounts Counts, bool IsComplete)> Read(uint owner, long currentSlot)
    {
        // Entries from before the owner's first reading belong to a deleted owner with the same ID.
        var firstSlot = _last.TryGetValue(owner, out var last) ? last.FirstSlot : long.MaxValue;
        foreach (var slot in _closed.Where(slot => slot.Number <= currentSlot))
        {
            var at = slot.Number < firstSlot ? -1 : Array.BinarySearch(slot.Owners, owner);
            yield return (slot.Number, at < 0 ? default : slot.Counts[at], slot.IsComplete);
        }

        if (currentSlot == OpenSlot || currentSlot == OpenSlot + 1)
        {
            yield return (OpenSlot, _open.GetValueOrDefault(owner), _isOpenComplete);
        }

        // The current slot has begun, but is about to be opened.
        if (currentSlot == OpenSlot + 1)
        {
            yield return (currentSlot, default, true);
        }
    }

    private readonly record struct Reading(long SinceMs, long FirstSlot, RingCounts Totals);

    private sealed record Slot(long Number, uint[] Owners, RingCounts[] Counts, bool IsComplete);
}
