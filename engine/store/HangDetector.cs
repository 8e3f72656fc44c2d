namespace Sched.Store;

/// <summary>
/// Detects hung calls into FASTER, which blocks forever after a failed write. A background thread counts how many
/// consecutive polls see the same call in progress. It does not measure elapsed time, so that a suspended and resumed
/// process is not mistaken for a hang.
/// </summary>
internal sealed class HangDetector : IDisposable
{
    private const int PollsUntilHang = 10;

    private readonly FaultLatch _faultLatch;
    private readonly TimeSpan _pollInterval;
    private readonly ManualResetEventSlim _stopSignal = new();
    private readonly Thread _watchdogThread;

    // Incremented when a call starts and ends, so it is odd during a call. Only the apply thread writes it.
    private long _callStartAndEndCount;

    public HangDetector(FaultLatch faultLatch, TimeSpan callTimeout)
    {
        _faultLatch = faultLatch;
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

    public void Dispose()
    {
        _stopSignal.Set();
        _watchdogThread.Join();
        _stopSignal.Dispose();
    }

    private void MarkCallStartOrEnd() => Volatile.Write(ref _callStartAndEndCount, _callStartAndEndCount + 1);

    private void RunWatchdogLoop()
    {
        var last = 0L;
        var polls = 0;
        while (!_stopSignal.Wait(_pollInterval))
        {
            var calls = Volatile.Read(ref _callStartAndEndCount);
            var isSameCall = calls == last && (calls & 1) == 1;
            polls = isSameCall ? polls + 1 : 0;
            last = calls;
            if (polls == PollsUntilHang)
            {
                _faultLatch.Trip($"a store operation has been blocked for {_pollInterval * PollsUntilHang}");
            }
        }
    }

    /// <summary>A call that is being watched.</summary>
    public readonly ref struct MonitoredCall(HangDetector detector)
    {
        public void Dispose() => detector.MarkCallStartOrEnd();
    }
}
