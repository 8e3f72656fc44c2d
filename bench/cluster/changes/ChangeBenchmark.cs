using System.Diagnostics;
using Sched.ClusterBench.Isolation;
using Sched.JepsenStyle;
using Sched.JepsenStyle.Cluster;
using Sched.Sdk;

namespace Sched.ClusterBench.Changes;

/// <summary>
/// Measures callers that change waiting jobs one at a time, while another tenant runs immediate jobs. bench/README.md
/// describes the method.
/// </summary>
internal sealed class ChangeBenchmark(HarnessRun harness)
{
    public static readonly string[] OptionNames =
        ["--jobs", "--clients", "--secs", "--warm-secs", "--operations", "--disk", "--coalesce"];

    private const int OtherTenantJobsPerSecond = 100;
    private const long MemoryBytes = 2L << 30;

    // More than the 64 MB that a small store keeps in memory.
    private const int PaddingJobs = 120_000;

    private readonly int _jobs = harness.Options.Number("--jobs", 400_000, 1_000, 5_000_000);
    private readonly int _clients = harness.Options.Number("--clients", 64, 1, 4_096);
    private readonly TimeSpan _measured = TimeSpan.FromSeconds(harness.Options.Number("--secs", 6, 1, 3_600));
    private readonly TimeSpan _warmUp = TimeSpan.FromSeconds(harness.Options.Number("--warm-secs", 8, 1, 3_600));
    private readonly string[] _operations = SelectOperations(harness.Options.Text("--operations"));

    private readonly bool _isLimited = harness.Options.Text("--disk") switch
    {
        null or "local" => false,
        "limited" => true,
        var other => throw new UsageException($"--disk is '{other}'. Use local or limited."),
    };

    public static Task<bool> MeasureAsync(HarnessRun harness, CancellationToken cancellation) =>
        new ChangeBenchmark(harness).RunAsync(cancellation);

    private static string[] SelectOperations(string? list)
    {
        var names = list?.Split(',') ?? ChangeLoad.Operations;
        return names.Except(ChangeLoad.Operations).FirstOrDefault() is { } unknown
            ? throw new UsageException(
                $"--operations contains '{unknown}'. Use {string.Join(", ", ChangeLoad.Operations)}.")
            : [.. names.Distinct()];
    }

    private static DiskReads[] CountReads(LocalCluster cluster) =>
        [.. cluster.Nodes.Select(static node => node.Disk?.CountReads()).OfType<DiskReads>()];

    private async Task<bool> RunAsync(CancellationToken cancellation)
    {
        var coalesces = harness.Options.Number("--coalesce", 1, 0, 1) == 1;
        var cluster = await (_isLimited
            ? harness.StartOnLimitedDisksAsync(MemoryBytes, _jobs, cancellation)
            : harness.StartThreeAsync(cancellation));
        using var admin = cluster.NewClient();
        await admin.PutNamespaceAsync(QuietTenant.Namespace, cancellation: cancellation);
        var token = _isLimited ? await cluster.CreateTokenAsync(V1.Role.App, "default") : null;
        var quietToken = _isLimited ? await cluster.CreateTokenAsync(V1.Role.App, QuietTenant.Namespace) : null;
        using var client = new SchedClient(cluster.ClientOptions with { Token = token });
        await using var quiet = new QuietTenant(
            cluster.ClientOptions with { Token = quietToken, Namespace = QuietTenant.Namespace },
            cluster.WorkerOptions with { Token = quietToken }, OtherTenantJobsPerSecond);
        var load = new ChangeLoad(client, _jobs, coalesces);
        await load.SubmitAsync(_isLimited ? PaddingJobs : 0, cancellation);
        var isWell = true;
        foreach (var operation in _operations)
        {
            isWell &= await MeasureOperationAsync(cluster, quiet, load, operation, cancellation);
        }

        return isWell;
    }

    private async Task<bool> MeasureOperationAsync(
        LocalCluster cluster, QuietTenant quiet, ChangeLoad load, string operation, CancellationToken cancellation)
    {
        var warmUpCalls = ..(load.JobsPerOperation / 2);
        await quiet.RunUntilAsync(CallAsync(load, operation, warmUpCalls, _warmUp, cancellation), cancellation);
        Array.ForEach(cluster.Nodes, static node => node.Disk?.EvictPageCache());

        var (start, readsBefore) = (Stopwatch.GetTimestamp(), CountReads(cluster));
        var calling = CallAsync(load, operation, warmUpCalls.End.., _measured, cancellation);
        var starting = quiet.RunUntilAsync(calling, cancellation);
        var timesUs = await calling;
        var seconds = Stopwatch.GetElapsedTime(start).TotalSeconds;
        DiskReads[] reads = [.. CountReads(cluster).Zip(readsBefore, static (now, before) => now.Since(before))];
        using var admin = cluster.NewClient();
        var members = (await admin.ReadClusterAsync(cancellation)).Members;
        var starts = await starting;
        harness.Print("changes", new
        {
            operation,
            calls_per_s = Math.Round(timesUs.Length / seconds),
            p50_ms = Percentile.Ms(timesUs, 50),
            p99_ms = Percentile.Ms(timesUs, 99),
            other_tenant = starts,
            reads_per_s = Array.ConvertAll(reads, node => Math.Round(node.Count / seconds)),
            read_mb_per_s = Array.ConvertAll(reads, node => Math.Round(node.Bytes / seconds / 1e6)),
            unapplied_entries = members.Select(static member => member.CommitIndex - member.AppliedIndex).ToArray(),
        });
        return starts is { NotStarted: 0, LostLeases: 0 };
    }

    // Makes the calls in a range until the time is up. Returns their sorted latencies.
    private async Task<long[]> CallAsync(
        ChangeLoad load, string operation, Range calls, TimeSpan limit, CancellationToken cancellation)
    {
        var (first, count) = calls.GetOffsetAndLength(load.JobsPerOperation);
        var (start, taken) = (Stopwatch.GetTimestamp(), 0);
        var callers = await Task.WhenAll(Enumerable.Range(0, _clients).Select(async _ =>
        {
            var timesUs = new List<long>();
            while (Stopwatch.GetElapsedTime(start) < limit && Interlocked.Increment(ref taken) is var n && n <= count)
            {
                var calledAt = Stopwatch.GetTimestamp();
                await load.CallAsync(operation, first + n - 1, cancellation);
                timesUs.Add((long)Stopwatch.GetElapsedTime(calledAt).TotalMicroseconds);
            }

            return timesUs;
        }));
        return [.. callers.SelectMany(static timesUs => timesUs).Order()];
    }
}
