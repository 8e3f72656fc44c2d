using Sched.JepsenStyle;
using Sched.JepsenStyle.Cluster;
using Sched.Sdk;

namespace Sched.ClusterBench;

/// <summary>
/// Measures each weight's share of the first starts from a backlog. For the cost of weights, it compares the leader's
/// CPU time with that of a new cluster that has the same backlog and no overrides.
/// </summary>
internal sealed class KeyShareBenchmark(KeyLoad load, int starts)
{
    private const double MaxShareError = 0.1;

    // The engine's Limits.MaxRunsPerFairnessTurn: a key starts this many short jobs in a row, whatever its weight.
    private const int JobsPerTurn = 16;

    private static readonly int[] Weights = [2, 10, 100];
    private static readonly TimeSpan MaxRunTime = TimeSpan.FromMinutes(10);

    public async Task<bool> MeasureAsync(HarnessRun harness, CancellationToken cancellation)
    {
        // The order alternates between rounds, because the machine's speed drifts.
        var areOverridesFirst = harness.Round % 2 == 1;
        var first = await RunAsync(harness, hasOverrides: areOverridesFirst, cancellation);
        var second = await RunAsync(harness, hasOverrides: !areOverridesFirst, cancellation);
        var (weighted, plain) = areOverridesFirst ? (first, second) : (second, first);

        var totalWeight = load.Numbers.Sum(WeightOf);
        var areSharesMet = true;
        foreach (var keys in load.Numbers.GroupBy(WeightOf).OrderBy(static keys => keys.Key))
        {
            var due = (double)keys.Sum(WeightOf) / totalWeight;
            var share = (double)keys.Sum(key => weighted.StartsPerKey[key]) / starts;
            var error = (share / due) - 1;
            harness.Print("key-share", new
            {
                weight = keys.Key,
                due_percent = Math.Round(100 * due, 2),
                share_percent = Math.Round(100 * share, 2),
                error_percent = Math.Round(100 * error, 2),
            });
            areSharesMet &= Math.Abs(error) <= MaxShareError;
        }

        harness.Print("key-cost", new { leader_cpu_ratio = Math.Round(weighted.LeaderUs / plain.LeaderUs, 2) });
        return areSharesMet;
    }

    private async Task<Measurement> RunAsync(HarnessRun harness, bool hasOverrides, CancellationToken cancellation)
    {
        var directory = Directory.CreateDirectory(Path.Combine(harness.Directory, "shares"));
        Measurement measurement;
        using (var cluster = new LocalCluster(harness.Schedd, directory.FullName) { Timeout = MaxRunTime })
        {
            await cluster.StartAsync(cancellation);
            using var client = cluster.NewClient();
            if (hasOverrides)
            {
                await load.SetOverridesAsync(client, key => new KeyLimits { Weight = WeightOf(key) }, cancellation);
            }

            var backlogs = PlanBacklogs();
            var start = TimeProvider.System.GetTimestamp();
            await load.SubmitAsync(client, key => Enumerable.Repeat(load.NewJob(key), backlogs[key]), cancellation);
            var submitTime = TimeProvider.System.GetElapsedTime(start);
            measurement = await CountStartsAsync(cluster, cancellation);
            harness.Print("key-starts", new
            {
                keys = load.Keys,
                overrides = hasOverrides ? load.Overrides : 0,
                backlog = backlogs.Sum(),
                submit_s = Math.Round(submitTime.TotalSeconds, 1),
                starts,
                starts_per_s = Math.Round(measurement.StartsPerSecond),
                leader_cpu_s_per_million = measurement.LeaderUs,
                leader_changed = measurement.HasLeaderChanged,
                emptied_keys = load.Numbers.Count(key => measurement.StartsPerKey[key] >= backlogs[key]),
            });
        }

        directory.Delete(recursive: true);
        return measurement;
    }

    private async Task<Measurement> CountStartsAsync(LocalCluster cluster, CancellationToken cancellation)
    {
        var (startsPerKey, started) = (new int[load.Keys], 0);
        var workers = new DueWorkers
        {
            Handler = (job, _) =>
            {
                if (Interlocked.Increment(ref started) <= starts)
                {
                    Interlocked.Increment(ref startsPerKey[KeyLoad.NumberOf(job.Key)]);
                }

                return ValueTask.FromResult(JobResult.Success());
            },
        };
        var leader = await cluster.FindLeaderAsync(cancellation);
        var cpu = new CpuShares([leader.ProcessId]);
        var start = TimeProvider.System.GetTimestamp();
        return await KeyLoad.WithWorkersAsync(
            workers.Create(cluster.Endpoints, "default", load.Queue),
            async () =>
            {
                await cluster.WaitForAsync(
                    () => Task.FromResult(Volatile.Read(ref started) >= starts), $"{starts:N0} starts", cancellation);
                var count = Volatile.Read(ref started);
                return new Measurement(
                    startsPerKey,
                    count / TimeProvider.System.GetElapsedTime(start).TotalSeconds,
                    cpu.MicrosecondsPer(count)[0],
                    await cluster.FindLeaderAsync(cancellation) != leader);
            },
            cancellation);
    }

    // Each key gets its largest acceptable share in whole turns, plus one job. With fewer jobs, a light key would run
    // out in its first turn, and no longer count toward its weight's share.
    private int[] PlanBacklogs()
    {
        var turnsPerWeight = (1 + MaxShareError) * starts / load.Numbers.Sum(WeightOf) / JobsPerTurn;
        return [.. load.Numbers.Select(key => ((int)Math.Ceiling(turnsPerWeight * WeightOf(key)) * JobsPerTurn) + 1)];
    }

    private int WeightOf(int key) => load.OverrideIndexOf(key) is { } index ? Weights[index % Weights.Length] : 1;

    // LeaderUs is the leader's CPU time in microseconds per start, which equals seconds per million starts.
    private sealed record Measurement(
        int[] StartsPerKey, double StartsPerSecond, double LeaderUs, bool HasLeaderChanged);
}
