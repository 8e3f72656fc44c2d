using System.Runtime.InteropServices;

namespace Sched.Server.Requests;

/// <summary>
/// One lock for each name in a namespace, for requests that read the state and then change it. Requests get a lock in
/// the order of their arrival. The locks are local to the leader. Use this only on the node's scheduler.
/// </summary>
internal sealed class RequestLocks
{
    /// <summary>The requests that may hold or await a lock. Admission does not count those that wait.</summary>
    public const int MaxRequestsPerNamespace = 1_024;

    // The first request in each queue holds the lock.
    private readonly Dictionary<(string Namespace, string Name), LinkedList<TaskCompletionSource>> _queues = [];
    private readonly Dictionary<string, int> _requestCountsByNamespace = [];

    /// <summary>Runs an action once no other action holds the name's lock. The token cancels only the wait.</summary>
    /// <exception cref="ThrottledException">The namespace has too many requests here.</exception>
    public async Task<T> RunLockedAsync<T>(
        Caller caller, string ns, string name, Func<Task<T>> action, CancellationToken token)
    {
        var turn = Enqueue(ns, name) ?? throw new ThrottledException(ns, caller.Seat.Class);
        try
        {
            if (turn.Previous is not null)
            {
                // The holder of the lock needs a seat to continue.
                await caller.Seat.WaitWithoutSeatAsync(turn.Value.Task.WaitAsync(token));
            }

            return await action();
        }
        finally
        {
            Dequeue(ns, name, turn);
        }
    }

    private LinkedListNode<TaskCompletionSource>? Enqueue(string ns, string name)
    {
        ref var count = ref CollectionsMarshal.GetValueRefOrAddDefault(_requestCountsByNamespace, ns, out _);
        if (count == MaxRequestsPerNamespace)
        {
            return null;
        }

        count++;
        var queue = CollectionsMarshal.GetValueRefOrAddDefault(_queues, (ns, name), out _) ??= [];
        return queue.AddLast(new TaskCompletionSource());
    }

    private void Dequeue(string ns, string name, LinkedListNode<TaskCompletionSource> turn)
    {
        if (--_requestCountsByNamespace[ns] == 0)
        {
            _requestCountsByNamespace.Remove(ns);
        }

        var queue = turn.List!;
        queue.Remove(turn);
        if (queue.First is { } first)
        {
            // If only a waiter has left, this is the holder, which no longer awaits its turn.
            first.Value.TrySetResult();
        }
        else
        {
            _queues.Remove((ns, name));
        }
    }
}
