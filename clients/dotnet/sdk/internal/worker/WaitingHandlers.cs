using Microsoft.Extensions.Logging;

namespace Sched.Sdk.Internal;

/// <summary>
/// Tracks which of a worker's handlers are waiting for another job, and warns if the wait keeps that job from starting.
/// </summary>
internal sealed partial class WaitingHandlers(JobWorkerOptions options)
{
    /// <summary>How often a handler's wait checks the job. A free worker starts a ready job much sooner.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);

    private static readonly AsyncLocal<(WaitingHandlers Worker, JobContext Job)?> Current = new();

    private readonly JobWorkerOptions _options = options;

    // Protects _waits, because handlers run on any thread.
    private readonly Lock _lock = new();
    private readonly HashSet<Wait> _waits = [];

    /// <summary>Records that the calling handler waits, until disposal. Returns null outside a handler.</summary>
    public static Wait? BeginWait()
    {
        if (Current.Value is not { } current)
        {
            return null;
        }

        var wait = new Wait(current.Worker, current.Job);
        lock (current.Worker._lock)
        {
            current.Worker._waits.Add(wait);
        }

        return wait;
    }

    /// <summary>Marks the rest of the calling async method as this job's handler.</summary>
    public void EnterHandler(JobContext job) => Current.Value = (this, job);

    private bool AreAllSlotsWaiting()
    {
        lock (_lock)
        {
            return _waits.DistinctBy(static wait => wait.Waiter).Count() >= _options.Slots;
        }
    }

    /// <summary>One handler's wait for one job.</summary>
    internal sealed class Wait(WaitingHandlers worker, JobContext waiter) : IDisposable
    {
        private bool _hasWarned;

        public JobContext Waiter { get; } = waiter;

        /// <summary>Warns, once, if the awaited job cannot start while the handler waits.</summary>
        public void Check(JobInfo job)
        {
            if (_hasWarned || job.IsFinished || job.Namespace != Waiter.Namespace)
            {
                return;
            }

            if (job.Behind == Waiter.Id)
            {
                _hasWarned = true;
                Log.AwaitedJobIsBehindHandler(worker._options.Logger, Waiter.Id, job.Id);
            }
            else if ((job.State == JobState.Ready || job.IsPrefetched)
                && worker._options.Queues.Contains(job.Queue)
                && worker.AreAllSlotsWaiting())
            {
                _hasWarned = true;
                Log.AwaitedJobHasNoSlot(worker._options.Logger, Waiter.Id, job.Id, job.Queue, worker._options.Slots);
            }
        }

        public void Dispose()
        {
            lock (worker._lock)
            {
                worker._waits.Remove(this);
            }
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning,
            "The handler for job '{Id}' is waiting for job '{AwaitedId}' in queue '{Queue}', which this worker cannot "
            + "start: all its {Slots} slots hold handlers that wait for jobs. Wait without a slot "
            + "(JobContext.RunChildrenAsync), or give the awaited job a queue with its own slots.")]
        public static partial void AwaitedJobHasNoSlot(
            ILogger logger, string id, string awaitedId, string queue, int slots);

        [LoggerMessage(2, LogLevel.Warning,
            "The handler for job '{Id}' is waiting for job '{AwaitedId}', which cannot start until the handler's job "
            + "has finished. Use a continuation instead of waiting.")]
        public static partial void AwaitedJobIsBehindHandler(ILogger logger, string id, string awaitedId);
    }
}
