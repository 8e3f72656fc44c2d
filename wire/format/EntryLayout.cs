namespace Sched.Wire.Format;

/// <summary>
/// Layout of a log entry, with sizes in bytes: <c>version 1 | clock rewinds 1 | feature level 2 | length 4 | term 8 |
/// clock ms 8 | count 4 | count x command | CRC-32C 4</c>. Layout of a command: <c>tag 1 | proposal id 8 | caller index
/// varint | caller name? | fields | restrictions?</c>. A caller's name is written inline at its first occurrence, so
/// that an entry can be written in one pass.
/// </summary>
internal static class EntryLayout
{
    public const byte Version = 1;

    public const int VersionAt = 0;
    public const int RewindsAt = 1;
    public const int LevelAt = 2;
    public const int LengthAt = 4;
    public const int TermAt = 8;
    public const int ClockAt = 16;
    public const int CountAt = 24;
    public const int HeaderBytes = 28;

    /// <summary>Size of a command without fields: tag, proposal ID, caller.</summary>
    public const int MinCommandBytes = 1 + 8 + 1;

    public const int MinBytes = HeaderBytes + Crc32C.Size;

    /// <summary>
    /// The maximum entry size. It is small enough that a 10 Mbit/s link transfers an entry in 0.2 s, within the 0.3 s
    /// peer request timeout.
    /// </summary>
    public const int MaxBytes = 256 * 1024;

    /// <summary>
    /// The maximum size of an entry for one item that exceeds <see cref="MaxBytes"/>. The largest is a follow-up, which
    /// has a payload and a result. The link above transfers it within the default request timeout of 1 s.
    /// </summary>
    public const int MaxEnlargedBytes = 640 * 1024;
}
