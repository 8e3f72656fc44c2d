namespace Sched.Wheel;

/// <summary>
/// A tier of the timing wheel: a ring of buckets, one per time unit. A ticket's unit is its due time divided by the
/// unit length. The range of units in use is always smaller than the ring, so two units never share a bucket.
/// </summary>
internal sealed unsafe class Ring : IDisposable
{
    private readonly ChunkPool _pool;
    private readonly NativeBlock _buckets;
    private readonly OccupancyBitmap _occupied;
    private readonly int _mask;

    public Ring(ChunkPool pool, long unitMs, int slots)
    {
        Invariant.Holds(int.IsPow2(slots));
        Invariant.Holds(unitMs > 0);
        _pool = pool;
        _buckets = new NativeBlock((long)slots * sizeof(ChunkList));
        _occupied = new OccupancyBitmap(slots);
        _mask = slots - 1;
        UnitMs = unitMs;
    }

    public long UnitMs { get; }

    /// <summary>Number of tickets in all buckets.</summary>
    public long Count { get; private set; }

    /// <summary>Number of buckets that are not empty.</summary>
    public int BucketsInUse { get; private set; }

    public bool Has(long unit) => Count > 0 && _occupied[(int)unit & _mask];

    public ref ChunkList Bucket(long unit) => ref *At(unit);

    public void Append(long unit, in Ticket ticket)
    {
        var bucket = At(unit);
        if (bucket->Count == 0)
        {
            Occupy(unit);
        }

        bucket->Append(_pool, in ticket);
        Count++;
    }

    /// <summary>Fills an empty bucket from a snapshot.</summary>
    public void ReadFrom(ref SnapshotInput input, long unit, long tickets)
    {
        Invariant.Holds(tickets > 0);
        Invariant.Holds(!Has(unit));
        Occupy(unit);
        try
        {
            At(unit)->ReadFrom(ref input, tickets, _pool);
        }
        finally
        {
            // Update the count even if a corrupt snapshot ends mid-list, so that the ring can still be cleared.
            Count += At(unit)->Count;
        }
    }

    public Ticket RemoveFirst(long unit)
    {
        var bucket = At(unit);
        var ticket = bucket->RemoveFirst(_pool);
        Count--;
        if (bucket->Count == 0)
        {
            Vacate(unit);
        }

        return ticket;
    }

    /// <summary>
    /// The first time unit with a non-empty slot, at or after <paramref name="from"/>; <see cref="long.MaxValue"/> if
    /// there is none.
    /// </summary>
    public long FirstUnit(long from)
    {
        if (Count == 0)
        {
            return long.MaxValue;
        }

        var start = (int)from & _mask;
        var slot = _occupied.FirstFrom(start);
        Invariant.Holds(slot != OccupancyBitmap.None);
        return from + ((slot - start) & _mask);
    }

    /// <summary>
    /// The first time unit after the given one that has tickets; <see cref="long.MaxValue"/> if there is none. All
    /// units before <paramref name="first"/> must be empty.
    /// </summary>
    public long NextUnitAfter(long unit, long first)
    {
        var next = FirstUnit(unit + 1);

        // A distance beyond the ring size means that the search wrapped around to an earlier unit.
        return next - first > _mask ? long.MaxValue : next;
    }

    /// <summary>Puts tickets back into a bucket that was emptied.</summary>
    public void PutBack(long unit, ref ChunkList tickets)
    {
        Invariant.Holds(!Has(unit));
        if (tickets.Count > 0)
        {
            Occupy(unit);
            Count += tickets.Count;
            At(unit)->TakeAll(_pool, ref tickets);
        }
    }

    /// <summary>Moves all tickets to the end of a list, ordered by time unit.</summary>
    /// <param name="from">The time unit to start at. All earlier buckets must be empty.</param>
    /// <param name="into">Receives the tickets.</param>
    public void TakeAll(long from, TicketList into)
    {
        for (var unit = FirstUnit(from); unit != long.MaxValue; unit = FirstUnit(unit + 1))
        {
            Count -= At(unit)->Count;
            into.TakeAll(ref *At(unit));
            Vacate(unit);
        }
    }

    public void AddTo(TicketScan scan)
    {
        var slot = -1;
        for (var left = BucketsInUse; left > 0 && !scan.IsOverLimit; left--)
        {
            slot = _occupied.FirstFrom(slot + 1);
            scan.Add(in *At(slot));
        }
    }

    public void Clear()
    {
        for (var slot = _occupied.FirstFrom(0); slot != OccupancyBitmap.None; slot = _occupied.FirstFrom(slot))
        {
            Count -= At(slot)->Count;
            At(slot)->Clear(_pool);
            Vacate(slot);
        }

        Invariant.Holds(Count == 0);
    }

    public void Dispose() => _buckets.Dispose();

    private void Occupy(long unit)
    {
        _occupied.Set((int)unit & _mask);
        BucketsInUse++;
    }

    private void Vacate(long unit)
    {
        _occupied.Clear((int)unit & _mask);
        BucketsInUse--;
    }

    private ChunkList* At(long unit) => (ChunkList*)_buckets.Start + ((int)unit & _mask);
}
