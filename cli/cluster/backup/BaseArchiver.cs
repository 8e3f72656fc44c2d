using Sched.Wire.Api;

namespace Sched.Cli.Cluster;

/// <summary>Takes a base when a range has no intact base, when the newest is outdated, and on request.</summary>
/// <param name="repository">The repository.</param>
/// <param name="downloader">Takes the bases.</param>
/// <param name="interval">The age at which a base is followed by a new one.</param>
/// <param name="progress">Receives warnings.</param>
/// <param name="time">The clock.</param>
internal sealed class BaseArchiver(
    BackupRepository repository, BaseDownloader downloader, TimeSpan interval, BackupProgress progress,
    TimeProvider time)
{
    private readonly BaseRequest _request = new(repository);
    private string? _checkedRange;
    private RestorableBase? _newest;

    /// <summary>The base that restores the latest state; null if there is none. Any thread may read it.</summary>
    public RestorableBase? Newest => Volatile.Read(ref _newest);

    /// <summary>Takes a base if one is due.</summary>
    public async Task ArchiveIfDueAsync(ArchiveEnd end, CancellationToken stop)
    {
        if (_checkedRange != end.Range)
        {
            Volatile.Write(ref _newest, FindNewestBase(end, stop));
            _checkedRange = end.Range;
        }

        var isRequested = _request.IsPending;
        if (isRequested || _newest is null || _newest.IsOutdated(end, time.GetUtcNow(), interval))
        {
            var taken = await downloader.DownloadAsync(end, _newest?.Base.Backup.Member, stop);
            Volatile.Write(ref _newest, new RestorableBase(end.Range, taken, end.WrittenBytes));
        }

        if (isRequested)
        {
            _request.Complete();
        }
    }

    // A base is of no use to the next entries if one of its files, or a file between them, is missing or corrupt.
    private RestorableBase? FindNewestBase(ArchiveEnd end, CancellationToken stop)
    {
        if (repository.ListRanges(end.Range, static _ => { }) is not [.., var range]
            || range.LastIndex < end.Position.Index)
        {
            return null;
        }

        var newest = range.Bases[^1];
        var logs = range.Logs.Where(log => log.LastIndex > newest.Index).Select(static log => log.Path).ToList();
        if ((downloader.CheckFiles(newest.Header.Files, stop)
            ?? logs.Select(RepositoryCheck.FindLogProblem).OfType<string>().FirstOrDefault()) is { } problem)
        {
            progress.Warn($"{problem} The backup takes a new base. Check the disk.");
            return null;
        }

        return new RestorableBase(
            end.Range, newest, end.WrittenBytes - logs.Sum(static log => new FileInfo(log).Length));
    }
}
