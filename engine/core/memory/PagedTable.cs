using System.Numerics;
using System.Runtime.InteropServices;

namespace Sched.Engine;

/// <summary>
/// Rows in unmanaged 64 KB pages, indexed by slot. Rows are invisible to the garbage collector and never move. While
/// the table is pinned for a snapshot, pages are copy-on-write. A new row takes the lowest free slot and empty pages
/// are freed, so memory tracks the row count and all nodes use the same slots.
/// </summary>
internal sealed unsafe class PagedTable<T> : IPinned, IDisposable
    where T : unmanaged
{
    private const int PagesInWord = 64;

    private readonly List<RowPage<T>> _pages = [];

    // One bit per page, set if the page has a free slot or is unallocated. All words before _firstWithCapacity are
    // zero.
    private readonly List<ulong> _withCapacity = [];
    private int _firstWithCapacity;

    // An empty page kept in reserve, so that repeatedly adding and removing one row does not allocate and free a page
    // each time.
    private RowPage<T> _spare;

    // While the table is pinned: which pages the snapshot still shares with the table, and the old pages that were
    // replaced by copies.
    private bool[] _shared = [];
    private readonly List<RowPage<T>> _replaced = [];

    ~PagedTable() => Free();

    /// <summary>One more than the highest slot in use.</summary>
    public int SlotCount => _pages.Count == 0 ? 0 : ((_pages.Count - 1) * RowPage<T>.Rows) + _pages[^1].End;

    /// <summary>The number of rows in use.</summary>
    public int Count { get; private set; }

    public long Bytes => _pages.LongCount(static page => page != RowPage<T>.Empty) * PagePool.RowPageBytes;

    /// <summary>Returns a writable reference to a row. An unused slot is all zeros and must not be modified.</summary>
    public ref T this[int slot]
    {
        get
        {
            var page = WritablePage(slot / RowPage<T>.Rows);
            return ref page[slot % RowPage<T>.Rows];
        }
    }

    /// <summary>A read-only row. Does not trigger copy-on-write.</summary>
    public ref readonly T Peek(int slot) => ref _pages[slot / RowPage<T>.Rows][slot % RowPage<T>.Rows];

    /// <summary>The first used slot at or after the given slot; -1 if there is none.</summary>
    public int Next(int from) => Next(CollectionsMarshal.AsSpan(_pages), from);

    /// <summary>The used slots in a half-open range.</summary>
    public IEnumerable<int> Between(int from, int end)
    {
        for (var slot = Next(from); slot >= 0 && slot < end; slot = Next(slot + 1))
        {
            yield return slot;
        }
    }

    /// <summary>Pins the current rows until <see cref="Unpin"/>.</summary>
    public PinnedRows<T> Pin()
    {
        Invariant.Holds(_shared.Length == 0);
        _shared = new bool[_pages.Count];
        for (var page = 0; page < _shared.Length; page++)
        {
            _shared[page] = _pages[page] != RowPage<T>.Empty;
        }

        return new PinnedRows<T>([.. _pages], Count);
    }

    public void Unpin()
    {
        _shared = [];
        foreach (var page in _replaced)
        {
            PagePool.Rows.Return((void*)page.Address);
        }

        _replaced.Clear();
    }

    public long CopiedBytes => (long)_replaced.Count * PagePool.RowPageBytes;

    /// <summary>Adds a zeroed row and returns its slot.</summary>
    public int Add()
    {
        var page = FindPageWithFreeSlot();
        var row = GetOrAddPage(page).Take();
        RecordAdded(page);
        return (page * RowPage<T>.Rows) + row;
    }

    /// <summary>Restores a row to its slot from a snapshot.</summary>
    public void Restore(int slot, in T row)
    {
        var page = slot / RowPage<T>.Rows;
        GetOrAddPage(page).Take(slot % RowPage<T>.Rows);
        _pages[page][slot % RowPage<T>.Rows] = row;
        RecordAdded(page);
    }

    /// <summary>Removes a row.</summary>
    public void Remove(int slot)
    {
        var number = slot / RowPage<T>.Rows;
        var page = WritablePage(number);
        page.Free(slot % RowPage<T>.Rows);
        Count--;
        _withCapacity[number / PagesInWord] |= 1UL << number;
        _firstWithCapacity = Math.Min(_firstWithCapacity, number / PagesInWord);
        if (page.Count == 0)
        {
            ReleasePage(page);
            _pages[number] = RowPage<T>.Empty;
            DropLastPages();
        }
    }

    public void Dispose()
    {
        Free();
        GC.SuppressFinalize(this);
    }

    internal static int Next(ReadOnlySpan<RowPage<T>> pages, int from)
    {
        var row = from % RowPage<T>.Rows;
        for (var page = from / RowPage<T>.Rows; page < pages.Length; page++, row = 0)
        {
            var next = pages[page].Count > 0 ? pages[page].Next(row) : -1;
            if (next >= 0)
            {
                return (page * RowPage<T>.Rows) + next;
            }
        }

        return -1;
    }

    private int FindPageWithFreeSlot()
    {
        while (_firstWithCapacity < _withCapacity.Count && _withCapacity[_firstWithCapacity] == 0)
        {
            _firstWithCapacity++;
        }

        return (_firstWithCapacity * PagesInWord) + (_firstWithCapacity < _withCapacity.Count
            ? BitOperations.TrailingZeroCount(_withCapacity[_firstWithCapacity])
            : 0);
    }

    private RowPage<T> GetOrAddPage(int page)
    {
        while (page >= _pages.Count)
        {
            _pages.Add(RowPage<T>.Empty);
        }

        while (page / PagesInWord >= _withCapacity.Count)
        {
            _withCapacity.Add(ulong.MaxValue);
        }

        if (_pages[page] == RowPage<T>.Empty)
        {
            _pages[page] = RentEmptyPage();
        }

        return WritablePage(page);
    }

    private RowPage<T> WritablePage(int page)
    {
        if (page < _shared.Length && _shared[page])
        {
            _replaced.Add(_pages[page]);
            _pages[page] = CopyOf(_pages[page]);
            _shared[page] = false;
        }

        return _pages[page];
    }

    private void RecordAdded(int page)
    {
        Count++;
        if (_pages[page].Count == RowPage<T>.Rows)
        {
            _withCapacity[page / PagesInWord] &= ~(1UL << page);
        }
    }

    private RowPage<T> RentEmptyPage()
    {
        var page = _spare;
        _spare = default;
        return page == default ? CopyOf(RowPage<T>.Empty) : page;
    }

    private void ReleasePage(RowPage<T> page)
    {
        if (_spare == default)
        {
            _spare = page;
        }
        else
        {
            PagePool.Rows.Return((void*)page.Address);
        }
    }

    private void DropLastPages()
    {
        while (_pages.Count > 0 && _pages[^1] == RowPage<T>.Empty)
        {
            _pages.RemoveAt(_pages.Count - 1);
        }
    }

    private static RowPage<T> CopyOf(RowPage<T> page)
    {
        var copy = PagePool.Rows.Rent();
        NativeMemory.Copy((void*)page.Address, copy, PagePool.RowPageBytes);
        return new RowPage<T>((nint)copy);
    }

    private void Free()
    {
        Unpin();
        foreach (var page in _pages.Append(_spare))
        {
            if (page != RowPage<T>.Empty && page != default)
            {
                PagePool.Rows.Return((void*)page.Address);
            }
        }

        _pages.Clear();
        _spare = default;
    }
}
