using Sched.JepsenStyle;
using Sched.JepsenStyle.Cluster;

namespace Sched.ClusterBench;

/// <summary>Measures CPU time, memory and log growth of three idle nodes.</summary>
internal static class IdleNodes
{
    private const double MaxCpuPercent = 1.0;
    private const long MaxMegabytes = 250;
    private const int MaxEntries = 1;

    // How long to wait before measuring, so that the JIT can optimize the hot paths.
    private static readonly TimeSpan WarmUp = TimeSpan.FromMinutes(1);

    public static async Task<bool> MeasureAsync(HarnessRun harness, CancellationToken cancellation)
    {
        var minutes = harness.Options.Number("--minutes", 10, 1, 1_000);
        var cluster = await harness.StartThreeAsync(cancellation);
        await Task.Delay(WarmUp, cancellation);

        var entriesBefore = await cluster.LastIndexAsync(cancellation);
        int[] processes = [.. cluster.Nodes.Select(static node => node.ProcessId)];
        var cpu = new CpuShares(processes);
        await Task.Delay(TimeSpan.FromMinutes(minutes), cancellation);

        var cpuPercent = cpu.PercentOfACore();
        long[] megabytes = [.. processes.Select(static id => ProcessMemory.Of(id).Resident >> 20)];
        var entries = await cluster.LastIndexAsync(cancellation) - entriesBefore;
        harness.Print("idle", new
        {
            minutes,
            log_entries = entries,
            cpu_percent_of_a_core = cpuPercent,
            memory_mb = megabytes,
        });
        return entries <= MaxEntries && cpuPercent.Max() <= MaxCpuPercent && megabytes.Max() <= MaxMegabytes;
    }
}
