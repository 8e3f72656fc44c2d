using Google.Protobuf.WellKnownTypes;
using Sched.V1;
using Sched.Wire.Api;

namespace Sched.Cli.Cluster;

/// <summary>
/// Copies the cluster's log into a repository, one file per response. If the cluster cannot continue where the
/// repository ends, it starts a new range at the end of the cluster's log.
/// </summary>
internal sealed class LogArchiver(
    ClusterService.ClusterServiceClient cluster, RepositoryWriter writer, OffsiteCopy? copy, BackupProgress progress,
    TimeProvider time)
{
    private ArchiveEnd? _end;
    private Timestamp? _clusterTime;

    /// <summary>Where the repository's log ends; null until a range has begun. Any thread may read it.</summary>
    public ArchiveEnd? End => Volatile.Read(ref _end);

    /// <summary>The cluster time of the last response, even if it was not stored. Any thread may read it.</summary>
    public DateTimeOffset? ClusterTime => Volatile.Read(ref _clusterTime)?.ToDateTimeOffset();

    /// <summary>Continues the newest range, if the header of its last log file is intact.</summary>
    public void Resume()
    {
        var repository = writer.Repository;
        if (repository.ListRangeNames() is not [.., var range]
            || repository.ListPaths(range, BackupRepository.LogExtension) is not [.., var path])
        {
            return;
        }

        try
        {
            _end = new ArchiveEnd(range, ArchivedLog.Read(path).Header.Last, WrittenBytes: 0);
        }
        catch (Exception e) when (e is InvalidDataException or IOException)
        {
            progress.Warn($"{e.Message} The backup starts a new range.");
        }
    }

    /// <summary>Archives the next entries. Returns true if the cluster has more.</summary>
    /// <param name="restorableRange">The range that has a base, if any.</param>
    /// <param name="stop">Cancels the request.</param>
    public async Task<bool> ArchiveAsync(string? restorableRange, CancellationToken stop)
    {
        // The cluster's alert is about the copy, if there is one, because only that survives the loss of the site.
        var restorable = _end?.Range != restorableRange ? null : copy is null ? _end?.Position : copy.RestorableEnd;
        var request = new ReadLogRequest { After = _end?.Position, RestorableUntil = restorable?.Time };
        var response = await cluster.ReadLogAsync(request, cancellationToken: stop);
        Volatile.Write(ref _clusterTime, response.Clock);
        var end = _end;
        if (end is null || !end.Position.Equals(response.After))
        {
            end = new ArchiveEnd(writer.CreateRange(time.GetUtcNow()), response.After, WrittenBytes: 0);
            progress.RangeBegan(end.Range, response.After, request.After);
        }

        if (response.Entries.Count > 0)
        {
            var (header, content) = ArchivedLog.Encode(response);
            var path = writer.Repository.GetPath(end.Range, header.Last.Index, BackupRepository.LogExtension);
            writer.Write(path, content);
            copy?.AddLog(path);
            end = new ArchiveEnd(end.Range, header.Last, end.WrittenBytes + content.Length);
        }

        Volatile.Write(ref _end, end with { FeatureLevel = response.FeatureLevel });
        return response.HasMore;
    }
}

/// <summary>The last archived entry.</summary>
/// <param name="Range">The name of its range.</param>
/// <param name="Position">The entry, or the one after which the range begins, which has no time.</param>
/// <param name="WrittenBytes">The size of the log files that this process has added to the range.</param>
/// <param name="FeatureLevel">The cluster's feature level at the last response; 0 if it is unknown.</param>
internal sealed record ArchiveEnd(string Range, LogPosition Position, long WrittenBytes, int FeatureLevel = 0);
