using Microsoft.Extensions.Logging;
using Sched.Store.Disk;

namespace Sched.Raft;

/// <summary>
/// Verifies the files and records of both checkpoints a minute after startup and then once a day, because disks lose
/// data silently and a corrupt file can prevent a later startup. If a file is corrupt, the node reports it and keeps
/// running, since a restart may not repair the file.
/// </summary>
/// <param name="reportCorruption">Called after each scrub, with a message naming the corrupt file, or null.</param>
internal sealed partial class CheckpointScrubber(
    string dataDirectory, CheckpointStore checkpoints, Action<string?> reportCorruption, ILogger logger)
    : IAsyncDisposable
{
    private const long MaxReadBytesPerSecond = 20L << 20;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ScrubInterval = TimeSpan.FromDays(1);

    private readonly CancellationTokenSource _stopCancellation = new();
    private Task _scrubTask = Task.CompletedTask;
    private string? _corruptPath;
    private long? _latestIndexAtCorruption;

    /// <inheritdoc cref="ICheckpointObserver.IsCorruptionKnown"/>
    public Func<bool> IsCorruptionKnown { get; init; } = static () => false;

    public void Start() => _scrubTask = Task.Factory.StartNew(
        RunScrubLoop, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public async ValueTask DisposeAsync()
    {
        await _stopCancellation.CancelAsync().ConfigureAwait(false);
        await _scrubTask.ConfigureAwait(false);
        _stopCancellation.Dispose();
    }

    // Runs on a dedicated thread, which sleeps most of the time.
    private void RunScrubLoop()
    {
        var stopped = _stopCancellation.Token.WaitHandle;
        for (var waited = ScrubInterval; !stopped.WaitOne(CheckInterval); waited += CheckInterval)
        {
            try
            {
                if (waited >= ScrubInterval || MayBeRepaired())
                {
                    (waited, _corruptPath, _latestIndexAtCorruption) = (TimeSpan.Zero, null, null);
                    VerifyCheckpoints();
                }
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }

    /// <summary>Verifies every file once. Other nodes download the previous checkpoint, so it counts too.</summary>
    public void VerifyCheckpoints()
    {
        var (latest, previous) = checkpoints.Current;
        if ((FindManifestProblem(latest) ?? FindManifestProblem(previous)) is { } problem)
        {
            reportCorruption(problem);
            return;
        }

        VerifyFiles(
            latest.Index,
            checkpoints.GetFiles(latest).UnionBy(checkpoints.GetFiles(previous), static file => file.Path));
    }

    /// <summary>
    /// Verifies the files of a checkpoint. On a busy node, newer checkpoints replace it long before the last file is
    /// read, but they share most of its files.
    /// </summary>
    public void VerifyFiles(long checkpointIndex, IEnumerable<HashedFile> files)
    {
        var throttle = new IoThrottle(MaxReadBytesPerSecond);
        foreach (var file in files)
        {
            try
            {
                CheckpointFileCheck.Run(file, dataDirectory, Throttle);
            }
            catch (IOException e) when (!IsInUse(file.Equals))
            {
                Log.Replaced(logger, checkpointIndex, e.Message);
            }
            catch (IOException e)
            {
                _corruptPath = file.Path;
                reportCorruption(e.Message);
                return;
            }
        }

        // A rejected checkpoint has found corruption in data that is newer than these files.
        var newerCorruption = checkpoints.LastCorruption;
        reportCorruption(newerCorruption);
        if (newerCorruption is null)
        {
            Log.Scrubbed(logger, checkpointIndex, throttle.TotalBytes);
        }

        void Throttle(int read)
        {
            throttle.AddBytes(read);
            _stopCancellation.Token.WaitHandle.WaitOne(throttle.RequiredDelay);
            _stopCancellation.Token.ThrowIfCancellationRequested();
        }
    }

    // Once both checkpoints have been replaced, and do without the corrupt file, another scrub can end the alert.
    private bool MayBeRepaired()
    {
        var (latest, previous) = checkpoints.Current;
        _latestIndexAtCorruption = IsCorruptionKnown() ? _latestIndexAtCorruption ?? latest.Index : null;
        return (previous.Index > _latestIndexAtCorruption || _corruptPath is not null)
            && !IsInUse(file => file.Path == _corruptPath);
    }

    private string? FindManifestProblem(CheckpointId checkpoint)
    {
        try
        {
            _ = checkpoint.IsNone ? null : CheckpointManifest.Read(checkpoints.GetDirectory(checkpoint));
            return null;
        }
        catch (IOException e)
        {
            var (latest, previous) = checkpoints.Current;
            return checkpoint == latest || checkpoint == previous ? e.Message : null;
        }
    }

    private bool IsInUse(Func<HashedFile, bool> isFile)
    {
        var (latest, previous) = checkpoints.Current;
        return checkpoints.GetFiles(latest).Any(isFile) || checkpoints.GetFiles(previous).Any(isFile);
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Information, "Checkpoint {Index} is intact: verified {Bytes} bytes.")]
        public static partial void Scrubbed(ILogger logger, long index, long bytes);

        [LoggerMessage(2, LogLevel.Debug, "Checkpoint {Index} was replaced while it was read: {Why}")]
        public static partial void Replaced(ILogger logger, long index, string why);
    }
}
