using System.Runtime.InteropServices;

namespace Sched.Leader;

/// <summary>
/// Runs a limited number of tasks per key at a time, and the others in the order of arrival. Use it on one scheduler.
/// </summary>
public sealed class KeyedSemaphore<TKey>(int permits)
    where TKey : notnull
{
    // The first tasks in each queue have the permits.
    private readonly Dictionary<TKey, LinkedList<TaskCompletionSource>> _queues = [];

    /// <param name="key">The key.</param>
    /// <param name="work">The task.</param>
    /// <param name="wait">Wraps the wait for a permit, if there is one, for example to cancel it.</param>
    public async Task<T> RunAsync<T>(TKey key, Func<Task<T>> work, Func<Task, Task>? wait = null)
    {
        var queue = CollectionsMarshal.GetValueRefOrAddDefault(_queues, key, out _) ??= [];
        var turn = queue.AddLast(new TaskCompletionSource());
        try
        {
            if (queue.Count > permits)
            {
                await (wait?.Invoke(turn.Value.Task) ?? turn.Value.Task);
            }

            return await work();
        }
        finally
        {
            queue.Remove(turn);
            if (queue.Count == 0)
            {
                _queues.Remove(key);
            }

            // If only a waiter has left, this task already has its permit.
            queue.ElementAtOrDefault(permits - 1)?.TrySetResult();
        }
    }
}
