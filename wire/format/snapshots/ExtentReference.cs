using System.Buffers.Binary;

namespace Sched.Wire.Format;

/// <summary>
/// Stands in a snapshot for bytes that are in a segment file: <c>segment 4 | offset 4 | length 4 | CRC-32C 4</c>.
/// </summary>
/// <param name="Segment">The file's position among the checkpoint's segments.</param>
public readonly record struct ExtentReference(int Segment, int Offset, int Length, uint Checksum)
{
    /// <summary>The greatest <see cref="Length"/> that a reader accepts.</summary>
    public const int MaxLength = SnapshotLayout.MaxBlockBytes;

    internal const int Size = 16;

    public static ExtentReference Create(int segment, int offset, ReadOnlySpan<byte> extent) =>
        new(segment, offset, extent.Length, Crc32C.Of(extent));

    public bool Matches(ReadOnlySpan<byte> extent) => this == Create(Segment, Offset, extent);

    internal static ExtentReference Read(ReadOnlySpan<byte> bytes) => new(
        BinaryPrimitives.ReadInt32LittleEndian(bytes),
        BinaryPrimitives.ReadInt32LittleEndian(bytes[4..]),
        BinaryPrimitives.ReadInt32LittleEndian(bytes[8..]),
        BinaryPrimitives.ReadUInt32LittleEndian(bytes[12..]));

    internal void Write(Span<byte> bytes)
    {
        BinaryPrimitives.WriteInt32LittleEndian(bytes, Segment);
        BinaryPrimitives.WriteInt32LittleEndian(bytes[4..], Offset);
        BinaryPrimitives.WriteInt32LittleEndian(bytes[8..], Length);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[12..], Checksum);
    }
}
