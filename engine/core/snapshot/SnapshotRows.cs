using System.Buffers;
using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Writes and reads tables: the row count, then each slot and its row. There may be millions of rows, so the checkpoint
/// thread writes them from pinned pages.
/// </summary>
internal static class SnapshotRows
{
    public static void WriteTable<T, TRow>(SnapshotPieces output, PinnedRows<T> rows, Func<T, TRow> toRow)
        where T : unmanaged
        where TRow : unmanaged, IRow =>
        output.Add(
            () => sizeof(long) + ((long)rows.Count * GetRowLength<SlottedRow<TRow>>()),
            writer => WriteExtents(writer, rows, toRow));

    /// <param name="input">The source of the rows.</param>
    /// <param name="table">
    /// Receives each row as it is read. Nothing is preallocated, so a corrupt row count cannot cause a huge allocation.
    /// </param>
    /// <param name="fromRow">Converts a row to the table's form.</param>
    /// <param name="onRowRead">Called with the slot of each row.</param>
    public static void ReadTable<T, TRow>(
        ref SnapshotInput input, PagedTable<T> table, Func<TRow, T> fromRow, Action<int>? onRowRead)
        where T : unmanaged
        where TRow : unmanaged, IRow
    {
        var count = input.ReadInt64();
        if (input.IsCheck)
        {
            input.Skip(checked(count * GetRowLength<SlottedRow<TRow>>()));
            return;
        }

        for (var left = count; left > 0; left--)
        {
            var row = ReadRow<SlottedRow<TRow>>(ref input);
            table.RestoreRow(row.Slot, fromRow(row.Row));
            onRowRead?.Invoke(row.Slot);
        }
    }

    /// <summary>Writes rows that have ticket lists. Each list follows its row.</summary>
    public static void WriteTableWithTickets<T>(SnapshotPieces output, PinnedRows<T> rows)
        where T : unmanaged, ITicketListRow =>
        output.Add(() => GetLengthWithTickets(rows), writer =>
        {
            writer.WriteInt64(rows.Count);
            for (var slot = rows.FindNextUsedSlot(0); slot >= 0; slot = rows.FindNextUsedSlot(slot + 1))
            {
                var tickets = rows[slot].Tickets.Prefix;
                WriteRow(writer, new SlottedRow<T>(slot, rows[slot]));
                writer.WriteInt64(tickets.Count);
                tickets.WriteTo(writer);
            }
        });

    /// <param name="input">The source of the rows.</param>
    /// <param name="table">Receives each row as it is read.</param>
    /// <param name="pool">Holds the tickets of the lists.</param>
    /// <param name="onRowRead">Called with the slot of each row.</param>
    public static void ReadTableWithTickets<T>(
        ref SnapshotInput input, PagedTable<T> table, ChunkPool pool, Action<int>? onRowRead)
        where T : unmanaged, ITicketListRow
    {
        for (var left = input.ReadInt64(); left > 0; left--)
        {
            var row = ReadRow<SlottedRow<T>>(ref input);
            row.Row.ReadTickets(ref input, input.ReadInt64(), pool);
            if (!input.IsCheck)
            {
                table.RestoreRow(row.Slot, in row.Row);
                onRowRead?.Invoke(row.Slot);
            }
        }
    }

    public static void WriteRow<T>(IBufferWriter<byte> output, T row)
        where T : unmanaged, IRow
    {
        var fields = new RowFieldWriter(output.GetSpan(RowFieldWriter.MaxRowBytes));
        row.SerializeFields(ref fields);
        output.Advance(fields.BytesWritten);
    }

    public static T ReadRow<T>(ref SnapshotInput input)
        where T : unmanaged, IRow
    {
        var row = default(T);
        var fields = new RowFieldReader(input.ReadPiece(GetRowLength<T>()));
        row.SerializeFields(ref fields);
        return row;
    }

    // An extent has a fixed range of slots, so adding or removing a row changes no other extent.
    private static void WriteExtents<T, TRow>(IBufferWriter<byte> output, PinnedRows<T> rows, Func<T, TRow> toRow)
        where T : unmanaged
        where TRow : unmanaged, IRow
    {
        output.WriteInt64(rows.Count);
        var slotsPerExtent = ExtentOutput.MaxExtentBytes / GetRowLength<SlottedRow<TRow>>();
        var extent = output is ExtentOutput ? new ArrayBufferWriter<byte>() : null;
        for (var slot = rows.FindNextUsedSlot(0); slot >= 0;)
        {
            for (var end = slot - (slot % slotsPerExtent) + slotsPerExtent; slot >= 0 && slot < end;)
            {
                WriteRow(extent ?? output, new SlottedRow<TRow>(slot, toRow(rows[slot])));
                slot = rows.FindNextUsedSlot(slot + 1);
            }

            if (extent is not null)
            {
                ExtentOutput.Write(output, extent.WrittenSpan);
                extent.ResetWrittenCount();
            }
        }
    }

    private static long GetLengthWithTickets<T>(PinnedRows<T> rows)
        where T : unmanaged, ITicketListRow
    {
        var length = sizeof(long) + (rows.Count * ((long)GetRowLength<SlottedRow<T>>() + sizeof(long)));
        for (var slot = rows.FindNextUsedSlot(0); slot >= 0; slot = rows.FindNextUsedSlot(slot + 1))
        {
            length += rows[slot].Tickets.Prefix.Length;
        }

        return length;
    }

    private static int GetRowLength<T>()
        where T : unmanaged, IRow => RowLength<T>.Bytes;

    private static class RowLength<T>
        where T : unmanaged, IRow
    {
        public static readonly int Bytes = MeasureBytes();

        private static int MeasureBytes()
        {
            var fields = new RowFieldWriter(stackalloc byte[RowFieldWriter.MaxRowBytes]);
            default(T).SerializeFields(ref fields);
            return fields.BytesWritten;
        }
    }

    private struct SlottedRow<T>(int slot, T row) : IRow
        where T : unmanaged, IRow
    {
        public int Slot = slot;
        public T Row = row;

        public void SerializeFields<TFields>(ref TFields fields)
            where TFields : IRowFields, allows ref struct
        {
            fields.Serialize(ref Slot);
            Row.SerializeFields(ref fields);
        }
    }
}
