using Sched.JepsenStyle;
using Sched.JepsenStyle.Cluster;

namespace Sched.ClusterBench;

/// <summary>
/// Measures a node that stores a very large number of waiting jobs: its memory, disk usage, restart time and submit
/// rate, and how fast it runs a spike of jobs. The empty node is measured first as a baseline.
/// </summary>
internal static class WaitingJobs
{
    private const int MinSpikeJobsPerSecond = 10_000;

    // How long to wait before measuring, so that the node can finish a running checkpoint and release the memory used
    // by submits.
    private static readonly TimeSpan Settle = TimeSpan.FromSeconds(30);

    public static async Task<bool> MeasureAsync(HarnessRun harness, CancellationToken cancellation)
    {
        var jobs = harness.Options.Number("--jobs", 100_000_000, 1_000, 500_000_000);
        var limit = TimeSpan.FromMinutes(harness.Options.Number("--fill-mins", 60, 1, 10_000));
        var cluster = await harness.StartOneAsync(jobs, cancellation);
        var isWell = await MeasureNodeAsync(harness, cluster, cancellation);
        await FillAsync(cluster, jobs, limit, cancellation);
        return await MeasureNodeAsync(harness, cluster, cancellation) && isWell;
    }

    /// <summary>Submits jobs due within the next month until the count or the time limit is reached.</summary>
    public static async Task FillAsync(
        LocalCluster cluster, int jobs, TimeSpan limit, CancellationToken cancellation)
    {
        var start = TimeProvider.System.GetTimestamp();
        var load = new SubmitLoad(cluster.Endpoints)
        {
            Clients = 16,
            Block = 1_000,
            WarmUp = TimeSpan.Zero,
            Measured = TimeSpan.FromSeconds(20),
            Spread = TimeSpan.FromDays(30),
        };
        using var client = cluster.NewClient();
        while ((await client.ReadClusterAsync(cancellation)).UnfinishedJobs is var live && live < jobs
            && TimeProvider.System.GetElapsedTime(start) < limit)
        {
            await Console.Error.WriteLineAsync($"{live:N0} of {jobs:N0} jobs submitted.");
            if ((await load.RunAsync(cancellation)).TimesUs.Length == 0)
            {
                throw new InvalidOperationException("The node stopped accepting jobs; see its log.");
            }
        }
    }

    private static async Task<bool> MeasureNodeAsync(
        HarnessRun harness, LocalCluster cluster, CancellationToken cancellation)
    {
        using var client = cluster.NewClient();
        var node = cluster.Nodes[0];
        await Task.Delay(Settle, cancellation);
        var live = (await client.ReadClusterAsync(cancellation)).UnfinishedJobs;
        var memory = ProcessMemory.Of(node.ProcessId).Anonymous;
        var disk = TemporaryDirectory.SizeOf(node.Directory);
        await node.KillAsync();
        var back = await cluster.RestartAllAsync(cancellation);
        await Task.Delay(Settle, cancellation);
        harness.Print("waiting", new
        {
            live_jobs = live,
            memory_mb = memory >> 20,
            disk_mb = disk >> 20,
            kill_to_submit_s = Math.Round(back.TotalSeconds, 1),
            memory_mb_after_start = ProcessMemory.Of(node.ProcessId).Anonymous >> 20,
        });

        var spike = harness.Options.Number("--spike", 1_000_000, 1_000, 20_000_000);
        var workers = new DueWorkers
        {
            Lead = TimeSpan.FromSeconds(10 + (spike / MinSpikeJobsPerSecond)),
            Limit = TimeSpan.FromMinutes(10),
        };
        return await new SubmitLoad(cluster.Endpoints).PrintAsync(harness, cancellation)
            && await new DueLoad(cluster.Endpoints, workers)
                .PrintAsync(harness, spike, rate: 0, floodRate: 0, cancellation);
    }
}
