using Sched.Wire.Api;

namespace Sched.Cli.Cluster;

/// <summary>An intact base from which the log continues to the end of its range.</summary>
/// <param name="Range">The range.</param>
/// <param name="Base">The base.</param>
/// <param name="WrittenBytes">The value of <see cref="ArchiveEnd.WrittenBytes"/> at that base.</param>
internal sealed record RestorableBase(string Range, ArchivedBase Base, long WrittenBytes)
{
    // Replaying this much takes about a minute.
    private const long MinLogBytesBetweenBases = 1L << 30;

    /// <summary>
    /// Whether the base is old, a restore from it would replay entries of an earlier feature level, or that replay
    /// would take long. Apart from the first two cases, bases take at most as much space as the log.
    /// </summary>
    public bool IsOutdated(ArchiveEnd end, DateTimeOffset now, TimeSpan maxAge) =>
        (now - Base.ArchivedAt).Duration() >= maxAge
        || end.FeatureLevel > Base.Backup.FeatureLevel
        || end.WrittenBytes - WrittenBytes >= Math.Max(MinLogBytesBetweenBases, Base.TotalBytes);
}
