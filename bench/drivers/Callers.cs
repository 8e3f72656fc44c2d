using Sched.ClusterBench.Peers;

namespace Sched.Drivers;

/// <summary>Runs a <see cref="Submission"/> without a rate: each caller submits as soon as it has a response.</summary>
internal sealed class Callers(IDriver driver, Submission load)
{
    private readonly DateTimeOffset _start = TimeProvider.System.GetUtcNow();
    private long _claimed;

    private TimeSpan Elapsed => TimeProvider.System.GetUtcNow() - _start;

    /// <summary>Returns the number of acknowledged jobs.</summary>
    public async Task<int> RunAsync() =>
        (await Task.WhenAll(Enumerable.Range(0, load.Callers).Select(_ => Task.Run(CallAsync)))).Sum();

    private async Task<int> CallAsync()
    {
        var acknowledged = 0;
        while (Elapsed.TotalSeconds < load.MaxSeconds
            && Interlocked.Add(ref _claimed, load.BatchSize) - load.BatchSize is var first && first < load.MaxJobs)
        {
            var jobs = Job.Range(first, (int)Math.Min(load.BatchSize, load.MaxJobs - first), load.DueMs);
            await (load switch
            {
                { BatchSize: > 1 } => driver.SubmitBatchAsync(jobs),
                { MayCoalesce: true } => driver.SubmitAsync(jobs[0].WithKeyAndDelay(load)),
                _ => driver.SubmitUncoalescedAsync(jobs[0]),
            });
            acknowledged += jobs.Length;
        }

        return acknowledged;
    }
}
