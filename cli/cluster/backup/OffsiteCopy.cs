using Sched.V1;
using Sched.Wire.Api;

namespace Sched.Cli.Cluster;

/// <summary>
/// Keeps a repository's off-site copy current. <see cref="CopyLogAsync"/> and <see cref="SyncIfDueAsync"/> run in
/// separate loops, so that the log does not wait for the upload of a base.
/// </summary>
/// <param name="repository">The repository.</param>
/// <param name="target">The copy.</param>
/// <param name="keep">The retention window.</param>
/// <param name="time">The clock.</param>
internal sealed class OffsiteCopy(BackupRepository repository, ICopyTarget target, TimeSpan keep, TimeProvider time)
{
    // A sync lists the whole copy, which is a request per 1,000 files on S3.
    private static readonly TimeSpan SyncInterval = TimeSpan.FromHours(1);

    // Guards _pendingLogs.
    private readonly Lock _pendingLock = new();
    private readonly List<string> _pendingLogs = [];

    private ArchiveEnd? _copiedEnd;
    private RestorableBase? _syncedBase;
    private long? _syncedAt;

    /// <summary>The last entry that the copy can restore; null if that is unknown. Any thread may read it.</summary>
    public LogPosition? RestorableEnd =>
        Volatile.Read(ref _copiedEnd) is { } end && end.Range == Volatile.Read(ref _syncedBase)?.Range
            ? end.Position
            : null;

    /// <summary>Queues a new log file for <see cref="CopyLogAsync"/>. Any thread may call it.</summary>
    public void AddLog(string path)
    {
        lock (_pendingLock)
        {
            _pendingLogs.Add(GetName(path));
        }
    }

    /// <summary>Uploads the queued log files, without a request for any other file.</summary>
    /// <param name="end">An entry up to which all new log files have been queued.</param>
    /// <param name="stop">Cancels the upload.</param>
    public async Task CopyLogAsync(ArchiveEnd? end, CancellationToken stop)
    {
        var names = ListPendingLogs();
        await target.UploadAsync(names, stop);
        lock (_pendingLock)
        {
            _pendingLogs.RemoveRange(0, names.Length);
        }

        Volatile.Write(ref _copiedEnd, end);
    }

    /// <summary>Uploads whatever else the copy lacks, and then deletes its expired files.</summary>
    /// <param name="newest">The repository's newest base. A new base makes a sync due.</param>
    /// <param name="stop">Cancels the sync.</param>
    public async Task SyncIfDueAsync(RestorableBase newest, CancellationToken stop)
    {
        if (newest == _syncedBase && _syncedAt is { } at && time.GetElapsedTime(at) < SyncInterval)
        {
            return;
        }

        _syncedAt = null;

        // The order matters: only a base that is uploaded below may make files of the copy expire.
        var bases = repository.ReadBases();
        var local = ListLocalFiles();
        var pending = ListPendingLogs();
        var copied = await target.ListAsync(stop);

        // A file that is shorter here is corrupt, and must not replace its copy.
        var missing = local.Where(file => copied.GetValueOrDefault(file.Key, -1) < file.Value)
            .Select(static file => file.Key).Except(pending)
            .ToLookup(static name => name.EndsWith(BackupRepository.LogExtension, StringComparison.Ordinal));
        await target.UploadAsync([.. missing[true]], stop);
        await target.UploadAsync([.. missing[false]], stop);
        Volatile.Write(ref _syncedBase, newest);
        await target.DeleteAsync(FindExpired(copied.Keys.Except(local.Keys), bases), stop);
        _syncedAt = time.GetTimestamp();
    }

    // The copy may be all that is left of a file, or of a whole repository. So a file that is missing here is deleted
    // there only if this repository covers the retention window without it.
    private string[] FindExpired(IEnumerable<string> onlyInCopy, List<(string Range, ArchivedBase? Base)> bases)
    {
        if (bases is not [(_, { } first), ..] || time.GetUtcNow() - first.ArchivedAt < keep
            || bases.Exists(static each => each.Base is null))
        {
            return [];
        }

        var (files, ranges) = ($"{GetName(repository.FilesDirectory)}/", $"{GetName(repository.RangesDirectory)}/");
        var needed = bases.SelectMany(static each => each.Base!.Header.Files)
            .Select(file => GetName(repository.GetPath(file)));
        var firstName = GetName(first.Path);
        return
        [
            .. onlyInCopy.Except(needed).Where(BackupRepository.IsOwnFile).Where(name =>
                name.StartsWith(files, StringComparison.Ordinal)
                || (name.StartsWith(ranges, StringComparison.Ordinal) && string.CompareOrdinal(name, firstName) < 0)),
        ];
    }

    private Dictionary<string, long> ListLocalFiles() => repository.ListRangeNames()
        .SelectMany(range => repository.ListPaths(range, BackupRepository.BaseExtension)
            .Concat(repository.ListPaths(range, BackupRepository.LogExtension)))
        .Concat(Directory.EnumerateFiles(repository.FilesDirectory).Where(BackupRepository.IsOwnFile))
        .Select(static path => new FileInfo(path)).Where(static file => file.Exists)
        .ToDictionary(file => GetName(file.FullName), static file => file.Length, StringComparer.Ordinal);

    private string[] ListPendingLogs()
    {
        lock (_pendingLock)
        {
            return [.. _pendingLogs];
        }
    }

    private string GetName(string path) => Path.GetRelativePath(repository.Root, path).Replace('\\', '/');
}
