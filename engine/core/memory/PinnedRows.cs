namespace Sched.Engine;

/// <summary>
/// The rows of a <see cref="PagedTable{T}"/> as they were when it was pinned. Any thread may read them.
/// </summary>
internal sealed class PinnedRows<T>(RowPage<T>[] pages, int count)
    where T : unmanaged
{
    public int Count => count;

    public ref readonly T this[int slot] => ref pages[slot / RowPage<T>.RowsPerPage][slot % RowPage<T>.RowsPerPage];

    /// <summary>The first used slot at or after the given slot; -1 if there is none.</summary>
    public int FindNextUsedSlot(int from) => PagedTable<T>.FindNextUsedSlot(pages, from);
}
