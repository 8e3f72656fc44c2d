using System.Numerics;
using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Allocates fixed-size pages for the engine's tables from large blocks. Unused blocks are returned to the OS.
/// Thread-safe.
/// </summary>
internal sealed unsafe class PagePool
{
    public const int RowPageBytes = 64 * 1024;

    private readonly Lock _lock = new();
    private readonly int _pageBytes;
    private readonly ulong _allPagesFreeMask;

    // Maps a block's address to a bitmap of its free pages.
    private readonly SortedList<nint, ulong> _freePageMaskByBlock = [];

    // Blocks with free pages. Low addresses are filled first, so that blocks at high addresses can empty out.
    private readonly SortedSet<nint> _blocksWithFreePages = [];

    // The number of empty blocks. One is kept as a spare, so that repeatedly renting and returning a page does not map
    // and free a block each time.
    private int _emptyBlockCount;

    public PagePool(int pageBytes)
    {
        _pageBytes = pageBytes;
        _allPagesFreeMask = ulong.MaxValue >> (64 - (HugeBlock.Bytes / pageBytes));
    }

    /// <summary>The pool shared by all row tables.</summary>
    public static PagePool SharedRowPool { get; } = new(RowPageBytes);

    /// <summary>Rents a page. It may contain old data.</summary>
    public void* Rent()
    {
        lock (_lock)
        {
            var block = _blocksWithFreePages.Count > 0 ? _blocksWithFreePages.Min : AddBlock();
            var freeMask = _freePageMaskByBlock[block];
            _emptyBlockCount -= freeMask == _allPagesFreeMask ? 1 : 0;
            _freePageMaskByBlock[block] = freeMask & (freeMask - 1);
            if (BitOperations.IsPow2(freeMask))
            {
                _blocksWithFreePages.Remove(block);
            }

            return (byte*)block + (BitOperations.TrailingZeroCount(freeMask) * _pageBytes);
        }
    }

    public void Return(void* page)
    {
        lock (_lock)
        {
            var block = (nint)page & ~(nint)(HugeBlock.Bytes - 1);
            var bit = 1UL << (int)(((nint)page - block) / _pageBytes);
            Invariant.Holds((_freePageMaskByBlock[block] & bit) == 0);
            var freeMask = _freePageMaskByBlock[block] |= bit;

            if (freeMask == _allPagesFreeMask && _emptyBlockCount > 0)
            {
                _freePageMaskByBlock.Remove(block);
                _blocksWithFreePages.Remove(block);
                HugeBlock.Free((void*)block);
            }
            else
            {
                _blocksWithFreePages.Add(block);
                _emptyBlockCount += freeMask == _allPagesFreeMask ? 1 : 0;
            }
        }
    }

    private nint AddBlock()
    {
        var block = (nint)HugeBlock.Allocate();
        _freePageMaskByBlock.Add(block, _allPagesFreeMask);
        _blocksWithFreePages.Add(block);
        _emptyBlockCount++;
        return block;
    }
}
