using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>A row index finds exactly the rows that exist, and needs no hashing for rows in table order.</summary>
public sealed class RowIndexTests : IDisposable
{
    private readonly PagedTable<RunRow> _rows = new();
    private readonly RowIndex<RunRow> _index;

    public RowIndexTests() => _index = new RowIndex<RunRow>(_rows);

    public void Dispose()
    {
        _index.Dispose();
        _rows.Dispose();
    }

    [Fact]
    public void Repeated_lookups_in_table_order_use_the_hash_index_once()
    {
        int[] slots = [.. Enumerable.Range(1, 10_000).Select(key => Add(7L * key))];

        foreach (var (i, slot) in slots.Index())
        {
            Assert.Equal((slot, slot), (Find(7L * (i + 1)), Find(7L * (i + 1))));
            _index.RemoveRow(slot);
        }

        Assert.Equal(1, _index.HashLookupCount);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(1L << 27)]
    public void Lookups_match_a_dictionary_while_the_table_grows_and_empties(long distance)
    {
        var (random, model) = (new Random(1), new Dictionary<long, int>());
        for (var step = 0; step < 200_000; step++)
        {
            var key = random.Next(-1, 5_000) * distance;
            Assert.Equal(model.GetValueOrDefault(key, -1), Find(key));
            var isGrowing = step / 50_000 % 2 == 0;
            if (!isGrowing && model.Remove(key, out var slot))
            {
                _index.RemoveRow(slot);
                Assert.Equal(-1, Find(key));
            }
            else if (isGrowing && key > 0 && !model.ContainsKey(key))
            {
                model.Add(key, Add(key));
            }
        }
    }

    private int Add(long key)
    {
        var slot = _rows.Add();
        _rows[slot].Seq = key;
        _index.Add(slot);
        return slot;
    }

    private int Find(long key) => _index.TryGetSlot(key, out var slot) ? slot : -1;
}
