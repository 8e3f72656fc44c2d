using Sched.JepsenStyle;
using Sched.JepsenStyle.Cluster;

namespace Sched.ClusterBench;

/// <summary>
/// Measures three new nodes that accept and run jobs at a constant rate: the cold start, the warm latency and the cost
/// per job. A window's latencies are those of the jobs planned in it, so the windows are printed after the run.
/// </summary>
internal sealed class SustainedBenchmark(HarnessRun harness)
{
    private const int MaxJobs = 100_000_000;

    // The lead gives the workers time to connect.
    private static readonly DueWorkers Workers =
        new() { Lead = TimeSpan.FromSeconds(3), Limit = TimeSpan.FromMinutes(1) };

    private readonly int _rate = harness.Options.Number("--rate", 10_000, 1, 100_000);
    private readonly int _secs = harness.Options.Number("--secs", 60, 1, 86_400);
    private readonly int _windowSecs = harness.Options.Number("--window-secs", 10, 1, 3_600);
    private readonly int _keys = harness.Options.Number("--keys", 0, 0, 1_000_000);
    private readonly int _dueWithinSecs = harness.Options.Number("--due-within-secs", 0, 0, 3_600);
    private readonly bool _hasBackup = harness.Options.Number("--backup", 0, 0, 1) == 1;

    public static Task<bool> MeasureAsync(HarnessRun harness, CancellationToken cancellation) =>
        new SustainedBenchmark(harness).RunAsync(cancellation);

    private async Task<bool> RunAsync(CancellationToken cancellation)
    {
        var jobs = (long)_rate * _secs;
        if (jobs > MaxJobs)
        {
            throw new UsageException($"{jobs:N0} jobs exceed the limit of {MaxJobs:N0}: lower --rate or --secs.");
        }

        var cluster = await harness.StartThreeAsync(cancellation);
        var leader = await cluster.FindLeaderAsync(cancellation);
        using var backup = _hasBackup
            ? new MeasuredBackup(Path.Combine(harness.Directory, $"repository-{Guid.NewGuid():N}"), cluster.Endpoints)
            : null;
        await (backup?.WaitForBaseAsync() ?? Task.CompletedTask);
        NodeMeter[] meters =
            [.. cluster.Nodes.OrderBy(node => node != leader).Select(static node => new NodeMeter(node))];
        var first = TimeProvider.System.GetUtcNow() + Workers.Lead;
        var recorder = new StartTimeRecorder(first, TimeSpan.FromSeconds(1) / _rate, (int)jobs)
        {
            DueWithin = TimeSpan.FromSeconds(_dueWithinSecs),
        };
        var due = new DueLoad(cluster.Endpoints, Workers);
        var load = new SustainedLoad(recorder, due.Queue, _keys);
        var sampling = SampleAsync(meters, recorder, cancellation);
        var submitting = load.RunAsync(cluster.Endpoints, cancellation);
        await due.WorkAsync(recorder, cancellation);
        await submitting;
        var samples = await sampling;
        var final = Sample.Of(meters, _secs);

        foreach (var (from, to) in samples.Zip(samples.Skip(1)))
        {
            PrintWindow(load, from, to);
        }

        PrintSummary(load, recorder, samples, final);
        if (backup is not null)
        {
            harness.Print("sustained-backup", backup.Measure(jobs));
        }

        return recorder.IsWhole && load.Failed == 0 && recorder.Doubles == 0;
    }

    // Samples the nodes at the start of the load and at the end of each window.
    private async Task<List<Sample>> SampleAsync(
        NodeMeter[] meters, StartTimeRecorder recorder, CancellationToken cancellation)
    {
        List<Sample> samples = [];
        foreach (var second in Enumerable.Range(0, _secs + 1).Where(each => each % _windowSecs == 0 || each == _secs))
        {
            var wait = recorder.PlannedOf(second * _rate) - TimeProvider.System.GetUtcNow();
            await Task.Delay(wait > TimeSpan.Zero ? wait : TimeSpan.Zero, cancellation);
            samples.Add(Sample.Of(meters, second));
        }

        return samples;
    }

