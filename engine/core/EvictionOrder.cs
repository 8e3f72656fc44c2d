namespace Sched.Engine;

/// <summary>
/// Chooses what a full list evicts: the oldest item of the owner that has the most, so that an owner can only evict
/// from owners with at least as many items. The choice depends only on the current items, so a snapshot omits it.
/// </summary>
/// <typeparam name="TOwner">Identifies an owner, such as a namespace.</typeparam>
/// <typeparam name="TItem">Identifies an item among those of all owners. Older items are smaller.</typeparam>
internal sealed class EvictionOrder<TOwner, TItem>(IComparer<TOwner>? ownerComparer = null)
    where TOwner : notnull
    where TItem : struct, IComparable<TItem>
{
    private readonly SortedDictionary<TOwner, SortedSet<TItem>> _itemsByOwner = new(ownerComparer);
    private readonly SortedSet<(int NegatedCount, TItem Oldest)> _ownersByCount = [];

    public int Count { get; private set; }

    /// <summary>The item to evict next. There must be an item.</summary>
    public TItem Next => _ownersByCount.Min.Oldest;

    public int CountOf(TOwner owner) => _itemsByOwner.GetValueOrDefault(owner)?.Count ?? 0;

    public void Add(TOwner owner, TItem item)
    {
        if (!_itemsByOwner.TryGetValue(owner, out var items))
        {
            _itemsByOwner.Add(owner, items = []);
        }

        _ownersByCount.Remove((-items.Count, items.Min));
        var isNew = items.Add(item);
        Invariant.Holds(isNew);
        _ownersByCount.Add((-items.Count, items.Min));
        Count++;
    }

    public void Remove(TOwner owner, TItem item)
    {
        var items = _itemsByOwner[owner];
        _ownersByCount.Remove((-items.Count, items.Min));
        var existed = items.Remove(item);
        Invariant.Holds(existed);
        _ = items.Count > 0 ? _ownersByCount.Add((-items.Count, items.Min)) : _itemsByOwner.Remove(owner);
        Count--;
    }
}
