namespace Sched.Wheel;

/// <summary>Returns whether a waiting ticket is still needed.</summary>
public delegate bool TimerCounts(in Ticket ticket);

// Sweeps stale tickets, which would otherwise use memory until they are due. When most tickets are stale, the buckets
// are swept one at a time.
public sealed unsafe partial class TimingWheel
{
    private const int TicketsPerSweep = 262_144;

    // Buckets with more tickets than this are not swept, because sweeping takes about 10 ns per ticket and blocks the
    // apply thread. Their stale tickets are dropped when they cascade.
    private const int MaxTicketsInBucket = 4_194_304;

    // Where the next sweep continues: the index of a ring in _owed, and the last cleaned unit.
    private int _sweptRing;
    private long _sweptUnit;

    /// <summary>
    /// Number of tickets that a sweep can visit: all tickets in upper tiers, except each tier's next bucket.
    /// </summary>
    public long SweepableCount
    {
        get
        {
            var count = 0L;
            foreach (var steps in _owed)
            {
                count += steps.Ring.Count - steps.Ring.Bucket(steps.NextUnit).Count;
            }

            return count;
        }
    }

    /// <summary>
    /// Removes stale tickets from a limited number of upper-tier buckets, preserving the order of the rest.
    /// </summary>
    /// <param name="counts">Called for each ticket, in order. Returns true to keep the ticket.</param>
    /// <param name="endBucket">Called after each bucket. One sweep may visit a bucket twice.</param>
    public void Sweep(TimerCounts counts, Action? endBucket = null)
    {
        var rings = 0;
        for (var left = TicketsPerSweep; left > 0 && rings <= _owed.Length;)
        {
            var steps = _owed[_sweptRing];
            var unit = steps.Ring.NextUnitAfter(Math.Max(_sweptUnit, steps.NextUnit), steps.NextUnit);
            if (unit == long.MaxValue)
            {
                (_sweptRing, _sweptUnit) = ((_sweptRing + 1) % _owed.Length, 0);
                rings++;
                continue;
            }

            _sweptUnit = unit;
            if (steps.Ring.Bucket(unit).Count <= MaxTicketsInBucket)
            {
                left -= (int)steps.Ring.Bucket(unit).Count;
                Sweep(steps.Ring, unit, counts);
                endBucket?.Invoke();
            }
        }
    }

    private void Sweep(Ring ring, long unit, TimerCounts counts)
    {
        var kept = default(ChunkList);
        for (var left = ring.Bucket(unit).Count; left > 0; left--)
        {
            var ticket = ring.RemoveFirst(unit);
            if (IsSuperseded(in ticket) || IsDead(in ticket) || !counts(in ticket))
            {
                Count--;
            }
            else
            {
                kept.Append(_pool, in ticket);
            }
        }

        ring.PutBack(unit, ref kept);
    }
}
