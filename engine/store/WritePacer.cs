namespace Sched.Store;

/// <summary>
/// Spreads writes over time, so that they do not stall the Raft log's fsyncs on the same disk. Thread-safe.
/// </summary>
internal sealed class WritePacer(long bytesPerSecond, TimeProvider time) : IDisposable
{
    // FASTER blocks a thread while it writes metadata, and that may be the apply thread.
    private const uint MinPacedBytes = 64 << 10;

    private readonly Lock _lock = new();
    private long _nextWriteAt;
    private volatile bool _isDisposed;

    /// <summary>Starts a large write once the earlier ones have had their time.</summary>
    public void Run(uint bytes, Action write)
    {
        if (bytes < MinPacedBytes)
        {
            write();
            return;
        }

        TimeSpan wait;
        lock (_lock)
        {
            var now = time.GetTimestamp();
            var startAt = Math.Max(now, _nextWriteAt);
            _nextWriteAt = startAt + (bytes * time.TimestampFrequency / bytesPerSecond);
            wait = time.GetElapsedTime(now, startAt);
        }

        _ = RunAfterAsync(wait, write);
    }

    /// <summary>Drops the writes that have not started, because their memory is about to be freed.</summary>
    public void Dispose() => _isDisposed = true;

    private async Task RunAfterAsync(TimeSpan wait, Action write)
    {
        await Task.Delay(wait, time).ConfigureAwait(false);
        if (!_isDisposed)
        {
            write();
        }
    }
}
