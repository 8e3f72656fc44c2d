using System.Buffers;
using System.Buffers.Binary;

namespace Sched.Wire.Format;

/// <summary>
/// Writes a snapshot to a stream one block at a time, so that memory use does not depend on section size. Readers
/// reject the snapshot unless <see cref="Finish"/> was called.
/// </summary>
public sealed class SnapshotWriter : IBufferWriter<byte>
{
    private readonly Stream _stream;

    // The current block, with its header.
    private readonly byte[] _block = new byte[SnapshotLayout.BlockHeadBytes + SnapshotLayout.MaxBlockBytes];
    private int _end = SnapshotLayout.BlockHeadBytes;
    private uint _crc;
    private bool _isFinished;

    // Where a block's content begins, which is after the tag if it has one.
    private int _start = SnapshotLayout.BlockHeadBytes;
    private byte _tag;

    public SnapshotWriter(Stream stream)
    {
        _stream = stream;
        Span<byte> header = stackalloc byte[SnapshotLayout.HeaderBytes];
        header.Clear();
        SnapshotLayout.Magic.CopyTo(header);
        BinaryPrimitives.WriteUInt16LittleEndian(
            header[SnapshotLayout.VersionAt..], SnapshotLayout.FormatVersion);
        PutHead(header);
    }

    /// <summary>Writes a section.</summary>
    /// <param name="kind">The kind of the section.</param>
    /// <param name="write">Writes the section's content.</param>
    /// <param name="hasReferences">Whether <paramref name="write"/> may call <see cref="WriteReference"/>.</param>
    public void Write(SectionKind kind, Action<IBufferWriter<byte>> write, bool hasReferences = false)
    {
        if (kind.Id == SnapshotLayout.TrailerId)
        {
            throw new ArgumentException($"Section '{kind.Name}' uses the trailer's number.", nameof(kind));
        }

        var flag = hasReferences ? SnapshotLayout.TaggedFlag : 0;
        PutSection(kind with { Version = (ushort)(kind.Version | flag) }, write);
    }

    /// <summary>Continues the current section with bytes that are stored elsewhere.</summary>
    public void WriteReference(in ExtentReference extent)
    {
        if (_start == SnapshotLayout.BlockHeadBytes) { throw new InvalidOperationException("Blocks have no tags."); }

        extent.Write(Reserve(SnapshotLayout.ReferencesTag, ExtentReference.Size).Span);
        _end += ExtentReference.Size;
    }

    /// <summary>
    /// Writes the end of the snapshot. The caller must flush it to disk, because only the caller knows the file and its
    /// directory.
    /// </summary>
    public void Finish()
    {
        PutSection(new SectionKind(SnapshotLayout.TrailerId, "trailer", 0), static _ => { });
        _isFinished = true;
    }

    void IBufferWriter<byte>.Advance(int count)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)count, (uint)(_block.Length - _end), nameof(count));
        _end += count;
    }

    Memory<byte> IBufferWriter<byte>.GetMemory(int sizeHint) => Reserve(SnapshotLayout.ContentTag, sizeHint);

    Span<byte> IBufferWriter<byte>.GetSpan(int sizeHint) => ((IBufferWriter<byte>)this).GetMemory(sizeHint).Span;

    private Memory<byte> Reserve(byte tag, int bytes)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(bytes, _block.Length - _start);
        if (tag != _tag || _block.Length - _end < Math.Max(bytes, 1))
        {
            PutContent();
        }

        _tag = tag;
        return _block.AsMemory(_end);
    }

    private void PutSection(SectionKind kind, Action<IBufferWriter<byte>> write)
    {
        if (_isFinished) { throw new InvalidOperationException("The snapshot has already been finished."); }

        Span<byte> head = stackalloc byte[SnapshotLayout.SectionHeadBytes];
        BinaryPrimitives.WriteUInt16LittleEndian(head, kind.Id);
        BinaryPrimitives.WriteUInt16LittleEndian(head[SnapshotLayout.SectionVersionAt..], kind.Version);
        PutHead(head);
        _end = _start = SnapshotLayout.BlockHeadBytes + (kind.Version >= SnapshotLayout.TaggedFlag ? 1 : 0);
        write(this);
        PutContent();
        _end = SnapshotLayout.BlockHeadBytes;
        PutBlock();
    }

    // Writes nothing without content, because an empty block ends the section.
    private void PutContent()
    {
        if (_end > _start)
        {
            _block.AsSpan(SnapshotLayout.BlockHeadBytes.._start).Fill(_tag);
            PutBlock();
        }
    }

    private void PutHead(ReadOnlySpan<byte> head)
    {
        _stream.Write(head);
        _crc = Crc32C.Append(_crc, head);
    }

    private void PutBlock()
    {
        var block = _block.AsSpan(0, _end);
        BinaryPrimitives.WriteInt32LittleEndian(block, _end - SnapshotLayout.BlockHeadBytes);
        _crc = Crc32C.Append(_crc, block[..SnapshotLayout.BlockCrcAt]);
        _crc = Crc32C.Append(_crc, block[SnapshotLayout.BlockHeadBytes..]);
        BinaryPrimitives.WriteUInt32LittleEndian(block[SnapshotLayout.BlockCrcAt..], _crc);
        _stream.Write(block);
        _end = _start;
    }
}
