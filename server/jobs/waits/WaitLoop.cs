using Google.Protobuf;
using Grpc.Core;
using Sched.Server.Membership;
using Sched.V1;

namespace Sched.Server.Jobs;

/// <summary>
/// Reads a job or batch again after each notification, for one request. A read after a notification needs no barrier,
/// because the change has been committed. A read after a timeout does, so a deposed leader cannot report that nothing
/// has happened. The request holds its seat only while it reads. Runs on the scheduler.
/// </summary>
internal sealed class WaitLoop(Replica node, ServerCallContext context)
{
    // The minimum time between two updates of a stream, other than the final update. A batch may change in every entry.
    private static readonly TimeSpan MinUpdateInterval = TimeSpan.FromMilliseconds(100);

    // How often a quiet stream confirms that this node still leads.
    private static readonly TimeSpan LeadershipCheckInterval = TimeSpan.FromSeconds(30);

    private readonly CancellationToken _token = WaitScope.GetCancellationToken(context);
    private readonly Seat _seat = Caller.FromContext(context).Seat;
    private readonly long _startTimestamp = node.WaitTimeProvider.GetTimestamp();
    private bool _needsReadBarrier = true;
    private bool _hasTimedOut;

    public static bool IsInFinalState(IMessage message) => message
        is Job { State: > JobState.Leased } or Batch { State: BatchState.Done or BatchState.BatchCancelled };

    /// <summary>Makes sure that the next read has a seat and is not stale.</summary>
    /// <exception cref="Engine.Applier.NotLeaderException">This node is no longer the leader.</exception>
    public async Task EnsureFreshReadAsync()
    {
        if (_needsReadBarrier || !node.IsLeading)
        {
            await _seat.ReleaseFor(node.Runtime.ReadBarrierAsync(_token));
            _needsReadBarrier = false;
        }

        await _seat.ResumeAsync();
    }

    /// <summary>Returns the first value that is done, or the current value when the time has run out.</summary>
    /// <param name="next">Returns a task that completes at the next notification.</param>
    /// <param name="read">Reads the value.</param>
    /// <param name="isDone">Whether the value ends the wait.</param>
    /// <param name="wait">The time limit, counted from the start of the request.</param>
    public async Task<T> ReadUntilAsync<T>(Func<Task> next, Func<Task<T>> read, Func<T, bool> isDone, TimeSpan wait)
    {
        while (true)
        {
            var notified = next();
            await EnsureFreshReadAsync();
            var value = await read();
            var remaining = wait - node.WaitTimeProvider.GetElapsedTime(_startTimestamp);
            if (isDone(value) || _hasTimedOut || remaining <= TimeSpan.Zero)
            {
                return value;
            }

            _needsReadBarrier = _hasTimedOut = !await CompletesWithinAsync(notified, remaining);
        }
    }

    /// <summary>
    /// Sends the current value and its changes, up to a final value. Nothing is queued: after a slow write, the stream
    /// continues with the latest value.
    /// </summary>
    /// <param name="subscription">The notifications.</param>
    /// <param name="read">Reads the value.</param>
    /// <param name="keyOf">Selects the fields whose change is worth an update.</param>
    /// <param name="stream">Receives the updates.</param>
    public async Task StreamUpdatesAsync<T>(
        Subscription subscription, Func<Task<T>> read, Func<T, object> keyOf, IServerStreamWriter<T> stream)
        where T : IMessage
    {
        object? lastSentKey = null;
        while (true)
        {
            var (changed, finished) = (subscription.WaitForChangeAsync(), subscription.WaitForFinishAsync());
            await EnsureFreshReadAsync();
            if (await SendAsync())
            {
                return;
            }

            await CompletesWithinAsync(finished, MinUpdateInterval);
            _needsReadBarrier = !await CompletesWithinAsync(changed, LeadershipCheckInterval);
        }

        // A method of its own, so that a waiting stream does not keep the value in memory.
        async Task<bool> SendAsync()
        {
            var value = await read();
            if (keyOf(value) is var key && !key.Equals(lastSentKey))
            {
                lastSentKey = key;
                await _seat.ReleaseFor(stream.WriteAsync(value, CancellationToken.None));
            }

            return IsInFinalState(value);
        }
    }

    private async Task<bool> CompletesWithinAsync(Task notified, TimeSpan timeout)
    {
        _seat.Release();
        await notified.WaitAsync(timeout, node.WaitTimeProvider, _token)
            .ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
        _token.ThrowIfCancellationRequested();
        return notified.IsCompleted;
    }
}