    private void PrintWindow(SustainedLoad load, Sample from, Sample to) => harness.Print("sustained-window", new
    {
        from_s = from.Second,
        to_s = to.Second,
        submit_ms = Latency.Of(load.SubmitsUs(JobsOf(from.Second, to.Second))),
        start_ms = Latency.Of(load.StartsUs(JobsOf(from.Second, to.Second))),
        cpu_s = to.Since(from, static node => node.Cpu.TotalSeconds).Select(static cpu => Math.Round(cpu, 2)).ToArray(),
        rss_mb = to.Nodes.Select(static node => node.ResidentBytes >> 20).ToArray(),
        disk_mb = to.Nodes.Select(static node => node.DiskBytes >> 20).ToArray(),
        context_switches = to.Since(from, static node => node.ContextSwitches),
    });

    private void PrintSummary(SustainedLoad load, StartTimeRecorder recorder, List<Sample> samples, Sample final)
    {
        // Jobs become due at the full rate only after the longest delay has passed.
        var caughtUp = SteadyState.FindCaughtUp(LatenessMs(50));
        var warmFrom = caughtUp is { } second
            ? SteadyState.FindStable(LatenessMs(99), Math.Max(second, _dueWithinSecs))
            : null;
        var cold = JobsOf(0, Math.Max(1, warmFrom ?? _secs));
        var warm = JobsOf(warmFrom ?? _secs, _secs);
        var firstWarm = samples.Find(sample => sample.Second >= warmFrom && sample.Second < _secs);
        harness.Print("sustained", new
        {
            rate = _rate,
            secs = _secs,
            keys = _keys,
            due_within_secs = _dueWithinSecs,
            cold_max_ms = Math.Max(Percentile.Ms(load.SubmitsUs(cold), 100), Percentile.Ms(load.StartsUs(cold), 100)),
            caught_up_s = caughtUp,
            warm_from_s = warmFrom,
            warm_submit_ms = Latency.Of(load.SubmitsUs(warm)),
            warm_start_ms = Latency.Of(load.StartsUs(warm)),
            warm_per_job = firstWarm is null ? null : CostOf(firstWarm, samples[^1]),
            overall_per_job = CostOf(samples[0], final),
            failed = load.Failed,
            lost = load.CountLost(),
            duplicates = recorder.Doubles,
            early = recorder.Early,
        });

        double[] LatenessMs(int percent) =>
            [.. Enumerable.Range(0, _secs).Select(each => load.LatenessMs(JobsOf(each, each + 1), percent))];
    }

    private Range JobsOf(int fromSecond, int toSecond) => new(fromSecond * _rate, toSecond * _rate);

    private Cost CostOf(Sample from, Sample to)
    {
        var jobs = (to.Second - from.Second) * _rate;
        return new Cost(
            Math.Round(to.Since(from, static node => node.Cpu.TotalMilliseconds).Sum() / jobs, 4),
            Math.Round(to.Since(from, static node => node.ContextSwitches).Sum() / jobs, 2));
    }

    /// <summary>The cost of one job, summed over the nodes.</summary>
    private sealed record Cost(double CpuMs, double ContextSwitches);

    private sealed record Latency(double P50, double P99, double Max)
    {
        public static Latency? Of(long[] sortedUs) => sortedUs.Length == 0
            ? null
            : new Latency(Percentile.Ms(sortedUs, 50), Percentile.Ms(sortedUs, 99), Percentile.Ms(sortedUs, 100));
    }

    /// <summary>The usage of each node, the initial leader first, after this many seconds of load.</summary>
    private sealed record Sample(int Second, NodeUsage[] Nodes)
    {
        public static Sample Of(NodeMeter[] meters, int second) =>
            new(second, [.. meters.Select(static meter => meter.Read())]);

        public double[] Since(Sample earlier, Func<NodeUsage, double> counter) =>
            [.. Nodes.Zip(earlier.Nodes, (now, before) => counter(now) - counter(before))];
    }
}
