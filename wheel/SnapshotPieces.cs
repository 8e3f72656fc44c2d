using System.Buffers;

namespace Sched.Wheel;

/// <summary>
/// A snapshot section that is captured at one instant and written later, while the state keeps changing. Small parts
/// are copied as bytes. Large parts are held by reference, and their owners preserve the old contents (see
/// <see cref="ListPrefix"/>).
/// </summary>
public sealed class SnapshotPieces : IBufferWriter<byte>
{
    private const int BytesAtStart = 1024;
    private const int MaxBytesAtOnce = 1 << 20;

    private readonly List<SnapshotPiece> _pieces = [];

    // The current buffer. Bytes from _pieceStart to _end are not assigned to a piece yet.
    private byte[] _bytes = new byte[BytesAtStart];
    private int _pieceStart;
    private int _end;
    private long _length;

    /// <param name="Bytes">Written before the piece's tickets or rows.</param>
    private readonly record struct SnapshotPiece(
        ReadOnlyMemory<byte> Bytes, ListPrefix Tickets, SnapshotRowWriter? SnapshotRowWriter);

    private sealed record SnapshotRowWriter(Func<long> Length, Action<IBufferWriter<byte>> Write);

    /// <summary>The total length in bytes.</summary>
    public long Length =>
        _length + _end - _pieceStart + _pieces.Sum(static piece => piece.SnapshotRowWriter?.Length() ?? 0);

    /// <summary>Appends the current contents of a list. Its pool must be pinned.</summary>
    public void Add(in ListPrefix tickets)
    {
        if (tickets.Count > 0)
        {
            EndPiece(tickets);
            _length += tickets.Length;
        }
    }

    /// <summary>Appends bytes that are generated on demand. The output must be the same on every call.</summary>
    public void Add(Func<long> length, Action<IBufferWriter<byte>> write) =>
        EndPiece(snapshotRowWriter: new SnapshotRowWriter(length, write));

    public void WriteTo(IBufferWriter<byte> output)
    {
        foreach (var (bytes, tickets, writer) in _pieces)
        {
            output.Write(bytes.Span);
            tickets.WriteTo(output);
            writer?.Write(output);
        }

        output.Write(_bytes.AsSpan(_pieceStart.._end));
    }

    void IBufferWriter<byte>.Advance(int count) => _end += count;

    // When the buffer is full, starts an additional array instead of copying to a larger one, because copying would
    // slow down taking the snapshot and a single array has a maximum size.
    Memory<byte> IBufferWriter<byte>.GetMemory(int sizeHint)
    {
        if (_bytes.Length - _end < Math.Max(sizeHint, 1))
        {
            EndPiece();
            _bytes = GC.AllocateUninitializedArray<byte>(
                Math.Max(sizeHint, Math.Min(_bytes.Length * 2, MaxBytesAtOnce)));
            (_pieceStart, _end) = (0, 0);
        }

        return _bytes.AsMemory(_end);
    }

    Span<byte> IBufferWriter<byte>.GetSpan(int sizeHint) => ((IBufferWriter<byte>)this).GetMemory(sizeHint).Span;

    private void EndPiece(in ListPrefix tickets = default, SnapshotRowWriter? snapshotRowWriter = null)
    {
        _pieces.Add(new SnapshotPiece(_bytes.AsMemory(_pieceStart.._end), tickets, snapshotRowWriter));
        _length += _end - _pieceStart;
        _pieceStart = _end;
    }
}
