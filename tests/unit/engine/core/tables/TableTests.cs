using System.Runtime.CompilerServices;
using Sched.Engine;
using Sched.Tests.Model;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>Compares the engine's tables with .NET collections, using random keys with many collisions.</summary>
public sealed class TableTests
{
    private const int Steps = 200_000;

    [Theory]
    [InlineData(1, 40)]
    [InlineData(2, 5_000)]
    public void A_seq_index_behaves_like_a_dictionary(int seed, int keys)
    {
        var random = new Random(seed);
        using var index = new SeqIndex();
        var known = new Dictionary<long, int>();
        for (var step = 0; step < Steps; step++)
        {
            var key = random.NextInt64(1, keys + 1);
            if (known.Remove(key))
            {
                index.Remove(key);
            }
            else
            {
                index.Add(key, step);
                known.Add(key, step);
            }

            var asked = random.NextInt64(1, keys + 1);
            Assert.Equal(known.TryGetValue(asked, out var slot), index.TryGetSlot(asked, out var found));
            Assert.Equal(slot, known.ContainsKey(asked) ? found : 0);
            Assert.Equal(known.Count, index.Count);
        }
    }

    [Fact]
    public void A_seq_index_grows_and_shrinks_without_losing_anything()
    {
        const int keys = 100_000;
        using var index = new SeqIndex();
        for (var key = 1; key <= keys; key++)
        {
            index.Add(key, key * 2);
            Assert.True(index.TryGetSlot(1 + (key * 7919L % key), out _));
            Assert.False(index.TryGetSlot(keys + key, out _));
        }

        for (var key = 1; key <= keys; key++)
        {
            index.Remove(key);
            Assert.False(index.TryGetSlot(key, out _));
            Assert.Equal(key < keys, index.TryGetSlot(keys, out var slot));
            Assert.Equal(key < keys ? keys * 2 : -1, slot);
        }

        Assert.Equal((0, 64), (index.Count, index.BucketCount));
    }

    [Fact]
    public void A_seq_index_moves_only_a_few_slots_per_change()
    {
        using var index = new SeqIndex();
        for (var key = 1L; key <= 1_000_000; key++)
        {
            var moved = index.MigratedBucketCount;
            index.Add(key, 1);
            Assert.InRange(index.MigratedBucketCount - moved, 0, 16);
        }
    }

    [Fact]
    public void An_entry_table_returns_the_last_write_until_it_is_cleared()
    {
        var random = new Random(3);
        var table = new RecordCacheTable<int>();
        var known = new Dictionary<UInt128, int>();
        for (var step = 0; step < Steps; step++)
        {
            if (random.Next(2_000) == 0)
            {
                table.Clear();
                known.Clear();
            }

            var key = new UInt128((ulong)random.Next(3), (ulong)random.Next(500));
            table.Set(key, step);
            known[key] = step;
            var asked = new UInt128((ulong)random.Next(3), (ulong)random.Next(500));
            Assert.Equal(known.TryGetValue(asked, out var value), table.TryGet(asked, out var found));
            Assert.Equal(value, found);
        }
    }

