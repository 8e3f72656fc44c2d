using Xunit;

namespace Sched.Tests.Fakes;

/// <summary>
/// Runs client or worker tasks on the test thread, on demand, so tests never need to wait: anything that has not
/// happened when the queue is empty will not happen until the clock advances.
/// </summary>
internal sealed class PumpedScheduler : TaskScheduler
{
    // Exceeding this many tasks in one run indicates an infinite loop.
    private const int MaxTasksPerRun = 100_000;
    private readonly Queue<Task> _queue = new();

    public override int MaximumConcurrencyLevel => 1;

    /// <summary>Runs tasks until the queue is empty, including newly queued tasks.</summary>
    public void RunAll()
    {
        for (var i = 0; i < MaxTasksPerRun; i++)
        {
            if (Dequeue() is not { } task)
            {
                return;
            }

            TryExecuteTask(task);
        }

        Assert.Fail("The program goes round in circles.");
    }

    /// <summary>Runs until the task completes. Returns its result or throws its exception.</summary>
    public T Run<T>(Task<T> task)
    {
        Run((Task)task);
        return task.GetAwaiter().GetResult();
    }

    /// <summary>Runs until the task completes. Throws its exception if it failed.</summary>
    public void Run(Task task)
    {
        RunAll();
        Assert.True(task.IsCompleted, "The task waits for something that has not happened.");
        task.GetAwaiter().GetResult();
    }

    /// <summary>Runs an asynchronous function on this scheduler, with all its continuations.</summary>
    public T RunHere<T>(Func<Task<T>> body) =>
        Run(Task.Factory.StartNew(body, CancellationToken.None, TaskCreationOptions.None, this).Unwrap());

    protected override void QueueTask(Task task)
    {
        lock (_queue)
        {
            _queue.Enqueue(task);
        }
    }

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

    protected override IEnumerable<Task> GetScheduledTasks() => [.. _queue];

    private Task? Dequeue()
    {
        lock (_queue)
        {
            return _queue.TryDequeue(out var task) ? task : null;
        }
    }
}
