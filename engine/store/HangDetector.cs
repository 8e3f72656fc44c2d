namespace Sched.Store;

/// <summary>
/// Detects hung calls into FASTER, which blocks forever after a failed write. A background thread counts how many
/// consecutive polls see the same call in progress. It does not measure elapsed time, so that a suspended and resumed
/// process is not mistaken for a hang.
/// </summary>
internal sealed class HangDetector : IDisposable
{
    private const int PollsMax = 10;

    private readonly FaultLatch _faultLatch;
    private readonly TimeSpan _pollInterval;
    private readonly ManualResetEventSlim _stopped = new();
    private readonly Thread _thread;

    // Incremented when a call starts and ends, so it is odd during a call. Only the apply thread writes it.
    private long _calls;

    public HangDetector(FaultLatch faultLatch, TimeSpan callMax)
    {
        _faultLatch = faultLatch;
        _pollInterval = callMax / PollsMax;
        _thread = new Thread(Watch) { IsBackground = true, Name = "store watch" };
        _thread.Start();
    }

    /// <summary>Watches a call until the result is disposed. Calls must not be nested.</summary>
    public MonitoredCall Call()
    {
        Step();
        return new MonitoredCall(this);
    }

    public void Dispose()
    {
        _stopped.Set();
        _thread.Join();
        _stopped.Dispose();
    }

    private void Step() => Volatile.Write(ref _calls, _calls + 1);

    private void Watch()
    {
        var last = 0L;
        var polls = 0;
        while (!_stopped.Wait(_pollInterval))
        {
            var calls = Volatile.Read(ref _calls);
            var isSameCall = calls == last && (calls & 1) == 1;
            polls = isSameCall ? polls + 1 : 0;
            last = calls;
            if (polls == PollsMax)
            {
                _faultLatch.Trip($"a store operation has been blocked for {_pollInterval * PollsMax}");
            }
        }
    }

    /// <summary>A call that is being watched.</summary>
    public readonly ref struct MonitoredCall(HangDetector detector)
    {
        public void Dispose() => detector.Step();
    }
}
