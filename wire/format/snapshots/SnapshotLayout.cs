namespace Sched.Wire.Format;

/// <summary>
/// Format of a snapshot: <c>"SCHDSNAP" | format version 3 | zeros 6</c>, then sections <c>id 2 | version 2</c>, each
/// followed by blocks <c>length 4 | CRC-32C 4 | content</c>. A section ends with an empty block, and the snapshot ends
/// with an empty section whose ID is 0. Each checksum also covers everything before its block, except the other
/// checksums, so that a missing, repeated or moved block is detected.
/// <para>
/// If a section's version has <see cref="TaggedFlag"/>, each of its blocks begins with a tag. It says whether the rest
/// is content, or a list of <see cref="ExtentReference"/>.
/// </para>
/// </summary>
internal static class SnapshotLayout
{
    public const ushort FormatVersion = 3;
    public const ushort TrailerId = 0;

    public const int VersionAt = 8;
    public const int HeaderBytes = 16;

    public const int SectionVersionAt = 2;
    public const int SectionHeadBytes = 4;

    public const ushort TaggedFlag = 0x8000;
    public const byte ContentTag = 0;
    public const byte ReferencesTag = 1;

    public const int BlockCrcAt = 4;
    public const int BlockHeadBytes = 8;

    /// <summary>The maximum block size, which bounds a reader's memory use. Larger blocks are not faster.</summary>
    public const int MaxBlockBytes = 64 * 1024;

    public static ReadOnlySpan<byte> Magic => "SCHDSNAP"u8;
}
