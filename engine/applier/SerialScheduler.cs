namespace Sched.Engine.Applier;

/// <summary>
/// Runs tasks one at a time and never reentrantly, so its users need no locks. It is driven by the thread pool
/// (<c>schedd</c>, SDK) or by the simulator, with the same behavior.
/// </summary>
public sealed class SerialScheduler : TaskScheduler
{
    // The number of tasks to run before yielding the thread back to the thread pool. This many take under a millisecond
    // in total.
    private const int MaxTasksPerBatch = 256;

    // Long work continues after this many other tasks at the latest, so that a busy node cannot starve it.
    private const int MaxTasksBeforeYielded = 64;

    private readonly Lock _queueLock = new();
    private readonly Queue<Task> _queue = new();
    private readonly Queue<Task> _yieldedQueue = new();
    private readonly bool _usesThreadPool;
    private readonly int _ownerThreadId = Environment.CurrentManagedThreadId;
    private bool _isBatchScheduled;
    private int _tasksSinceYielded;

    /// <param name="usesThreadPool">
    /// True: the thread pool runs the tasks. False: the owner calls <see cref="TryRunNextTask"/>.
    /// </param>
    public SerialScheduler(bool usesThreadPool)
    {
        _usesThreadPool = usesThreadPool;
        Factory = new TaskFactory(
            CancellationToken.None, TaskCreationOptions.DenyChildAttach, TaskContinuationOptions.None, this);
    }

    /// <summary>Starts tasks on this scheduler.</summary>
    public TaskFactory Factory { get; }

    public override int MaximumConcurrencyLevel => 1;

    /// <summary>
    /// True if a task was queued from a thread other than the one calling <see cref="TryRunNextTask"/>. Task order is
    /// then nondeterministic, and the simulator cannot reproduce the run.
    /// </summary>
    public bool HasTaskFromOtherThread { get; private set; }

    /// <summary>Queues an action on this scheduler.</summary>
    public void Post(Action action) => Factory.StartNew(action);

    /// <summary>Runs an asynchronous method on this scheduler and returns its task.</summary>
    public Task RunAsync(Func<Task> body) => Factory.StartNew(body).Unwrap();

    /// <summary>Runs an asynchronous method on this scheduler and returns its task.</summary>
    public Task<T> RunAsync<T>(Func<Task<T>> body) => Factory.StartNew(body).Unwrap();

    /// <summary>
    /// Await this between the steps of long work. Short work then waits for at most one such step, however many of them
    /// are waiting and however many tasks it consists of.
    /// </summary>
    public Task YieldAsync() => Factory.StartNew(static _ => { }, _yieldedQueue);

    /// <summary>Runs the next waiting task on the calling thread. False when there is none.</summary>
    public bool TryRunNextTask()
    {
        Task? task;
        lock (_queueLock)
        {
            var resumesYielded =
                _yieldedQueue.Count > 0 && (_queue.Count == 0 || ++_tasksSinceYielded > MaxTasksBeforeYielded);
            _tasksSinceYielded = resumesYielded ? 0 : _tasksSinceYielded;
            if (!(resumesYielded ? _yieldedQueue : _queue).TryDequeue(out task))
            {
                return false;
            }
        }

        TryExecuteTask(task);
        return true;
    }

    protected override void QueueTask(Task task)
    {
        lock (_queueLock)
        {
            (task.AsyncState == _yieldedQueue ? _yieldedQueue : _queue).Enqueue(task);
            HasTaskFromOtherThread |= !_usesThreadPool && Environment.CurrentManagedThreadId != _ownerThreadId;
            if (!_usesThreadPool || _isBatchScheduled)
            {
                return;
            }

            _isBatchScheduled = true;
        }

        ScheduleBatch();
    }

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

    protected override IEnumerable<Task> GetScheduledTasks()
    {
        lock (_queueLock)
        {
            return [.. _queue, .. _yieldedQueue];
        }
    }

    private void ScheduleBatch() =>
        ThreadPool.UnsafeQueueUserWorkItem(static self => self.RunTaskBatch(), this, preferLocal: false);

    private void RunTaskBatch()
    {
        for (var i = 0; i < MaxTasksPerBatch; i++)
        {
            if (!TryRunNextTask())
            {
                break;
            }
        }

        lock (_queueLock)
        {
            if (_queue.Count + _yieldedQueue.Count == 0)
            {
                _isBatchScheduled = false;
                return;
            }
        }

        ScheduleBatch();
    }
}
