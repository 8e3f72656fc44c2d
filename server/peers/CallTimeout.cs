namespace Sched.Server.Peers;

/// <summary>
/// Cancels an RPC after a timeout. Do not use gRPC deadlines: they are wall-clock times, so a clock change during the
/// RPC makes it time out immediately or hours late.
/// </summary>
internal sealed class CallTimeout : IDisposable
{
    private readonly CancellationTokenSource _timeoutSource;
    private readonly CancellationTokenSource _linkedSource;

    /// <param name="timeout">The RPC timeout.</param>
    /// <param name="time">The clock that measures the timeout.</param>
    /// <param name="token">Cancels the call before the timeout.</param>
    public CallTimeout(TimeSpan timeout, TimeProvider time, CancellationToken token)
    {
        _timeoutSource = new CancellationTokenSource(timeout, time);
        _linkedSource = CancellationTokenSource.CreateLinkedTokenSource(token, _timeoutSource.Token);
    }

    public CancellationToken Token => _linkedSource.Token;

    public void Dispose()
    {
        _linkedSource.Dispose();
        _timeoutSource.Dispose();
    }
}