    [Fact]
    public void A_table_for_one_entry_keeps_nothing_of_the_previous_entry()
    {
        var table = new RecordCacheTable<byte[]>();
        var value = SetOne(table);
        table.Clear();
        GC.Collect();
        Assert.False(value.IsAlive);

        // Keep the table alive past the collection, so that only Clear can have released the value.
        Assert.False(table.TryGet(1, out _));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference SetOne(RecordCacheTable<byte[]> table)
    {
        var value = new byte[1];
        table.Set(1, value);
        return new WeakReference(value);
    }

    [Fact]
    public void An_entry_table_is_small_again_after_large_entries()
    {
        var table = new RecordCacheTable<int>();
        for (var i = 1; i <= 100_000; i++)
        {
            table.Set((UInt128)i, i);
        }

        Assert.True(table.Capacity > 100_000);
        for (var entry = 0; entry < 10; entry++)
        {
            table.Clear();
            table.Set(1, entry);
        }

        Assert.Equal(4_096, table.Capacity);
    }

    [Fact]
    public void A_paged_table_gives_each_row_its_own_slot()
    {
        var random = new Random(4);
        using var table = new PagedTable<long>();
        var known = new Dictionary<int, long>();
        for (var step = 1; step < 50_000; step++)
        {
            if (known.Count > 0 && random.Next(3) == 0)
            {
                var slot = known.Keys.First();
                Assert.Equal(known[slot], table[slot]);
                table.Remove(slot);
                known.Remove(slot);
            }
            else
            {
                var slot = table.Add();
                Assert.Equal(0, table[slot]);
                table[slot] = step;
                known.Add(slot, step);
            }

            Assert.Equal(known.Count, table.Count);
        }

        Assert.All(known, row => Assert.Equal(row.Value, table[row.Key]));
    }

    [Fact]
    public void A_paged_table_uses_the_lowest_free_slot_and_frees_empty_pages()
    {
        var rows = 100 * RowPage<long>.RowsPerPage;
        using var table = new PagedTable<long>();
        for (var i = 0; i < rows; i++)
        {
            Assert.Equal(i, table.Add());
        }

        for (var i = 0; i < rows; i++)
        {
            table.Remove(i == 0 ? 7 : i == 7 ? 0 : i);
            Assert.Equal(i < rows - 1 ? rows : 0, table.SlotCount);
        }

        var last = 5 * RowPage<long>.RowsPerPage;
        table.RestoreRow(last, 17);
        Assert.Equal(last + 1, table.SlotCount);
        Assert.Equal((0, 1), (table.Add(), table.Add()));
        Assert.Equal(
            (1, last, -1), (table.FindNextUsedSlot(1), table.FindNextUsedSlot(2), table.FindNextUsedSlot(last + 1)));
        Assert.Equal((17, 0), (table[last], table[last - 1]));
    }

    [Fact]
    public void A_pinned_table_copies_each_page_that_is_touched_once()
    {
        var rows = 4 * RowPage<long>.RowsPerPage;
        using var table = new PagedTable<long>();
        for (var i = 0; i < rows; i++)
        {
            table[table.Add()] = i;
        }

        Assert.Equal(0, table.CopiedBytes);
        table.Pin();
        for (var i = 0; i < rows / 2; i++)
        {
            table[i] = -1;
        }

        Assert.Equal(2 * PagePool.RowPageBytes, table.CopiedBytes);
        table.Unpin();
        Assert.Equal(0, table.CopiedBytes);
    }

    [Fact]
    public void Keys_that_wrapped_around_the_table_are_found_while_it_is_emptied()
    {
        // Forty keys that all hash to the last eight of 64 slots, so most of them wrap around.
        long[] crowded = [.. Enumerable.Range(1, 100_000).Select(i => (long)i)
            .Where(key => (HashMixer.Mix((ulong)key) & 63) >= 56).Take(40)];
        using var index = new SeqIndex();
        var known = new List<long>();
        foreach (var key in crowded.Concat(Enumerable.Range(200_000, 20).Select(i => (long)i)))
        {
            index.Add(key, known.Count);
            known.Add(key);
            Assert.All(known, one => Assert.True(index.TryGetSlot(one, out _), $"{one} is lost after {known.Count}."));
        }
    }

    [Fact]
    public void A_policy_is_deleted_with_its_last_use()
    {
        var random = new Random(5);
        var table = new PolicyTable();
        var held = new List<(RunPolicy Policy, int Number)>();
        for (var step = 0; step < 20_000; step++)
        {
            if (held.Count > 20 || (held.Count > 0 && random.Next(2) == 0))
            {
                var at = random.Next(held.Count);
                table.ReleaseReference(held[at].Number);
                held.RemoveAt(at);
            }
            else
            {
                var policy = new RunPolicy(random.Next(1, 4), random.Next(1, 4), 10);
                Assert.True(table.TryInternPolicy(1, policy, out var number));
                held.Add((policy, number));
            }

            Assert.Equal(held.Select(one => one.Policy).Distinct().Count(), table.Count);
            Assert.All(held, one => Assert.Equal(one.Policy, table[one.Number].Policy));
        }
    }

    [Fact]
    public void The_policy_limit_is_per_namespace()
    {
        var table = new PolicyTable();
        for (var backoff = 1; backoff <= Limits.MaxPoliciesPerNamespace; backoff++)
        {
            Assert.True(table.TryInternPolicy(1, new RunPolicy(1, backoff, backoff), out _));
        }

        Assert.False(table.TryInternPolicy(1, new RunPolicy(2, 1, 1), out _));
        Assert.True(table.TryInternPolicy(1, new RunPolicy(1, 1, 1), out _));
        Assert.True(table.TryInternPolicy(2, new RunPolicy(2, 1, 1), out _));
    }

    [Fact]
    public void Only_the_job_that_exceeds_the_number_of_policies_is_rejected()
    {
        using var engine = new JobEngine(new InMemoryJobStore());
        var outcomes = new List<ResultCode>();
        Apply(ModelCheckedEngine.Genesis);
        foreach (var backoffs in Enumerable.Range(1, Limits.MaxPoliciesPerNamespace + 1).Chunk(1_000))
        {
            outcomes.AddRange(Submit(backoffs));
        }

        Assert.All(outcomes.SkipLast(1), outcome => Assert.Equal(ResultCode.Done, outcome));
        Assert.Equal(ResultCode.TooManyPolicies, outcomes[^1]);
        Assert.Equal([ResultCode.TooManyPolicies, ResultCode.Done], Submit([Limits.MaxPoliciesPerNamespace + 1, 1]));

        IEnumerable<ResultCode> Submit(int[] backoffs)
        {
            var jobs = backoffs.Select(backoff =>
                new NewJob { Spec = new JobSpec { Policy = new RunPolicy(1, backoff, backoff) } });
            return Apply(new SubmitJobs("default", ["q"], [.. jobs])).Items.Select(item => item.Code);
        }

        Result Apply(Command command)
        {
            var results = new Result[1];
            engine.Apply(new EntryHeader(engine.LastAppliedIndex + 1, 1, 0, 1), [command], results, new Effects());
            return results[0];
        }
    }
}
