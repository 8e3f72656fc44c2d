using Grpc.Core;

namespace Sched.Server.Jobs;

/// <summary>
/// Limits the number of concurrent requests. Waiting clients are served round-robin, so a busy client cannot starve the
/// rest. Must be used on the node's scheduler. It avoids SemaphoreSlim, whose thread pool continuations would make the
/// simulator nondeterministic.
/// </summary>
internal sealed class FairLimiter(int callsMax)
{
    private readonly Dictionary<string, Queue<TaskCompletionSource>> _waiting = [];

    // The waiting clients, in round-robin order.
    private readonly Queue<string> _clients = new();
    private int _running;

    /// <summary>Runs a call when it is the turn of the request's client.</summary>
    public Task<T> TakeAsync<T>(ServerCallContext context, Func<Task<T>> call) =>
        TakeAsync(CallerHeaders.ClientOf(context.GetHttpContext()), call, context.CancellationToken);

    public async Task<T> TakeAsync<T>(string client, Func<Task<T>> call, CancellationToken stop)
    {
        if (_running < callsMax)
        {
            _running++;
        }
        else
        {
            await WaitAsync(client, stop);
        }

        try
        {
            return await call();
        }
        finally
        {
            Pass();
        }
    }

    private async Task WaitAsync(string client, CancellationToken stop)
    {
        var turn = new TaskCompletionSource();
        using var cancelled = stop.Register(() => turn.TrySetCanceled(stop));
        if (!_waiting.TryGetValue(client, out var own))
        {
            _waiting[client] = own = new Queue<TaskCompletionSource>();
            _clients.Enqueue(client);
        }

        own.Enqueue(turn);
        await turn.Task;
    }

    // Hands the freed slot to the next request that has not been cancelled.
    private void Pass()
    {
        while (_clients.TryDequeue(out var client))
        {
            var own = _waiting[client];
            var next = own.Dequeue();
            if (own.Count > 0)
            {
                _clients.Enqueue(client);
            }
            else
            {
                _waiting.Remove(client);
            }

            if (next.TrySetResult())
            {
                return;
            }
        }

        _running--;
    }
}
