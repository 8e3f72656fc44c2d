using System.Runtime.InteropServices;

namespace Sched.Engine;

/// <summary>
/// The rings of a band whose keys have different weights, one ring per weight. Stride scheduling chooses the ring for
/// each run. A ring's rate is its weight times its number of subqueues, so every key gets runs in proportion to its
/// weight, long before a large ring has completed a round.
/// </summary>
internal sealed class WeightedBand
{
    // The virtual time between two runs of a ring with rate 1. The highest rate is below 2^38.
    private const long UnitStride = 1L << 50;

    // Only rings that have subqueues, so an idle weight saves up nothing.
    private readonly List<WeightedRing> _rings = [];

    public int RingCount => _rings.Count;

    /// <summary>The subqueue to serve next.</summary>
    public int CurrentSlot
    {
        get
        {
            var (slot, waitTime) = (-1, long.MaxValue);
            foreach (ref readonly var ring in Rings)
            {
                if (ring.WaitTime < waitTime)
                {
                    (slot, waitTime) = (ring.Subqueues.CurrentSlot, ring.WaitTime);
                }
            }

            return slot;
        }
    }

    private Span<WeightedRing> Rings => CollectionsMarshal.AsSpan(_rings);

    /// <summary>Takes over the ring of a band that has had no weights so far.</summary>
    public static WeightedBand FromRing(ref SubqueueRing unweighted)
    {
        var band = new WeightedBand();
        if (unweighted.Count > 0)
        {
            band._rings.Add(
                new WeightedRing { Subqueues = unweighted, Weight = 1, WaitTime = UnitStride / unweighted.Count });
        }

        unweighted = SubqueueRing.Empty;
        return band;
    }

    public SubqueueRing GetRing(int index) => Rings[index].Subqueues;

    /// <summary>How many of the next <paramref name="runs"/> runs come from a ring, rounded up.</summary>
    public int GetShare(int index, int runs) =>
        1 + (int)(runs * Rings[index].Rate / _rings.Sum(static ring => ring.Rate));

    public void Add(PagedTable<SubqueueRow> subqueues, int subqueue, int weight)
    {
        var index = FindRing(weight);
        if (index < 0)
        {
            index = _rings.Count;
            _rings.Add(new WeightedRing { Subqueues = SubqueueRing.Empty, Weight = weight });
        }

        ref var ring = ref Rings[index];
        var oldCount = ring.Subqueues.Count;
        ring.Subqueues.Add(subqueues, subqueue);
        ring.WaitTime = oldCount == 0 ? UnitStride / weight : ring.WaitTime * oldCount / (oldCount + 1);
    }

    public void Remove(PagedTable<SubqueueRow> subqueues, int subqueue, int weight)
    {
        var index = FindRing(weight);
        ref var ring = ref Rings[index];
        ring.Subqueues.Remove(subqueues, subqueue);
        if (ring.Subqueues.Count == 0)
        {
            _rings.RemoveAt(index);
        }
        else
        {
            ring.WaitTime = ring.WaitTime * (ring.Subqueues.Count + 1) / ring.Subqueues.Count;
        }
    }

    /// <summary>Counts a run taken from a ring's current subqueue, and advances the virtual time to it.</summary>
    public void ChargeRun(PagedTable<SubqueueRow> subqueues, int subqueue, int runsPerTurn)
    {
        var rings = Rings;
        var index = 0;
        while (rings[index].Subqueues.CurrentSlot != subqueue)
        {
            index++;
        }

        var elapsed = rings[index].WaitTime;
        foreach (ref var ring in rings)
        {
            ring.WaitTime = Math.Max(0, ring.WaitTime - elapsed);
        }

        rings[index].WaitTime = UnitStride / rings[index].Rate;
        rings[index].Subqueues.ChargeRunToTurn(subqueues, runsPerTurn);
    }

    public void SerializeFields(ref SnapshotFields fields) =>
        fields.SerializeList(_rings, default, static (ref fields, ring) => fields.SerializeRow(ring), _rings.Add);

    private int FindRing(int weight)
    {
        var rings = Rings;
        var index = rings.Length - 1;
        while (index >= 0 && rings[index].Weight != weight)
        {
            index--;
        }

        return index;
    }

    private struct WeightedRing : IRow
    {
        public SubqueueRing Subqueues;
        public int Weight;

        /// <summary>The virtual time until the ring's next run. It is rescaled when the ring's rate changes.</summary>
        public long WaitTime;

        public readonly long Rate => (long)Weight * Subqueues.Count;

        public void SerializeFields<TFields>(ref TFields fields)
            where TFields : IRowFields, allows ref struct
        {
            Subqueues.SerializeFields(ref fields);
            fields.Serialize(ref Subqueues.Count);
            fields.Serialize(ref Weight);
            fields.Serialize(ref WaitTime);
        }
    }
}
