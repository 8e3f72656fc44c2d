using System.Globalization;
using Sched.JepsenStyle;
using Sched.Sdk;

namespace Sched.ClusterBench;

/// <summary>A queue's fairness keys, numbered from 0. The keys with overrides are spread evenly among them.</summary>
internal sealed record KeyLoad(string Queue, int Keys, int Overrides)
{
    private const int JobsPerCall = 1_000;
    private const int Submitters = 4;
    private const int OverrideCallers = 256;

    public IEnumerable<int> Numbers => Enumerable.Range(0, Keys);

    public static async Task<bool> MeasureAsync(HarnessRun harness, CancellationToken cancellation)
    {
        var keys = harness.Options.Number("--keys", 100_000, 100, 1_000_000);
        var overrides = harness.Options.Number("--overrides", keys / 10, 6, Math.Min(keys, 100_000));
        var starts = harness.Options.Number("--starts", 1_000_000, 10_000, 20_000_000);
        var part = harness.Options.Text("--part");
        if (part is not (null or "shares" or "limits"))
        {
            throw new UsageException($"--part must be 'shares' or 'limits', not '{part}'.");
        }

        var load = new KeyLoad("keys", keys, overrides);
        var areSharesMet = part == "limits"
            || await new KeyShareBenchmark(load, starts).MeasureAsync(harness, cancellation);
        var areLimitsMet = part == "shares" || await KeyLimitBenchmark.MeasureAsync(harness, load, cancellation);
        return areSharesMet && areLimitsMet;
    }

    public static int NumberOf(string key) => int.Parse(key, CultureInfo.InvariantCulture);

    /// <summary>Runs workers until the measurement completes.</summary>
    public static async Task<T> WithWorkersAsync<T>(
        IEnumerable<JobWorker> workers, Func<Task<T>> measure, CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task[] running = [.. workers.Select(worker => worker.RunAsync(stop.Token))];
        try
        {
            return await measure();
        }
        finally
        {
            await stop.CancelAsync();
            await Task.WhenAll(running);
        }
    }

    /// <summary>The key's position among the keys with overrides; null if it has no override.</summary>
    public int? OverrideIndexOf(int key) =>
        (long)key * Overrides % Keys < Overrides ? (int)((long)key * Overrides / Keys) : null;

    public Task SetOverridesAsync(SchedClient client, Func<int, KeyLimits> limitsOf, CancellationToken cancellation) =>
        Parallel.ForEachAsync(
            Numbers.Where(key => OverrideIndexOf(key) is not null),
            new ParallelOptions { MaxDegreeOfParallelism = OverrideCallers, CancellationToken = cancellation },
            async (key, stop) => await client.Keys.SetOverrideAsync(Queue, $"{key}", limitsOf(key), stop));

    public JobRequest NewJob(int key) => new() { Type = "noop", Queue = Queue, Key = $"{key}" };

    public Task SubmitAsync(
        SchedClient client, Func<int, IEnumerable<JobRequest>> jobsOf, CancellationToken cancellation) =>
        Parallel.ForEachAsync(
            Numbers.SelectMany(jobsOf).Chunk(JobsPerCall),
            new ParallelOptions { MaxDegreeOfParallelism = Submitters, CancellationToken = cancellation },
            async (jobs, stop) =>
            {
                var results = await client.TrySubmitManyAsync(jobs, stop);
                if (results.FirstOrDefault(static result => result.Error is not null)?.Error is { } rejected)
                {
                    throw rejected;
                }
            });
}
