using System.Numerics;
using System.Runtime.InteropServices;

namespace Sched.Engine;

/// <summary>
/// A page of a <see cref="PagedTable{T}"/>. Layout: used row count, occupancy bitmap, rows. An empty page is all zeros.
/// </summary>
internal readonly unsafe record struct RowPage<T>(nint Address)
    where T : unmanaged
{
    private const int BitsInWord = 64;

    private static readonly int BitmapWordCount = ((PagePool.RowPageBytes / sizeof(T)) + BitsInWord - 1) / BitsInWord;
    private static readonly int HeaderBytes = (1 + BitmapWordCount) * sizeof(ulong);

    public static readonly int RowsPerPage = (PagePool.RowPageBytes - HeaderBytes) / sizeof(T);

    /// <summary>Shared by all empty pages. Must not be modified.</summary>
    public static readonly RowPage<T> Empty = new((nint)NativeMemory.AllocZeroed(PagePool.RowPageBytes));

    public int UsedRowCount => (int)*(long*)Address;

    public ref T this[int row] => ref *((T*)((byte*)Address + HeaderBytes) + row);

    private ulong* OccupancyBitmap => (ulong*)Address + 1;

    /// <summary>The index of the last row in use, plus one.</summary>
    public int UsedRowEndIndex
    {
        get
        {
            var word = BitmapWordCount - 1;
            while (word > 0 && OccupancyBitmap[word] == 0)
            {
                word--;
            }

            return ((word + 1) * BitsInWord) - BitOperations.LeadingZeroCount(OccupancyBitmap[word]);
        }
    }

    /// <summary>Allocates the first free row.</summary>
    public int AllocateRow()
    {
        Invariant.Holds(UsedRowCount < RowsPerPage);
        var word = 0;
        while (OccupancyBitmap[word] == ulong.MaxValue)
        {
            word++;
        }

        var row = (word * BitsInWord) + BitOperations.TrailingZeroCount(~OccupancyBitmap[word]);
        AllocateRow(row);
        return row;
    }

    public void AllocateRow(int row)
    {
        Invariant.Holds((OccupancyBitmap[row / BitsInWord] & GetRowMask(row)) == 0);
        OccupancyBitmap[row / BitsInWord] |= GetRowMask(row);
        ++*(long*)Address;
    }

    public void FreeRow(int row)
    {
        Invariant.Holds((OccupancyBitmap[row / BitsInWord] & GetRowMask(row)) != 0);
        OccupancyBitmap[row / BitsInWord] &= ~GetRowMask(row);
        --*(long*)Address;
        this[row] = default;
    }

    /// <summary>The first used row at or after the given row; -1 if there is none.</summary>
    public int FindNextUsedRow(int from)
    {
        var remainingBits = from < RowsPerPage ? OccupancyBitmap[from / BitsInWord] & (ulong.MaxValue << from) : 0;
        for (var word = from / BitsInWord;
            word < BitmapWordCount;
            remainingBits = ++word < BitmapWordCount ? OccupancyBitmap[word] : 0)
        {
            if (remainingBits != 0)
            {
                return (word * BitsInWord) + BitOperations.TrailingZeroCount(remainingBits);
            }
        }

        return -1;
    }

    private static ulong GetRowMask(int row) => 1UL << row;
}
