namespace Sched.Store;

/// <summary>
/// Detects hung calls into FASTER, which blocks forever after a failed write. A background thread counts how many
/// consecutive polls see the same call without progress, which is a completed read of that call or a completed write to
/// the log. It does not measure elapsed time, so that a suspended and resumed process is not mistaken for a hang.
/// </summary>
internal sealed class HangDetector : IDisposable
{
    public const int PollsUntilHang = 10;

    private readonly FaultLatch _faultLatch;
    private readonly Func<long> _getCompletedWrites;
    private readonly TimeSpan _pollInterval;
    private readonly ManualResetEventSlim _stopSignal = new();
    private readonly Thread _watchdogThread;

    // Incremented when a call starts and ends, so it is odd during a call. Only the apply thread writes it.
    private long _callStartAndEndCount;

    // What the last poll saw, and how many polls in a row have seen it during a call.
    private (long Calls, long Writes) _lastProgress;
    private int _pollsWithoutProgress;

    public HangDetector(FaultLatch faultLatch, TimeSpan callTimeout, Func<long> getCompletedWrites)
    {
        _faultLatch = faultLatch;
        _getCompletedWrites = getCompletedWrites;
        _pollInterval = callTimeout / PollsUntilHang;
        _watchdogThread = new Thread(RunWatchdogLoop) { IsBackground = true, Name = "store watch" };
        _watchdogThread.Start();
    }

    /// <summary>Watches a call until the result is disposed. Calls must not be nested.</summary>
    public MonitoredCall MonitorCall()
    {
        MarkCallStartOrEnd();
        return new MonitoredCall(this);
    }

    /// <summary>Records that a disk read has completed, as if one call had ended and another had started.</summary>
    public void ReportCompletedRead() => Volatile.Write(ref _callStartAndEndCount, _callStartAndEndCount + 2);

    /// <summary>Checks for progress once. The background thread calls this.</summary>
    public void Poll()
    {
        var progress = (Calls: Volatile.Read(ref _callStartAndEndCount), Writes: _getCompletedWrites());
        var isBlocked = progress == _lastProgress && (progress.Calls & 1) == 1;
        _pollsWithoutProgress = isBlocked ? _pollsWithoutProgress + 1 : 0;
        _lastProgress = progress;
        if (_pollsWithoutProgress == PollsUntilHang)
        {
            _faultLatch.Trip($"a store operation has been blocked for {_pollInterval * PollsUntilHang}");
        }
    }

    public void Dispose()
    {
        _stopSignal.Set();
        _watchdogThread.Join();
        _stopSignal.Dispose();
    }

    private void MarkCallStartOrEnd() => Volatile.Write(ref _callStartAndEndCount, _callStartAndEndCount + 1);

    private void RunWatchdogLoop()
    {
        while (!_stopSignal.Wait(_pollInterval))
        {
            Poll();
        }
    }

    /// <summary>A call that is being watched.</summary>
    public readonly ref struct MonitoredCall(HangDetector detector)
    {
        public void Dispose() => detector.MarkCallStartOrEnd();
    }
}
