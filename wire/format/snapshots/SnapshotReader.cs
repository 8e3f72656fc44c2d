using System.Buffers.Binary;

namespace Sched.Wire.Format;

/// <summary>
/// Reads a snapshot block by block. A block is returned only after its checksum, which also covers everything before
/// it, is verified. The snapshot may still be truncated: it is complete only when <see cref="TryRead"/> returns false.
/// </summary>
public sealed class SnapshotReader
{
    private readonly Stream _stream;
    private readonly SectionKind[] _known;
    private readonly byte[] _block = new byte[SnapshotLayout.MaxBlockBytes];
    private string _section = "header";
    private long _length;
    private uint _crc;
    private bool _isInSection;
    private bool _isAtEnd;
    private bool _isTagged;

    // The references of the current block that are still to be followed.
    private ReadOnlyMemory<byte> _references;

    /// <param name="known">The section types that this version can read. Any other type is an error.</param>
    public SnapshotReader(Stream stream, IEnumerable<SectionKind> known)
    {
        _stream = stream;
        _known = [.. known];
        Span<byte> header = stackalloc byte[SnapshotLayout.HeaderBytes];
        Fill(header);
        if (!header.StartsWith(SnapshotLayout.Magic)) { throw Corrupt("this is not a snapshot"); }

        var version = BinaryPrimitives.ReadUInt16LittleEndian(header[SnapshotLayout.VersionAt..]);
        if (version != SnapshotLayout.FormatVersion)
        {
            throw new InvalidDataException(
                $"The snapshot has format version {version}, but this build reads only version "
                + $"{SnapshotLayout.FormatVersion}. Start the build that wrote it.");
        }

        if (header[(SnapshotLayout.VersionAt + sizeof(ushort))..].ContainsAnyExcept((byte)0))
        {
            throw Corrupt("reserved bytes are set");
        }

        _crc = Crc32C.Of(header);
    }

    /// <summary>Returns the bytes for which a reference stands. Without it, a reference is an error.</summary>
    public Func<ExtentReference, ReadOnlySpan<byte>>? ReadExtent { get; init; }

    /// <summary>
    /// Moves to the next section and returns its kind and format version. Returns false at the end of a complete
    /// snapshot.
    /// </summary>
    public bool TryRead(out SectionKind kind)
    {
        kind = default;
        if (_isAtEnd) { return false; }
        while (_isInSection) { ReadBlock(); }

        _section = "section header or trailer";
        Span<byte> head = stackalloc byte[SnapshotLayout.SectionHeadBytes];
        Fill(head);
        _crc = Crc32C.Append(_crc, head);
        _isInSection = true;
        var id = BinaryPrimitives.ReadUInt16LittleEndian(head);
        var version = BinaryPrimitives.ReadUInt16LittleEndian(head[SnapshotLayout.SectionVersionAt..]);
        if (id == SnapshotLayout.TrailerId)
        {
            CheckTrailer(version);
            _isAtEnd = true;
            return false;
        }

        _isTagged = version >= SnapshotLayout.TaggedFlag;
        kind = KindOf(id, (ushort)(version & ~SnapshotLayout.TaggedFlag));
        _section = $"section '{kind.Name}'";
        return true;
    }

    /// <summary>The next bytes of the section, valid until the next call; empty at its end.</summary>
    public ReadOnlySpan<byte> ReadBlock()
    {
        if (!_references.IsEmpty) { return FollowReference(); }

        var block = ReadStoredBlock();
        if (!_isTagged || block.IsEmpty) { return block; }
        if (block is [SnapshotLayout.ContentTag, _, ..]) { return block[1..]; }
        if (block is not [SnapshotLayout.ReferencesTag, _, ..] || (block.Length - 1) % ExtentReference.Size != 0)
        {
            throw Corrupt($"a block of {block.Length} bytes has the tag {block[0]}");
        }

        _references = _block.AsMemory(1..block.Length);
        return FollowReference();
    }

    private ReadOnlySpan<byte> FollowReference()
    {
        var extent = ExtentReference.Read(_references.Span);
        _references = _references[ExtentReference.Size..];
        return ReadExtent is not null && extent.Length is > 0 and <= ExtentReference.MaxLength
            ? ReadExtent(extent)
            : throw Corrupt($"cannot read {extent.Length} bytes of segment {extent.Segment}");
    }

    private ReadOnlySpan<byte> ReadStoredBlock()
    {
        if (!_isInSection) { return default; }

        Span<byte> head = stackalloc byte[SnapshotLayout.BlockHeadBytes];
        Fill(head);
        var length = BinaryPrimitives.ReadUInt32LittleEndian(head);
        if (length > SnapshotLayout.MaxBlockBytes) { throw Corrupt($"a block of {length} bytes is too large"); }

        var block = _block.AsSpan(0, (int)length);
        Fill(block);
        _crc = Crc32C.Append(Crc32C.Append(_crc, head[..SnapshotLayout.BlockCrcAt]), block);
        var written = BinaryPrimitives.ReadUInt32LittleEndian(head[SnapshotLayout.BlockCrcAt..]);
        if (written != _crc) { throw Corrupt($"stored checksum {written:x8}, computed {_crc:x8}"); }

        _isInSection = length > 0;
        return block;
    }

    private SectionKind KindOf(ushort id, ushort version)
    {
        foreach (var kind in _known)
        {
            if (kind.Id != id) { continue; }
            if (version <= kind.Version) { return kind with { Version = version }; }
            _section = $"section '{kind.Name}'";
            throw Corrupt($"version {version}; this node reads up to {kind.Version}");
        }

        _section = $"section {id}";
        throw Corrupt("it is unknown to this version");
    }

    private void CheckTrailer(ushort version)
    {
        _section = "trailer";
        if (version != 0 || !ReadStoredBlock().IsEmpty) { throw Corrupt("reserved bytes are set"); }
        if (_stream.ReadByte() >= 0) { throw Corrupt("unexpected trailing bytes"); }
    }

    private void Fill(Span<byte> bytes)
    {
        var read = _stream.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
        _length += read;
        if (read < bytes.Length) { throw Corrupt($"truncated: {bytes.Length} bytes expected, {read} found"); }
    }

    private InvalidDataException Corrupt(string why) =>
        new($"Snapshot is corrupt near byte {_length} ({_section}): {why}.");
}
