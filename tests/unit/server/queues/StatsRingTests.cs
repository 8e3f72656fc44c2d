using Sched.Server.Queues;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>The in-memory stats behind the short ranges of the throughput chart.</summary>
public sealed class StatsRingTests
{
    private const uint Owner = 1;

    private readonly StatsRing _ring = new(maxSlots: 5, maxEntries: 6);

    [Fact]
    public void Totals_from_before_the_first_slot_are_not_a_spike()
    {
        Sample(slot: 100, total: 1_000);
        Sample(slot: 101, total: 1_002);
        Sample(slot: 102, total: 1_009);
        Observe(total: 1_010);
        Assert.Equal([(100, 2, false), (101, 7, true), (102, 1, true)], Read(102));
        Assert.Equal((103, 0, true), Read(103)[^1]);
    }

    [Theory]
    [InlineData(104, new long[] { 100, 104 })]
    [InlineData(99, new long[] { 99 })]
    public void Growth_across_a_gap_or_a_clock_rewind_is_missing(long slot, long[] recorded)
    {
        Sample(slot: 100, total: 0);
        Sample(slot: 101, total: 0);
        Sample(slot, total: 500);
        Assert.Equal(recorded.Select(static each => (each, 0, false)), Read(slot));
    }

    [Fact]
    public void A_counter_that_wraps_is_counted_exactly()
    {
        Sample(slot: 100, total: int.MaxValue);
        Observe(total: int.MinValue + 2);
        Assert.Equal([(100, 3, false)], Read(100));
    }

    [Fact]
    public void A_new_queue_does_not_inherit_the_counts_of_a_deleted_queue_with_its_ID()
    {
        Sample(slot: 100, total: 0);
        Sample(slot: 101, total: 50);
        Observe(total: 60);
        Observe(total: 4, sinceMs: 2);
        Assert.Equal([(100, 0, false), (101, 4, true)], Read(101));
    }

    [Theory]
    [InlineData(0, 5)]
    [InlineData(3, 3)]
    public void Busy_queues_shorten_the_ring_and_idle_queues_do_not(int busy, int slots)
    {
        for (var slot = 100; slot < 120; slot++)
        {
            for (var owner = 1U; owner <= 50; owner++)
            {
                _ring.RecordCounters(owner, 1, new RingCounts(0, owner <= busy ? slot : 1, 0, 0, 0));
            }

            _ring.AdvanceToSlot(slot);
        }

        Assert.Equal(slots, Read(119).Length);
    }

    private void Observe(int total, long sinceMs = 1) =>
        _ring.RecordCounters(Owner, sinceMs, new RingCounts(0, total, 0, 0, 0));

    private void Sample(long slot, int total)
    {
        Observe(total);
        _ring.AdvanceToSlot(slot);
    }

    private (long Slot, int Succeeded, bool IsComplete)[] Read(long slot) =>
        [.. _ring.ReadSlots(Owner, slot).Select(static each => (each.Slot, each.Counts.Succeeded, each.IsComplete))];
}
