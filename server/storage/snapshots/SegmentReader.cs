using Microsoft.Win32.SafeHandles;
using Sched.Store.Disk;
using Sched.Wire.Format;

namespace Sched.Server.Storage;

/// <summary>Reads the extents of a snapshot that is being loaded, and indexes them for the next snapshot.</summary>
internal sealed class SegmentReader : IDisposable
{
    private readonly string _dataDirectory;
    private readonly SafeFileHandle?[] _handles;
    private readonly byte[] _buffer = new byte[ExtentReference.MaxLength];

    public SegmentReader(string dataDirectory, HashedFile[] segments)
    {
        (_dataDirectory, _handles) = (dataDirectory, new SafeFileHandle?[segments.Length]);
        Array.ForEach(segments, segment => Index.AddSegment(segment));
    }

    public SegmentIndex Index { get; } = new();

    /// <summary>Returns an extent's bytes, which are valid until the next call.</summary>
    /// <exception cref="IOException">The segment is corrupt or missing; the message names it.</exception>
    public ReadOnlySpan<byte> Read(ExtentReference reference)
    {
        var handle = _handles[reference.Segment] ??= CheckedFile.OpenRead(GetPath(reference));
        var extent = _buffer.AsSpan(0, reference.Length);
        extent = extent[..RandomAccess.Read(handle, extent, reference.Offset)];
        if (!reference.Matches(extent))
        {
            throw new IOException($"'{GetPath(reference)}' is corrupt near byte {reference.Offset}.");
        }

        Index.AddExtent(SegmentIndex.Hash(extent), reference);
        return extent;
    }

    public void Dispose() => Array.ForEach(_handles, static handle => handle?.Dispose());

    private string GetPath(ExtentReference reference) =>
        Path.Combine(_dataDirectory, Index.Files[reference.Segment].Path);
}
