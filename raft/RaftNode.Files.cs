using Sched.Store.Disk;

namespace Sched.Raft;

/// <summary>Checkpoint transfer between nodes.</summary>
public sealed partial class RaftNode
{
    // How long a checkpoint is protected from deletion after the last download request. This is long because the
    // downloading node still has to load the checkpoint, which takes minutes for a large state.
    private static readonly TimeSpan CheckpointPinDuration = TimeSpan.FromMinutes(5);

    // How long the log waits for a member that is down or catching up: five minutes by default.
    private const int IntervalsForRestart = 10;

    private long _lastFileRequestAt = long.MinValue;

    /// <summary>The downloaded and total bytes of the current checkpoint download; (0, 0) if there is none.</summary>
    public (long Bytes, long TotalBytes) CheckpointFetchProgress => _checkpointFetcher.Progress;

    /// <summary>Why this node cannot download the checkpoint that it needs; null when it can or needs none.</summary>
    public string? FetchBlockedReason => _checkpointFetcher.BlockingReason;

    /// <summary>Deletes the files of an unfinished download, because the disk is almost full.</summary>
    public async Task AbortDownloadAsync()
    {
        var gate = _stateMachine?.CheckpointFilesLock;
        if (_checkpointFetcher.IsDownloadComplete || _checkpoints.IsInstalling || (gate is not null && !gate.Wait(0)))
        {
            return;
        }

        try
        {
            await _checkpointFetcher.AbortAsync().ConfigureAwait(false);
        }
        finally
        {
            gate?.Release();
        }
    }

    /// <summary>
    /// Looks up a checkpoint file that another node wants to download. Returns it with its full path, or null if the
    /// checkpoint has been replaced by a newer one. Each call keeps the checkpoint from being deleted for a few more
    /// minutes.
    /// </summary>
    public HashedFile? FindCheckpointFile(long checkpoint, string path)
    {
        Volatile.Write(ref _lastFileRequestAt, _options.TimeProvider.GetTimestamp());
        return _checkpoints.FindFile(checkpoint, path);
    }

    /// <summary>
    /// Takes a checkpoint and opens its files. Returns null if there are too few new entries for a checkpoint and the
    /// latest one does not cover <paramref name="index"/>.
    /// </summary>
    /// <param name="index">The entry that the checkpoint must include.</param>
    /// <param name="keepsRecentLog">Whether to keep the last moments of the log, for a continuous backup.</param>
    /// <param name="token">Cancels the checkpoint.</param>
    public async Task<OpenCheckpoint?> OpenCheckpointAsync(long index, bool keepsRecentLog, CancellationToken token)
    {
        if (_checkpointer is null
            || await _checkpointer.TakeCheckpointAsync(keepsRecentLog, token).ConfigureAwait(false) < index)
        {
            return null;
        }

        OpenCheckpoint? opened = null;
        await RunBetweenCheckpointsAsync(() => opened = _checkpoints.OpenLatestFiles(), token).ConfigureAwait(false);
        return opened;
    }

    /// <summary>Runs an action while no checkpoint is written or installed. Entries continue to be applied.</summary>
    public async Task RunBetweenCheckpointsAsync(Action action, CancellationToken token)
    {
        ArgumentNullException.ThrowIfNull(action);
        await _stateMachine!.CheckpointFilesLock.WaitAsync(token).ConfigureAwait(false);
        try
        {
            action();
        }
        finally
        {
            _stateMachine.CheckpointFilesLock.Release();
        }
    }

    // Schedules the deletion of this node's state and log to free the given number of bytes. Returns false if that
    // would not free enough space, or would leave a log entry on less than a majority of nodes.
    private bool TryScheduleStateRemoval(long bytes)
    {
        var stateBytes = _checkpoints.GetFiles(_checkpoints.Current.Latest).Sum(static file => file.Length);
        if (bytes > stateBytes || !Log.TrySuspendAcks(_options.Peers.IsPersistedByOtherMajority))
        {
            return false;
        }

        try
        {
            StateRemoval.ScheduleForNextStartup(_options.DataDirectory);
        }
        catch (IOException)
        {
            Log.ResumeAcks();
            return false;
        }

        RestartRequired?.Invoke();
        return true;
    }

    // True while another node needs the log entries after the previous checkpoint. One that is downloading it would
    // otherwise need a newer checkpoint as soon as its download finishes. One that restarts would need a download. A
    // checkpoint that may be corrupt is never kept, because its download would fail again and again.
    private bool IsPreviousCheckpointPinned(TimeSpan sinceTruncation)
    {
        var (requestedAt, (latest, previous)) = (Volatile.Read(ref _lastFileRequestAt), _checkpoints.Current);
        var isDownloading =
            requestedAt != long.MinValue && _options.TimeProvider.GetElapsedTime(requestedAt) < CheckpointPinDuration;
        var isRestarting = sinceTruncation < _options.CheckpointPolicy.MinInterval * IntervalsForRestart
            && _options.Peers.LowestLogIndex is var index && index >= previous.Index && index < latest.Index;
        return (isDownloading || isRestarting) && RetainedEntryCount < _options.MaxRetainedEntries
            && _options.Host.AvailableDiskBytes > 0 && !_options.CheckpointObserver.IsCorruptionKnown;
    }
}
