using Sched.Engine;

namespace Sched.Server.Jobs;

/// <summary>The notifications for one job or batch. Its subscribers share it, and each disposes it once.</summary>
/// <param name="remove">Called when the last subscriber has left.</param>
internal sealed class Subscription(Action<Subscription> remove) : IDisposable
{
    private TaskCompletionSource? _changed;
    private TaskCompletionSource? _finished;
    private int _subscribers;

    /// <summary>The lease whose progress reports count as changes. Set by <see cref="ChangeNotifier"/>.</summary>
    public FencingToken Lease { get; set; }

    /// <summary>Completes at the next notification.</summary>
    public Task NextChangeAsync() => (_changed ??= new TaskCompletionSource()).Task;

    /// <summary>Completes when the job or batch next reaches a final state, or this node stops leading.</summary>
    public Task NextFinishAsync() => (_finished ??= new TaskCompletionSource()).Task;

    public Subscription AddSubscriber()
    {
        _subscribers++;
        return this;
    }

    public void Notify(bool isFinal)
    {
        Complete(ref _changed);
        if (isFinal)
        {
            Complete(ref _finished);
        }
    }

    public void Dispose()
    {
        if (--_subscribers == 0)
        {
            remove(this);
        }
    }

    private static void Complete(ref TaskCompletionSource? signal) =>
        Interlocked.Exchange(ref signal, null)?.SetResult();
}
