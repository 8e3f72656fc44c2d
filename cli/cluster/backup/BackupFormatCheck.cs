using Sched.Store.Disk;
using Sched.V1;
using Sched.Wire.Api;

namespace Sched.Cli.Cluster;

/// <summary>Identifies the format of a backup or a repository, because checksums do not show who can read it.</summary>
internal static class BackupFormatCheck
{
    /// <exception cref="NotSupportedException">It needs another release, which the message names.</exception>
    public static void Run(string path)
    {
        if ((Directory.Exists(path) ? DescribeRepository(path) : DescribeFile(path)) is { } why)
        {
            throw new NotSupportedException($"'{path}' {why}");
        }
    }

    private static string? DescribeFile(string path)
    {
        using var backup = new BackupReader(path);
        return Describe(backup.Head);
    }

    // Levels only rise, so a range's last entry has its highest. The check of the files reports corrupt ones.
    private static string? DescribeRepository(string path) =>
        new BackupRepository(path).ListRanges(static _ => { })
            .SelectMany(static range => range.Bases.Select(static each => Describe(each.Backup))
                .Concat(range.Logs.TakeLast(1).Select(Describe)))
            .FirstOrDefault(static why => why is not null);

    private static string? Describe(BackupHeader head) =>
        BackupFormat.DescribeUnsupported(head.Format, head.FeatureLevel, head.Version);

    private static string? Describe(ArchivedLog log) =>
        RepositoryCheck.FindLogProblem(log.Path) is null && log.ReadEntries() is [.., var last]
            ? BackupFormat.DescribeUnsupported(last.Data.Span)
            : null;
}
