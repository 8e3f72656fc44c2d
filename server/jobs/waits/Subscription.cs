using Sched.Engine;

namespace Sched.Server.Jobs;

/// <summary>The notifications for one job or batch. Its subscribers share it, and each disposes it once.</summary>
/// <param name="remove">Called when the last subscriber has left.</param>
internal sealed class Subscription(Action<Subscription> remove) : IDisposable
{
    private TaskCompletionSource? _changeSignal;
    private TaskCompletionSource? _finishSignal;
    private int _subscriberCount;

    /// <summary>The lease whose progress reports count as changes. Set by <see cref="ChangeNotifier"/>.</summary>
    public FencingToken WatchedLeaseToken { get; set; }

    /// <summary>Completes at the next notification.</summary>
    public Task WaitForChangeAsync() => (_changeSignal ??= new TaskCompletionSource()).Task;

    /// <summary>Completes when the job or batch next reaches a final state, or this node stops leading.</summary>
    public Task WaitForFinishAsync() => (_finishSignal ??= new TaskCompletionSource()).Task;

    public Subscription AddSubscriber()
    {
        _subscriberCount++;
        return this;
    }

    public void Notify(bool isFinal)
    {
        CompleteSignal(ref _changeSignal);
        if (isFinal)
        {
            CompleteSignal(ref _finishSignal);
        }
    }

    public void Dispose()
    {
        if (--_subscriberCount == 0)
        {
            remove(this);
        }
    }

    private static void CompleteSignal(ref TaskCompletionSource? signal) =>
        Interlocked.Exchange(ref signal, null)?.SetResult();
}
