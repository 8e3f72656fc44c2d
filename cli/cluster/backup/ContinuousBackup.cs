using Sched.Sdk;
using Sched.V1;

namespace Sched.Cli.Cluster;

/// <summary>
/// <c>backup --follow</c>: keeps a repository current. The log and the bases have separate loops and connections,
/// because a base can take longer to download than the cluster retains its log. So do their uploads.
/// </summary>
internal sealed class ContinuousBackup
{
    // With the request and the write, an entry is archived within five seconds. Each poll adds a file.
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);

    // Each attempt at a base makes a node take a checkpoint, so failed attempts back off.
    private static readonly TimeSpan MaxBaseRetryDelay = TimeSpan.FromMinutes(5);

    // A failed upload is repeated with all its files, so failed attempts back off.
    private static readonly TimeSpan MaxCopyRetryDelay = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan MaxBaseInterval = TimeSpan.FromDays(1);
    private static readonly TimeSpan MaxPruneInterval = TimeSpan.FromHours(1);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private readonly LogArchiver _log;
    private readonly BaseArchiver _bases;
    private readonly RepositoryPruner _pruner;
    private readonly OffsiteCopy? _copy;
    private readonly BackupProgress _progress;
    private readonly TimeProvider _time;
    private readonly TimeSpan _pruneInterval;
    private long? _prunedAt;

    /// <param name="logClient">Reads the log.</param>
    /// <param name="baseClient">Downloads the bases.</param>
    /// <param name="writer">The repository.</param>
    /// <param name="copy">The repository's off-site copy, if any.</param>
    /// <param name="keep">The retention window.</param>
    /// <param name="progress">Receives the events.</param>
    /// <param name="time">The clock.</param>
    public ContinuousBackup(
        SchedClient logClient, SchedClient baseClient, RepositoryWriter writer, OffsiteCopy? copy, TimeSpan keep,
        BackupProgress progress, TimeProvider time)
    {
        (_copy, _progress, _time) = (copy, progress, time);
        _log = new LogArchiver(
            new ClusterService.ClusterServiceClient(logClient.Invoker), writer, copy, progress, time);
        _bases = new BaseArchiver(
            writer.Repository, new BaseDownloader(baseClient.Admin, writer, progress, time),
            keep < MaxBaseInterval ? keep : MaxBaseInterval, progress, time);
        _pruner = new RepositoryPruner(writer.Repository, keep);
        _pruneInterval = keep / 4 < MaxPruneInterval ? keep / 4 : MaxPruneInterval;
    }

    /// <summary>Runs until it is cancelled. It retries after every error that can go away.</summary>
    /// <exception cref="SchedException">The API token is invalid, or lacks the role.</exception>
    public async Task RunAsync(CancellationToken stop)
    {
        _log.Resume();
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task[] loops =
        [
            RepeatAsync("log", token => _log.ArchiveAsync(_bases.Newest?.Range, token), PollInterval, ended.Token),
            RepeatAsync("bases", MaintainBasesAsync, MaxBaseRetryDelay, ended.Token),
            RepeatAsync("off-site log", CopyLogAsync, MaxCopyRetryDelay, ended.Token),
            RepeatAsync("off-site bases", SyncCopyAsync, MaxBaseRetryDelay, ended.Token),
        ];
        var first = await Task.WhenAny(loops);
        await ended.CancelAsync();
        await Task.WhenAll(loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
    }

    // Prunes first, because a base may need the space.
    private async Task<bool> MaintainBasesAsync(CancellationToken stop)
    {
        if (_log.ClusterTime is { } clusterTime && !(_prunedAt is { } at && _time.GetElapsedTime(at) < _pruneInterval))
        {
            _prunedAt = _time.GetTimestamp();
            _pruner.Prune(_time.GetUtcNow(), clusterTime);
        }

        if (_log.End is { } end)
        {
            await _bases.ArchiveIfDueAsync(end, stop);
        }

        return false;
    }

    private async Task<bool> CopyLogAsync(CancellationToken stop)
    {
        if (_copy is not null)
        {
            await _copy.CopyLogAsync(_log.End, stop);
        }

        return false;
    }

    private async Task<bool> SyncCopyAsync(CancellationToken stop)
    {
        if (_copy is not null && _bases.Newest is { } newest)
        {
            await _copy.SyncIfDueAsync(newest, stop);
        }

        return false;
    }

    // The step returns true to be repeated without a delay.
    private async Task RepeatAsync(
        string task, Func<CancellationToken, Task<bool>> step, TimeSpan maxRetryDelay, CancellationToken stop)
    {
        var (delay, warnedAt) = (TimeSpan.Zero, (long?)null);
        while (true)
        {
            await Task.Delay(delay, _time, stop);
            try
            {
                delay = await Task.Run(() => step(stop), stop) ? TimeSpan.Zero : PollInterval;
                if (warnedAt is not null)
                {
                    _progress.Recovered(task);
                    warnedAt = null;
                }
            }
            catch (Exception e) when (CanGoAway(e))
            {
                delay = TimeSpan.FromTicks(Math.Clamp(2 * delay.Ticks, PollInterval.Ticks, maxRetryDelay.Ticks));
                if (!(warnedAt is { } at && _time.GetElapsedTime(at) < WarningInterval))
                {
                    _progress.Warn($"Archiving the {task} failed and will be retried: {e.Message}");
                    warnedAt = _time.GetTimestamp();
                }
            }
        }
    }

    private static bool CanGoAway(Exception error) => error is IOException or InvalidDataException
        or UnauthorizedAccessException
        or SchedException { Code: not (ErrorCode.Unauthenticated or ErrorCode.PermissionDenied) };
}
