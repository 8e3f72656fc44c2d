using Sched.ClusterBench.Peers;

namespace Sched.Drivers;

/// <summary>
/// Runs a <see cref="Submission"/> at its rate. A job's due time follows from its planned submit time, even if no
/// caller was free or this process stalled, to avoid coordinated omission.
/// </summary>
internal sealed class OpenLoop(IDriver driver, Submission load)
{
    private static DateTimeOffset Now => TimeProvider.System.GetUtcNow();

    /// <summary>Returns the number of acknowledged jobs.</summary>
    public Task<int> RunAsync() =>
        Task.Factory.StartNew(Run, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    // A dedicated thread keeps the pace when the thread pool is busy, and sleeps more precisely than a timer.
    private int Run()
    {
        using var callers = new SemaphoreSlim(load.Callers);
        var pending = new Queue<Task>();
        var (start, jobs) = (Now, 0);
        for (; jobs < load.MaxJobs && (Now - start).TotalSeconds < load.MaxSeconds; jobs++)
        {
            var planned = start + TimeSpan.FromSeconds((double)jobs / load.JobsPerSecond);
            if (planned - Now is var wait && wait > TimeSpan.Zero)
            {
                Thread.Sleep((int)Math.Ceiling(wait.TotalMilliseconds));
            }

            callers.Wait();
            var job = new Job(jobs, planned, IsDelayed: false).WithKeyAndDelay(load);

            // Hangfire's client blocks its caller, so the call must leave this thread.
            pending.Enqueue(Task.Run(() => SubmitAsync(job, callers)));
            while (pending.TryPeek(out var oldest) && oldest.IsCompletedSuccessfully)
            {
                _ = pending.Dequeue();
            }
        }

        Task.WaitAll(pending.ToArray());
        return jobs;
    }

    private async Task SubmitAsync(Job job, SemaphoreSlim callers)
    {
        try
        {
            await driver.SubmitAsync(job);
        }
        finally
        {
            callers.Release();
        }
    }
}
