using Sched.JepsenStyle.Workers;
using Sched.Tests.BlackBox;

namespace Sched.JepsenStyle.Demo;

/// <summary>
/// Kills workers mid-job, one at a time. All guarantees must hold, and a dead worker's jobs must restart soon after
/// their leases expire.
/// </summary>
internal static class KillsDemo
{
    // The load keeps only half of the slots busy, so that a dead worker's jobs do not have to wait for a free slot.
    private const int Slots = 8;
    private const double SlotsBusy = 0.5;

    // The minimum number of kills for checking the restart latency. Shorter runs skip that check, because a busy
    // machine could skew so few samples.
    private const int KillsToCheckTimes = 100;

    private static readonly TimeSpan HandlerTime = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan FirstKill = TimeSpan.FromSeconds(5);

    // The pause between kills. It allows for starting a replacement worker, which takes almost a second of CPU time.
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1.5);

    // How far the median restart latency may exceed the session TTL. A session expires TTL + 1% + 1 s after its last
    // keep-alive, and its jobs then wait for their retry backoff.
    private static readonly TimeSpan MedianOverTtl = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan NearlyAllOverTtl = TimeSpan.FromSeconds(3);

    public static async Task<bool> TellAsync(HarnessRun harness, CancellationToken cancellation)
    {
        var kills = harness.Options.Number("--kills", 200, 1, 100_000);
        var plan = new WorkerPlan
        {
            Workers = harness.Options.Number("--workers", Math.Clamp(kills, 2, 20), 2, 200),
            Queue = "kills",
            Slots = Slots,
            HandlerTime = HandlerTime,
            Ttl = TimeSpan.FromSeconds(harness.Options.Number("--ttl-secs", 3, 3, 60)),
        };
        var cluster = await harness.StartThreeAsync(cancellation);
        using var client = cluster.NewClient();
        using var jobs = new WatchedJobs(harness, cluster, plan);
        await jobs.StartWorkersAsync(cancellation);

        var startUs = WallClock.NowUs() / WallClock.UsPerMs * WallClock.UsPerMs;
        var stepMs = (long)(HandlerTime / (plan.Workers * Slots * SlotsBusy)).TotalMilliseconds;
        var count = (int)((FirstKill + (Pause * kills)).TotalMilliseconds / stepMs);
        await jobs.SubmitAsync(
            Enumerable.Range(0, count).Select(number => startUs + (number * stepMs * WallClock.UsPerMs)), cancellation);
        var term = (await client.ReadClusterAsync(cancellation)).Term;
        var deathsUs = await KillAsync(harness, jobs.Workers, plan.Workers, kills, startUs, cancellation);
        var promises = await jobs.FinishAsync((3 * plan.Ttl) + TimeSpan.FromSeconds(60), cancellation);
        var (reruns, p50, p99, _) = StartLatency.SinceDeath(new Observations(jobs.History), deathsUs);
        var elections = (await client.ReadClusterAsync(cancellation)).Term - term;
        harness.Print("kills", new { kills, reruns, RerunP50Ms = p50, RerunP99Ms = p99, elections, promises });
        return promises.Holds && (kills < KillsToCheckTimes
            || (p50 <= (plan.Ttl + MedianOverTtl).TotalMilliseconds
                && p99 <= (plan.Ttl + NearlyAllOverTtl).TotalMilliseconds));
    }

    /// <summary>Kills and replaces workers round-robin. Returns the kill times by worker name.</summary>
    private static async Task<Dictionary<string, long>> KillAsync(
        HarnessRun harness, WorkerProcesses workers, int count, int kills, long startUs, CancellationToken cancellation)
    {
        var deathsUs = new Dictionary<string, long>(StringComparer.Ordinal);
        for (var kill = 0; kill < kills; kill++)
        {
            await WallClock.UntilAsync(startUs + (long)(FirstKill + (Pause * kill)).TotalMicroseconds, cancellation);
            var victim = kill % count;
            deathsUs.Add(workers.NameOf(victim), WallClock.NowUs());
            await workers.KillAsync(victim);
            workers.Start(victim);
            if ((kill + 1) % 20 == 0)
            {
                harness.Say($"Killed {kill + 1} of {kills} workers with SIGKILL.");
            }
        }

        return deathsUs;
    }
}
