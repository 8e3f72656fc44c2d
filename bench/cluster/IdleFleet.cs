using Sched.JepsenStyle;
using Sched.JepsenStyle.Cluster;
using Sched.Tests.Nodes;

namespace Sched.ClusterBench;

/// <summary>
/// Measures the CPU time and memory that idle workers cost the leader. As a baseline, a bare gRPC server handles the
/// same number of streams at the same time, so that the comparison does not depend on the machine's load.
/// </summary>
internal static class IdleFleet
{
    private const double MaxCpuRatio = 1.7;

    // How long to wait before measuring, so that the JIT can optimize the hot paths.
    private static readonly TimeSpan WarmUp = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Settle = TimeSpan.FromSeconds(10);

    public static async Task<bool> MeasureAsync(HarnessRun harness, CancellationToken cancellation)
    {
        var workers = harness.Options.Number("--workers", 2_000, 1, 10_000);
        var measured = TimeSpan.FromSeconds(harness.Options.Number("--secs", 60, 10, 3_600));
        var cluster = await harness.StartThreeAsync(cancellation);
        var leader = await cluster.FindLeaderAsync(cancellation);
        var port = Ports.Hold();
        using var bare = RunningProgram.WithLog(
            Path.Combine(harness.Directory, "echo.log"), Checkout.Built("Echo", "echo"), $"{port}");
        await Task.Delay(Settle, cancellation);

        // The CPU and memory budgets for two setups: workers that share a few connections, and one connection per
        // worker.
        (int Connections, int CpuMax, int KilobytesMax)[] budgets =
            [(Math.Min(20, workers), 10, 40), (workers, 15, 80)];
        int[] servers = [leader.ProcessId, bare.Id];
        var isWell = true;
        foreach (var (connections, maxCpu, maxKilobytes) in budgets)
        {
            long[] before = [.. servers.Select(AnonymousOf)];
            using var fleet = new IdleWorkers($"http://{leader.Address}", workers, connections);
            using var mirror = new IdleWorkers($"http://127.0.0.1:{port}", workers, connections);
            await cluster.WaitForSessionsAsync(workers, cancellation);
            await Task.Delay(WarmUp, cancellation);
            var entriesBefore = await cluster.LastIndexAsync(cancellation);
            var cpu = new CpuShares(servers);
            await Task.Delay(measured, cancellation);

            var percent = cpu.PercentOfACore();
            var entries = await cluster.LastIndexAsync(cancellation) - entriesBefore;
            long[] kilobytes = [.. servers.Select((id, i) => (AnonymousOf(id) - before[i]) / workers >> 10)];
            await fleet.StopAsync();
            await mirror.StopAsync();
            harness.Print("fleet", new
            {
                workers,
                connections,
                log_entries = entries,
                cpu_percent_of_a_core = percent[0],
                bare_cpu_percent_of_a_core = percent[1],
                kb_per_worker = kilobytes[0],
                bare_kb_per_worker = kilobytes[1],
            });
            isWell &= entries == 0 && percent[0] <= maxCpu && percent[0] <= MaxCpuRatio * percent[1]
                && kilobytes[0] <= maxKilobytes;
        }

        return isWell;
    }

    private static long AnonymousOf(int process) => ProcessMemory.Of(process).Anonymous;
}
