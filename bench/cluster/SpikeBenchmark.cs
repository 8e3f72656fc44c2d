using Sched.JepsenStyle;
using Sched.JepsenStyle.Cluster;
using Sched.Sdk;

namespace Sched.ClusterBench;

/// <summary>
/// Measures the per-job cost of a large spike: each process's CPU time for submitting and for running, and the leader's
/// memory. The workers run in-process.
/// </summary>
internal static class SpikeBenchmark
{
    private const int MinSubmitsPerSecond = 5_000;

    public static async Task<bool> MeasureAsync(HarnessRun harness, CancellationToken cancellation)
    {
        var jobs = harness.Options.Number("--jobs", 1_000_000, 1_000, 20_000_000);
        var settle = TimeSpan.FromSeconds(harness.Options.Number("--settle-secs", 60, 0, 3_600));
        var cluster = await harness.StartThreeAsync(cancellation);
        var leader = await cluster.FindLeaderAsync(cancellation);
        int[] processes =
        [
            leader.ProcessId,
            .. cluster.Nodes.Where(node => node != leader).Select(static node => node.ProcessId),
            Environment.ProcessId,
        ];
        var load = new DueLoad(
            cluster.Endpoints, DueWorkers.From(harness.Options, leadSecs: 5 + (jobs / MinSubmitsPerSecond)))
        {
            HasIds = harness.Options.Text("--with") is "ids" or "batch",
            Batch = harness.Options.Text("--with") == "batch" ? "spike" : null,
            Keys = LoadKeys.From(harness.Options),
        };
        if (load.Batch is { } batch)
        {
            using var client = new SchedClient(new SchedClientOptions { Endpoints = cluster.Endpoints });
            await client.Batches.OpenAsync(batch, cancellationToken: cancellation);
        }

        List<long> memoryMb = [MemoryMb()];
        var submits = new CpuShares(processes);
        var recorder = await load.SubmitAsync(jobs, rate: 0, cancellation);
        var submitUs = submits.MicrosecondsPer(jobs);
        memoryMb.Add(MemoryMb());
        await recorder.WaitUntilDueAsync(cancellation);

        var runs = new CpuShares(processes);
        await load.WorkAsync(recorder, cancellation);
        var runUs = runs.MicrosecondsPer(jobs);
        memoryMb.Add(MemoryMb());
        await Task.Delay(settle, cancellation);
        memoryMb.Add(MemoryMb());
        harness.Print("spike", new
        {
            jobs,
            keys = load.Keys.Count,
            submit_us = submitUs,
            submit_us_sum = Math.Round(submitUs.Sum(), 1),
            run_us = runUs,
            run_us_sum = Math.Round(runUs.Sum(), 1),
            done_s = Math.Round(recorder.DoneMs(100) / 1_000, 1),
            leader_memory_mb = memoryMb,
            doubles = recorder.Doubles,
            not_done = jobs - recorder.Accepted,
        });
        return recorder.IsWhole;

        long MemoryMb() => ProcessMemory.Of(leader.ProcessId).Anonymous >> 20;
    }
}
