using Grpc.Core;

namespace Sched.Server.Jobs;

/// <summary>
/// Limits the number of concurrent requests. Waiting clients are served round-robin, so a busy client cannot starve the
/// rest. Must be used on the node's scheduler. It avoids SemaphoreSlim, whose thread pool continuations would make the
/// simulator nondeterministic.
/// </summary>
internal sealed class FairLimiter(int maxCalls)
{
    private readonly Dictionary<string, Queue<TaskCompletionSource>> _waitersByClient = [];

    // The waiting clients, in round-robin order.
    private readonly Queue<string> _waitingClients = new();
    private int _runningCount;

    /// <summary>Runs a call when it is the turn of the request's client.</summary>
    public Task<T> RunLimitedAsync<T>(ServerCallContext context, Func<Task<T>> call) =>
        RunLimitedAsync(CallerHeaders.GetQuotaKey(context.GetHttpContext()), call, context.CancellationToken);

    public async Task<T> RunLimitedAsync<T>(string client, Func<Task<T>> call, CancellationToken stop)
    {
        if (_runningCount < maxCalls)
        {
            _runningCount++;
        }
        else
        {
            await WaitForSlotAsync(client, stop);
        }

        try
        {
            return await call();
        }
        finally
        {
            ReleaseSlot();
        }
    }

    private async Task WaitForSlotAsync(string client, CancellationToken stop)
    {
        var turn = new TaskCompletionSource();
        using var cancelled = stop.Register(() => turn.TrySetCanceled(stop));
        if (!_waitersByClient.TryGetValue(client, out var waiters))
        {
            _waitersByClient[client] = waiters = new Queue<TaskCompletionSource>();
            _waitingClients.Enqueue(client);
        }

        waiters.Enqueue(turn);
        await turn.Task;
    }

    // Hands the freed slot to the next request that has not been cancelled.
    private void ReleaseSlot()
    {
        while (_waitingClients.TryDequeue(out var client))
        {
            var waiters = _waitersByClient[client];
            var next = waiters.Dequeue();
            if (waiters.Count > 0)
            {
                _waitingClients.Enqueue(client);
            }
            else
            {
                _waitersByClient.Remove(client);
            }

            if (next.TrySetResult())
            {
                return;
            }
        }

        _runningCount--;
    }
}
