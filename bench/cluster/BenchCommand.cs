using Sched.ClusterBench.Backlog;
using Sched.ClusterBench.Changes;
using Sched.ClusterBench.Isolation;
using Sched.ClusterBench.Peers;
using Sched.ClusterBench.Schedules;
using Sched.ClusterBench.TopOfTheHour;
using Sched.JepsenStyle;

namespace Sched.ClusterBench;

/// <summary>The benchmarks, one per subcommand.</summary>
internal static class BenchCommand
{
    private static readonly Dictionary<string, HarnessRunKind> Measurements = new(StringComparer.Ordinal)
    {
        ["submits"] = new(
            SubmitLoad.MeasureAsync,
            [
                "--endpoints", "--clients", "--block", "--secs", "--warm-secs", "--to", "--due-spread-secs",
                .. LoadKeys.OptionNames,
            ]),
        ["due"] = new(
            DueLoad.MeasureAsync,
            ["--endpoints", "--jobs", "--rate", "--flood", .. LoadKeys.OptionNames, .. DueWorkers.OptionNames]),
        ["spike"] = new(
            SpikeBenchmark.MeasureAsync,
            ["--jobs", "--with", "--settle-secs", .. LoadKeys.OptionNames, .. DueWorkers.OptionNames]),
        ["top-of-the-hour"] = new(TopOfTheHourBenchmark.MeasureAsync, TopOfTheHourBenchmark.OptionNames),
        ["sustained"] = new(
            SustainedBenchmark.MeasureAsync, "--rate", "--secs", "--window-secs", "--keys", "--due-within-secs",
            "--backup"),
        ["changes"] = new(ChangeBenchmark.MeasureAsync, ChangeBenchmark.OptionNames),
        ["failover"] = new(Failover.MeasureAsync, "--times"),
        ["startup"] = new(StartupBenchmark.MeasureAsync, "--times"),
        ["idle"] = new(IdleNodes.MeasureAsync, "--minutes"),
        ["fleet"] = new(IdleFleet.MeasureAsync, "--workers", "--secs"),
        ["tenants"] = new(TenantIsolationBenchmark.MeasureAsync, "--jobs", "--ready"),
        ["isolation"] = new(IsolationBenchmark.MeasureAsync, "--secs", "--rpcs", "--nodes"),
        ["keys"] = new(KeyLoad.MeasureAsync, "--keys", "--overrides", "--starts", "--part"),
        ["hold"] = new(ScheduleFootprintBenchmark.MeasureAsync, "--schedules"),
        ["schedules"] = new(ScheduleSpikeBenchmark.MeasureAsync, ["--schedules", .. DueWorkers.OptionNames]),
        ["dashboard"] = new(DashboardBenchmark.MeasureAsync, "--jobs", "--keys", "--schedules"),
        ["year"] = new(YearSoakTest.MeasureAsync, "--days"),
        ["backlog"] = new(BacklogBenchmark.MeasureAsync, BacklogBenchmark.OptionNames),
        ["waiting"] = new(WaitingJobs.MeasureAsync, "--jobs", "--fill-mins", "--spike"),
    };

    /// <summary>Starts the named benchmark. Returns null for an unknown name.</summary>
    public static Task<bool>? TryRun(string name, ReadOnlyMemory<string> words, CancellationToken cancellation) =>
        name == "compare" ? Comparison.MeasureAsync(words, cancellation)
        : name == NoisyTenant.CommandName ? NoisyTenant.RunAsync(cancellation)
        : Measurements.TryGetValue(name, out var kind) ? HarnessRun.RunAsync(kind, words, cancellation)
        : null;
}
