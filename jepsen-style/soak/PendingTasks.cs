using System.Runtime.ExceptionServices;

namespace Sched.JepsenStyle.Soak;

/// <summary>Counts tasks that nobody awaits, and keeps the first failure. It is thread-safe.</summary>
internal sealed class PendingTasks
{
    private int _count;
    private ExceptionDispatchInfo? _failure;

    public int Count => Volatile.Read(ref _count);

    public void Add(Task task) => _ = ObserveAsync(task);

    public void ThrowIfFailed() => Volatile.Read(ref _failure)?.Throw();

    private async Task ObserveAsync(Task task)
    {
        Interlocked.Increment(ref _count);
        try
        {
            await task;
        }
        catch (Exception error)
        {
            Interlocked.CompareExchange(ref _failure, ExceptionDispatchInfo.Capture(error), null);
        }

        Interlocked.Decrement(ref _count);
    }
}
