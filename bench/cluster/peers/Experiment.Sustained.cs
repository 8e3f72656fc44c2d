namespace Sched.ClusterBench.Peers;

// The sustained workload: an open loop of delayed jobs with keys, at a rate that the system can hold.
internal sealed partial class Experiment
{
    private const int SustainedKeys = 1_000;
    private const int MaxSustainedAttempts = 3;
    private const int SmokeJobsPerSecond = 50;
    private const int ProbeSeconds = 3;

    // Long enough that jobs take the path of delayed jobs, and short enough that waiting does not lower the throughput.
    private const int ProbeDueWithinMs = 100;

    private static readonly Metric HeldRate = new("held rate", Metric.Throughput.Unit, IsCharted: true);
    private static readonly Metric HeldP99 = new("p99 start latency at the held rate", "ms", IsCharted: true);
    private static readonly Metric HeldP50 = new("p50 start latency at the held rate", "ms");

    /// <summary>
    /// Measures the start latency for a minute, at a rate derived from the system's throughput. If the backlog grows,
    /// repeats the run at a lower rate. Reports a rate of zero if the system held no rate.
    /// </summary>
    public async Task<Measurement[]> SustainedAsync()
    {
        var load = new Submission(profile.MaxPendingSubmits) { Keys = SustainedKeys };
        var probe = load with { MaxSeconds = ProbeSeconds, DueWithinMs = ProbeDueWithinMs };
        var rate = isSmoke ? SmokeJobsPerSecond : SustainedRate.Below((await SaturateAsync(probe)).JobsPerSecond);
        for (var attempt = 0; attempt < (isSmoke ? 1 : MaxSustainedAttempts); attempt++)
        {
            if (await TryHoldAsync(load with { JobsPerSecond = rate }) is { } stats)
            {
                return stats;
            }

            await Console.Error.WriteLineAsync($"{profile.Name} did not hold {rate:N0} jobs/s.");
            rate = SustainedRate.Below(rate);
        }

        return [new(HeldRate, 0), new(HeldP99, double.PositiveInfinity), new(HeldP50, double.PositiveInfinity)];
    }

    // Returns null if the callers fell more than a second behind, or if the backlog of due jobs grew.
    private async Task<Measurement[]?> TryHoldAsync(Submission load)
    {
        // Jobs become due at the full rate only from the end of the longest delay until the last submission.
        var (dueWithinMs, measuredMs) = isSmoke ? (100, 300) : (10_000, 60_000);
        var totalMs = dueWithinMs + measuredMs;
        var planned = (int)((long)load.JobsPerSecond * totalMs / 1_000);
        var meter = new UsageMeter();
        var startMs = Now.ToUnixTimeMilliseconds();
        var jobs = await system.SubmitAsync(
            load with { DueWithinMs = dueWithinMs, MaxJobs = planned, MaxSeconds = (totalMs / 1_000.0) + 1 },
            cancellation);
        var (usage, starts) = await DrainAsync(jobs, meter, new DueWindow(startMs + dueWithinMs, startMs + totalMs));
        if (jobs < planned || SteadyState.IsBacklogGrowing(starts!.MediansMs))
        {
            return null;
        }

        return
        [
            new(HeldRate, load.JobsPerSecond), new(HeldP99, starts.P99Ms), new(HeldP50, starts.P50Ms), usage.Cpu(jobs),
        ];
    }
}
