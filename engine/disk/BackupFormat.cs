using Sched.Wire.Format;

namespace Sched.Store.Disk;

/// <summary>Decides without a node whether this release can restore a backup.</summary>
public static class BackupFormat
{
    /// <inheritdoc cref="FormatVersion.DescribeUnsupported"/>
    public static string? DescribeUnsupported(int format, int level, string? version) =>
        FormatVersion.DescribeUnsupported(format, level, version);

    /// <summary>Like the other overload, for a log entry.</summary>
    public static string? DescribeUnsupported(ReadOnlySpan<byte> entry) =>
        DescribeUnsupported(FormatVersion.Current, EntryReader.LevelOf(entry), version: null);
}
