namespace Sched.Store;

/// <summary>
/// Remembers the first disk fault. FASTER hangs on a failed write and reports a failed read as "not found", so check
/// this latch before using any result from FASTER. After a fault the node must stop. No data is lost, because the store
/// can be rebuilt from the Raft log.
/// </summary>
internal sealed class FaultLatch
{
    private readonly TaskCompletionSource<string> _faultReasonSource =
        new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Action<string>? _faultCallback;

    public bool IsTripped => _faultReasonSource.Task.IsCompleted;

    /// <summary>Completes with the reason when a fault occurs.</summary>
    public Task<string> WhenTripped => _faultReasonSource.Task;

    /// <summary>
    /// Registers the fault callback, which is invoked at most once. Before this call a fault is only recorded, because
    /// a fault while opening the store may be recoverable by opening another checkpoint.
    /// </summary>
    public void SetFaultCallback(Action<string> onFault)
    {
        _faultCallback = onFault;
        InvokeCallbackIfTripped();
    }

    /// <summary>Records a fault. Only the first one counts.</summary>
    public void Trip(string reason)
    {
        _faultReasonSource.TrySetResult(reason);
        InvokeCallbackIfTripped();
    }

    /// <summary>Call this after an operation and before using its result. Throws if there was a fault.</summary>
    public void ThrowIfTripped()
    {
        if (IsTripped)
        {
            throw new StoreFailedException($"The job store has failed: {_faultReasonSource.Task.Result}");
        }
    }

    private void InvokeCallbackIfTripped()
    {
        if (IsTripped)
        {
            Interlocked.Exchange(ref _faultCallback, null)?.Invoke(_faultReasonSource.Task.Result);
        }
    }
}
