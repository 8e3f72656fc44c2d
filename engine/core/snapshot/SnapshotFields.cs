using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// A bidirectional serializer, so that each component lists its fields only once:
/// <c>_last = fields.Serialize(_last)</c> writes the field when a snapshot is taken, and sets it when one is read.
/// </summary>
internal ref struct SnapshotFields
{
    private const int ItemsPerEncodedPart = 4_096;

    private readonly SnapshotPieces? _output;
    private readonly List<IPinned> _pinnedTables = [];
    private SnapshotInput _input;

    /// <param name="output">Receives the fields.</param>
    /// <param name="pinned">
    /// Receives the tables that were pinned. The caller must unpin them once the snapshot is no longer needed.
    /// </param>
    public SnapshotFields(SnapshotPieces output, List<IPinned> pinned) => (_output, _pinnedTables) = (output, pinned);

    public SnapshotFields(SnapshotInput input) => _input = input;

    /// <summary>The version of the section's layout: see <see cref="SectionVersions"/>.</summary>
    public ushort Version { get; init; }

    [MemberNotNullWhen(false, nameof(_output))]
    public readonly bool IsReading => _output is null;

    /// <summary>See <see cref="SnapshotInput.IsCheck"/>.</summary>
    public readonly bool IsVerifyOnly => _input.IsCheck;

    /// <summary>True once all input has been read.</summary>
    public bool IsAtEnd => _input.IsAtEnd;

    /// <summary>Serializes a number, flag, enum, or unpadded struct of these, at its in-memory size.</summary>
    public T Serialize<T>(T value)
        where T : unmanaged
    {
        if (IsReading)
        {
            var bytes = _input.ReadPiece(Unsafe.SizeOf<T>());
            Invariant.Holds(typeof(T) != typeof(bool) || bytes[0] <= 1);
            return MemoryMarshal.Read<T>(bytes);
        }

        IBufferWriter<byte> output = _output;
        MemoryMarshal.Write(output.GetSpan(Unsafe.SizeOf<T>()), in value);
        output.Advance(Unsafe.SizeOf<T>());
        return value;
    }

    public T SerializeRow<T>(T row)
        where T : unmanaged, IRow
    {
        if (IsReading)
        {
            return SnapshotRows.ReadRow<T>(ref _input);
        }

        SnapshotRows.WriteRow(_output, row);
        return row;
    }

    public ReadOnlyMemory<byte> Serialize(ReadOnlyMemory<byte> bytes)
    {
        if (IsReading)
        {
            return _input.ReadArray();
        }

        _output.WriteInt64(bytes.Length);
        _output.Write(bytes.Span);
        return bytes;
    }

    public string Serialize(string text)
    {
        if (IsReading)
        {
            return Encoding.UTF8.GetString(_input.ReadArray());
        }

        Serialize(Encoding.UTF8.GetBytes(text).AsMemory());
        return text;
    }

    public T[] Serialize<T>(T[] values)
        where T : unmanaged => SerializeList(values, default, static (ref fields, value) => fields.Serialize(value));

    public void Serialize<T>(List<T> values)
        where T : unmanaged =>
        SerializeLargeList(values, default, static (ref fields, value) => fields.Serialize(value), values.Add);

    /// <summary>Serializes a short list: its length, then each item.</summary>
    /// <param name="items">The items to write.</param>
    /// <param name="placeholder">
    /// A placeholder item that is given to the callback when reading, because no real item exists yet.
    /// </param>
    /// <param name="serialize">Serializes an item's fields and returns the resulting item.</param>
    /// <param name="add">
    /// Receives each item read, even during verification, so that duplicate keys are detected.
    /// </param>
    public void SerializeList<T>(
        IReadOnlyCollection<T> items, T placeholder, ItemSerializer<T> serialize, Action<T> add)
    {
        if (!IsReading)
        {
            Serialize(items.Count);
            foreach (var item in items)
            {
                serialize(ref this, item);
            }

            return;
        }

        var count = Serialize(0);
        Invariant.Holds(count >= 0);
        for (var left = count; left > 0; left--)
        {
            add(serialize(ref this, placeholder));
        }
    }

    public T[] SerializeList<T>(T[] items, T placeholder, ItemSerializer<T> serialize)
    {
        var read = new List<T>();
        SerializeList(items, placeholder, serialize, read.Add);
        return IsReading ? [.. read] : items;
    }

    /// <summary>
    /// Serializes a potentially long list. When a snapshot is only being verified, the items are discarded to save
    /// memory.
    /// </summary>
    public void SerializeLargeList<T>(
        IReadOnlyCollection<T> items, T placeholder, ItemSerializer<T> serialize, Action<T> add)
    {
        var isKept = !IsVerifyOnly;
        SerializeList(items, placeholder, serialize, item =>
        {
            if (isKept)
            {
                add(item);
            }
        });
    }

    /// <summary>
    /// Serializes a list of immutable items. Encoding is deferred until the snapshot is written out, so that it does
    /// not delay applying log entries.
    /// </summary>
    public void SerializeDeferred<T>(IEnumerable<T> items, T placeholder, ItemSerializer<T> serialize, Action<T> add)
    {
        if (IsReading)
        {
            SerializeLargeList([], placeholder, serialize, add);
            return;
        }

        var (snapshot, version) = (items.ToArray(), Version);
        var encoded = new Lazy<ReadOnlyMemory<byte>>(() => EncodeList(snapshot, placeholder, serialize, version));
        _output.Add(() => encoded.Value.Length, writer => writer.Write(encoded.Value.Span));
    }

    /// <summary>
    /// Serializes an immutable collection of any size. It is neither copied nor encoded until the snapshot is written
    /// out, and then in parts.
    /// </summary>
    /// <param name="items">The items to write; null when reading.</param>
    public void SerializeImmutable<T>(
        IReadOnlyCollection<T>? items, T placeholder, ItemSerializer<T> serialize, Action<T> add)
    {
        if (IsReading)
        {
            SerializeLargeList([], placeholder, serialize, add);
            return;
        }

        Serialize(items!.Count);
        var parts = EncodeInParts(items, serialize, Version);
        var length = new Lazy<long>(() => parts.Sum(static part => part.Length));
        _output.Add(() => length.Value, writer =>
        {
            foreach (var part in parts)
            {
                part.WriteTo(writer);
            }
        });
    }

    /// <summary>Serializes a table: the row count, then each slot and its row.</summary>
    /// <param name="table">The table, which is pinned when a snapshot is taken.</param>
    /// <param name="onRowRead">Called with the slot of each row that was read.</param>
    public void Serialize<T>(PagedTable<T> table, Action<int>? onRowRead = null)
        where T : unmanaged, IRow => Serialize(table, static row => row, static row => row, onRowRead);

    /// <summary>Serializes a table whose rows have another form in memory.</summary>
    /// <param name="table">The table, which is pinned when a snapshot is taken.</param>
    /// <param name="toRow">Converts a row for writing. It runs later on another thread.</param>
    /// <param name="fromRow">Converts a row that was read.</param>
    /// <param name="onRowRead">Called with the slot of each row that was read.</param>
    public void Serialize<T, TRow>(
        PagedTable<T> table, Func<T, TRow> toRow, Func<TRow, T> fromRow, Action<int>? onRowRead)
        where T : unmanaged
        where TRow : unmanaged, IRow
    {
        if (IsReading)
        {
            SnapshotRows.ReadTable(ref _input, table, fromRow, onRowRead);
        }
        else
        {
            SnapshotRows.WriteTable(_output, Pin(table)!, toRow);
        }
    }

    /// <summary>Keeps a table's current rows until the snapshot is released. Returns null when reading.</summary>
    public readonly PinnedRows<T>? Pin<T>(PagedTable<T> table)
        where T : unmanaged
    {
        if (IsReading)
        {
            return null;
        }

        _pinnedTables.Add(table);
        return table.Pin();
    }

    /// <summary>Serializes a table whose rows have ticket lists. Each list follows its row.</summary>
    /// <param name="table">The table, which is pinned when a snapshot is taken.</param>
    /// <param name="pool">Holds the tickets of the lists.</param>
    /// <param name="onRowRead">Called with the slot of each row that was read.</param>
    public void Serialize<T>(PagedTable<T> table, ChunkPool pool, Action<int>? onRowRead = null)
        where T : unmanaged, ITicketListRow
    {
        if (IsReading)
        {
            SnapshotRows.ReadTableWithTickets(ref _input, table, pool, onRowRead);
        }
        else
        {
            SnapshotRows.WriteTableWithTickets(_output, Pin(table)!);
        }
    }

    public void Serialize(TicketList tickets)
    {
        var count = Serialize(tickets.Count);
        if (IsReading)
        {
            tickets.ReadFrom(ref _input, count);
        }
        else
        {
            _output.Add(tickets.Prefix);
        }
    }

    public void Serialize(SeqBits bits)
    {
        if (IsReading)
        {
            bits.ReadFrom(ref _input);
        }
        else
        {
            bits.WriteTo(_output);
        }
    }

    public void Serialize(TimingWheel wheel)
    {
        if (IsReading)
        {
            wheel.ReadFrom(ref _input);
        }
        else
        {
            wheel.WriteTo(_output);
        }
    }

    /// <summary>Encodes a list in snapshot format.</summary>
    public static ReadOnlyMemory<byte> EncodeList<T>(
        T[] items, T placeholder, ItemSerializer<T> serialize, ushort version)
    {
        var (pieces, output) = (new SnapshotPieces(), new ArrayBufferWriter<byte>());
        var fields = new SnapshotFields(pieces, []) { Version = version };
        fields.SerializeList(items, placeholder, serialize);
        pieces.WriteTo(output);
        return output.WrittenMemory;
    }

    private static IEnumerable<SnapshotPieces> EncodeInParts<T>(
        IEnumerable<T> items, ItemSerializer<T> serialize, ushort version) =>
        items.Chunk(ItemsPerEncodedPart).Select(part =>
        {
            var pieces = new SnapshotPieces();
            var fields = new SnapshotFields(pieces, []) { Version = version };
            foreach (var item in part)
            {
                serialize(ref fields, item);
            }

            return pieces;
        });
}

/// <summary>Serializes an item's fields and returns the resulting item.</summary>
internal delegate T ItemSerializer<T>(ref SnapshotFields fields, T item);
