using Sched.Wire.Api;

namespace Sched.Cli.Cluster;

/// <summary>
/// Deletes what the retention window does not need. The window needs the newest base from before its start, and
/// everything that was archived later. So a backup that has stopped or keeps failing never loses its last base.
/// </summary>
internal sealed class RepositoryPruner(BackupRepository repository, TimeSpan keep)
{
    /// <summary>Call this only while no base is being downloaded.</summary>
    /// <param name="now">This machine's time.</param>
    /// <param name="clusterTime">
    /// The cluster's time. A base must be old by both clocks, because one of them may be wrong.
    /// </param>
    /// <exception cref="IOException">The base that the window needs is corrupt, so nothing was deleted.</exception>
    public void Prune(DateTimeOffset now, DateTimeOffset clusterTime)
    {
        var bases = repository.ReadBases();
        var first = bases.FindLast(each => each.Base is { } archived && now - archived.ArchivedAt >= keep
            && clusterTime - archived.Backup.Clock.ToDateTimeOffset() >= keep);
        if (first.Base is not null)
        {
            DeleteBefore(first.Range, first.Base);
            bases = repository.ReadBases();
        }

        // If a base is unreadable, there is no way to tell which files it needs.
        if (bases.TrueForAll(static each => each.Base is not null))
        {
            var needed = bases.SelectMany(static each => each.Base!.Header.Files).Select(repository.GetPath);
            Directory.GetFiles(repository.FilesDirectory).Where(BackupRepository.IsOwnFile).Except(needed).ToList()
                .ForEach(File.Delete);
        }
    }

    // Deletes bases before their log files, so that what remains after a crash has no gap.
    private void DeleteBefore(string firstRange, ArchivedBase first)
    {
        var oldRanges = repository.ListRangeNames().TakeWhile(range => range != firstRange).ToList();
        var oldBases = ListBefore(BackupRepository.BaseExtension);
        if (oldBases.Count > 0 && first.Header.Files.Select(file => RepositoryCheck.FindProblem(repository, file))
            .FirstOrDefault(static problem => problem is not null) is { } problem)
        {
            throw new IOException($"{problem} Older bases are kept. Check the disk.");
        }

        oldBases.ForEach(File.Delete);
        ListBefore(BackupRepository.LogExtension).ForEach(File.Delete);
        oldRanges.ForEach(range => Directory.Delete(Path.Combine(repository.RangesDirectory, range), recursive: true));

        List<string> ListBefore(string extension)
        {
            var limit = repository.GetPath(firstRange, first.Index, extension);
            return
            [
                .. oldRanges.SelectMany(range => repository.ListPaths(range, extension)),
                .. repository.ListPaths(firstRange, extension).Where(path => string.CompareOrdinal(path, limit) < 0),
            ];
        }
    }
}
