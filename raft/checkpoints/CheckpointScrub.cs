using Microsoft.Extensions.Logging;
using Sched.Store.Disk;

namespace Sched.Raft;

/// <summary>
/// Verifies the latest checkpoint's file hashes a minute after startup and then once a day, because disks lose data
/// silently and a corrupt file can prevent a later startup. If a file is corrupt, the node reports it and keeps
/// running, since a restart would not repair the file.
/// </summary>
/// <param name="report">Called after each scrub, with a message naming the corrupt file, or null.</param>
internal sealed partial class CheckpointScrub(
    string dataDirectory, CheckpointStore checkpoints, Action<string?> report, ILogger logger) : IAsyncDisposable
{
    private const long BytesPerSecond = 20L << 20;

    private static readonly TimeSpan InitialDelay = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Interval = TimeSpan.FromDays(1);

    private readonly CancellationTokenSource _stopping = new();
    private Task _running = Task.CompletedTask;

    public void Start() => _running = Task.Factory.StartNew(
        Run, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        _stopping.Dispose();
    }

    // Runs on a dedicated thread, which sleeps most of the time.
    private void Run()
    {
        for (var pause = InitialDelay; !_stopping.Token.WaitHandle.WaitOne(pause); pause = Interval)
        {
            try
            {
                Scrub();
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }

    /// <summary>Verifies every file of the latest checkpoint once.</summary>
    public void Scrub()
    {
        var checkpoint = checkpoints.Current.Latest;
        var throttle = new IoThrottle(BytesPerSecond);
        foreach (var file in checkpoints.FilesOf(checkpoint))
        {
            try
            {
                file.Verify(dataDirectory, Wait);
            }
            catch (IOException e) when (!checkpoints.Current.Contains(checkpoint))
            {
                // The checkpoint was replaced while it was read, and its files were deleted.
                Log.Replaced(logger, checkpoint.Index, e.Message);
                return;
            }
            catch (IOException e)
            {
                report(e.Message);
                return;
            }
        }

        report(null);
        Log.Scrubbed(logger, checkpoint.Index, throttle.Bytes);

        void Wait(int read)
        {
            throttle.Add(read);
            _stopping.Token.WaitHandle.WaitOne(throttle.Wait);
            _stopping.Token.ThrowIfCancellationRequested();
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Information, "Checkpoint {Index} is intact: verified {Bytes} bytes.")]
        public static partial void Scrubbed(ILogger logger, long index, long bytes);

        [LoggerMessage(2, LogLevel.Debug, "Checkpoint {Index} was replaced while it was read: {Why}")]
        public static partial void Replaced(ILogger logger, long index, string why);
    }
}
