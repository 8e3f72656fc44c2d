using System.Diagnostics;
using System.Globalization;
using Sched.Sdk;
using Sched.Tests.Integration.Server;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Conformance;

/// <summary>
/// Measures concurrent single submissions with each client in turn, against three nodes with default settings. 'make
/// bench-clients' runs it; as a release check it only shows that every job arrives.
/// </summary>
[Trait("Category", "Packages")]
public sealed class ClientBenchmark
{
    private static readonly int Callers = Setting("SCHED_BENCH_CALLERS", 100);
    private static readonly int JobsPerCaller = Math.Max(1, Setting("SCHED_BENCH_JOBS", 1_000) / Callers);

    [Fact]
    public async Task Each_client_submits_jobs_concurrently()
    {
        using var cluster = new ScheddCluster(3) { ServesHttp = true };
        string[] members = [.. cluster.Nodes.SelectMany(static node => new[] { "--member", node.Membership })];
        RunningProgram[] nodes =
        [
            .. cluster.Nodes.Select(
                node => ScheddProcess.Start(node.Environment, [.. node.Identity, .. members, "--bootstrap"])),
        ];
        try
        {
            using var observer = ConformanceCluster.ClientOf(cluster);
            await ConformanceCluster.CreateNamespaceAsync(observer);
            Print($"{Callers * JobsPerCaller:N0} jobs from {Callers:N0} concurrent callers, after an equal warm-up:");
            foreach (var client in Driver.Clients)
            {
                using var driver = new Driver(client, cluster, "--submit-only");
                await MeasureAsync(driver);
            }

            foreach (var client in Driver.Clients)
            {
                var counts = await observer.CountAsync(
                    new JobFilter { Queue = client }, cancellationToken: TestContext.Current.CancellationToken);
                Assert.Equal(2L * Callers * JobsPerCaller, counts.Total);
            }
        }
        finally
        {
            Array.ForEach(nodes, static node => node.Dispose());
        }
    }

    private static async Task MeasureAsync(Driver driver)
    {
        var load = new { callers = Callers, jobsPerCaller = JobsPerCaller };
        await driver.CallAsync("load", load);
        var (cpuBefore, start) = (CpuTimeOf(driver), Stopwatch.GetTimestamp());
        await driver.CallAsync("load", load);
        var (elapsed, cpu) = (Stopwatch.GetElapsedTime(start), CpuTimeOf(driver) - cpuBefore);

        var jobs = Callers * JobsPerCaller;
        var (rate, microseconds) = (jobs / elapsed.TotalSeconds, cpu.TotalMicroseconds / jobs);
        Print($"{driver.Client,-6} {rate,8:N0} jobs/s {microseconds,6:N0} µs of client CPU per job");
    }

    private static TimeSpan CpuTimeOf(Driver driver)
    {
        using var process = Process.GetProcessById(driver.Process.Id);
        return process.TotalProcessorTime;
    }

    private static int Setting(string variable, int fallback) =>
        Environment.GetEnvironmentVariable(variable) is { } text
            ? int.Parse(text, CultureInfo.InvariantCulture)
            : fallback;

    private static void Print(string line) => TestContext.Current.TestOutputHelper!.WriteLine(line);
}
