using Sched.JepsenStyle;
using Sched.JepsenStyle.Workers;
using Sched.Sdk;

namespace Sched.ClusterBench;

/// <summary>
/// Measures one tenant's start latency, first alone and then while another tenant has a backlog that saturates its
/// workers.
/// </summary>
internal static class TenantIsolationBenchmark
{
    private const double MaxAddedMs = 50;
    private const int JobsPerSecond = 10;
    private const int MaxOthersPerSecond = 10_000;

    private static readonly WorkerPlan SpikeWorkers = new()
    {
        Workers = 3,
        Namespace = "large",
        Queue = "spike",
        Slots = 64,
        HandlerTime = TimeSpan.FromMilliseconds(20),
        Ttl = TimeSpan.FromSeconds(15),
    };

    public static async Task<bool> MeasureAsync(HarnessRun harness, CancellationToken cancellation)
    {
        var jobs = harness.Options.Number("--jobs", 200, 1, 100_000);
        var ready = harness.Options.Number("--ready", 100_000, 1, 10_000_000);
        var cluster = await harness.StartThreeAsync(cancellation);
        using var client = cluster.NewClient();
        await client.PutNamespaceAsync("small", cancellation: cancellation);
        await client.PutNamespaceAsync(SpikeWorkers.Namespace, cancellation: cancellation);
        var one = new DueWorkers { Workers = 1, Prefetch = 0 };
        var small = new DueLoad(cluster.Endpoints, one) { Namespace = "small" };
        await StartAsync(small, jobs, cancellation);
        var alone = await StartAsync(small, jobs, cancellation);

        using var large = client.InNamespace(SpikeWorkers.Namespace);
        var enough = ready + (MaxOthersPerSecond * ((jobs / JobsPerSecond) + 20));
        await large.TrySubmitManyAsync(
            [.. Enumerable.Repeat(new JobRequest { Type = "spike", Queue = SpikeWorkers.Queue }, enough)],
            cancellation);
        using var workers = new WorkerProcesses(SpikeWorkers, string.Join(',', cluster.Endpoints), harness.Directory);
        workers.StartAll();
        await cluster.WaitForSessionsAsync(SpikeWorkers.Workers, cancellation);
        var beside = await StartAsync(small, jobs, cancellation);

        var left = (await large.Admin.ListQueuesAsync(cancellation)).Sum(static queue => queue.Ready);
        harness.Print("tenants", new
        {
            jobs,
            others_ready = left,
            alone_p50_ms = alone.StartMs(50),
            alone_p99_ms = alone.StartMs(99),
            beside_p50_ms = beside.StartMs(50),
            beside_p99_ms = beside.StartMs(99),
        });
        return alone.IsWhole && beside.IsWhole && left >= ready && beside.StartMs(50) - alone.StartMs(50) <= MaxAddedMs;
    }

    private static async Task<StartTimeRecorder> StartAsync(DueLoad load, int jobs, CancellationToken cancellation)
    {
        var recorder = await load.SubmitAsync(jobs, JobsPerSecond, cancellation);
        await load.WorkAsync(recorder, cancellation);
        return recorder;
    }
}
