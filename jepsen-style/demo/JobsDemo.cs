using Sched.JepsenStyle.Cluster;
using Sched.JepsenStyle.Workers;
using Sched.Sdk;
using Sched.Tests.BlackBox;

namespace Sched.JepsenStyle.Demo;

/// <summary>
/// The default demo: a spike of jobs, then a steady load alongside recurring schedules. During the steady load the
/// leader and a worker are killed and restarted.
/// </summary>
internal sealed class JobsDemo(HarnessRun harness, LocalCluster cluster, WatchedJobs jobs)
{
    // The rate of small submits that probe the cluster's availability. The longest gap between their responses is
    // reported as the downtime.
    private const int ProbesPerSecond = 100;

    // The time until the first job of a phase is due. It is long enough to submit all jobs of that phase.
    private static readonly TimeSpan Lead = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan SteadyLoad = TimeSpan.FromSeconds(16);
    private static readonly TimeSpan LeaderKillAt = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan WorkerKillAt = TimeSpan.FromSeconds(11);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private static readonly WorkerPlan Workers = new()
    {
        Workers = 3,
        Queue = "demo",
        Slots = 64,
        HandlerTime = TimeSpan.FromMilliseconds(5),
    };

    public static async Task<bool> TellAsync(HarnessRun harness, CancellationToken cancellation)
    {
        var cluster = await harness.StartThreeAsync(cancellation);
        using var jobs = new WatchedJobs(harness, cluster, Workers);
        await jobs.StartWorkersAsync(cancellation);
        var report = await new JobsDemo(harness, cluster, jobs).RunAsync(cancellation);
        report.Print();
        return report.Holds;
    }

    private async Task<JobsReport> RunAsync(CancellationToken cancellation)
    {
        var spikeUs = await RunSpikeAsync(cancellation);

        using var client = cluster.NewClient();
        var start = WallClock.NextSecond(TimeProvider.System.GetUtcNow() + Lead - TimeSpan.FromSeconds(1));
        var schedules = await StartSteadyLoadAsync(client, start, cancellation);
        using var probes = new OpenLoopLoad(cluster.Endpoints, ProbesPerSecond);
        var probing = probes.RunAsync(start + SteadyLoad, cancellation);
        var killedUs = await KillAndRestartAsync(start, cancellation);
        await probing;
        var ended = await TimedSchedule.WaitForEndAsync(client, schedules, start + Timeout, cancellation);
        var result = await jobs.FinishAsync(Timeout, cancellation);
        var seen = new Observations(jobs.History);
        var lines = jobs.Workers.ReadLogs().Values.SelectMany(static log => log);
        long[] answersUs = [.. probes.Submits.Select(static probe => WallClock.UsOf(probe.At) + probe.Us).Order()];
        return new JobsReport(
            result, SchedulesCheckResult.Of(schedules, ended, OccurrenceRun.Parse(lines)).Total,
            LeaderlessUs: answersUs.Zip(answersUs.Skip(1), static (one, next) => next - one).DefaultIfEmpty().Max(),
            Normal: StartLatency.SinceDue(seen, dueUs => dueUs > spikeUs && dueUs < killedUs),
            Failover: StartLatency.SinceDue(seen, dueUs => dueUs >= killedUs),
            Spike: StartLatency.SinceDue(seen, dueUs => dueUs == spikeUs));
    }

    /// <returns>The due time of the spike, in microseconds.</returns>
    private async Task<long> RunSpikeAsync(CancellationToken cancellation)
    {
        var count = harness.Options.Number("--spike", 20_000, 1, 1_000_000);
        var dueUs = WholeMs(TimeProvider.System.GetUtcNow() + Lead);
        await jobs.SubmitAsync(Enumerable.Repeat(dueUs, count), cancellation);
        harness.Say($"Submitted {count:N0} jobs that are all due at the same time.");
        await jobs.DrainAsync(Timeout, cancellation);
        harness.Say("The workers have drained the spike.");
        return dueUs;
    }

    private async Task<IReadOnlyList<TimedSchedule>> StartSteadyLoadAsync(
        SchedClient client, DateTimeOffset start, CancellationToken cancellation)
    {
        var count = harness.Options.Number("--jobs", 16_000, 1, 1_000_000);
        var schedules = TimedSchedule.Few(Workers.Queue, start, start + SteadyLoad);
        await client.PutAllAsync(schedules.Select(static schedule => schedule.Request), cancellation);
        harness.Say($"Created {schedules.Count} schedules: {string.Join("; ", schedules.Select(each => each.Kind))}.");
        await jobs.SubmitAsync(
            Enumerable.Range(0, count).Select(number => WholeMs(start + (SteadyLoad * number / count))), cancellation);
        harness.Say($"Submitted {count:N0} delayed jobs: {count / SteadyLoad.TotalSeconds:N0} are due each second.");
        return schedules;
    }

    /// <returns>When the leader was killed, in microseconds.</returns>
    private async Task<long> KillAndRestartAsync(DateTimeOffset start, CancellationToken cancellation)
    {
        await WallClock.UntilAsync(WallClock.UsOf(start + LeaderKillAt), cancellation);
        var leader = await cluster.FindLeaderAsync(cancellation);
        var killedUs = WallClock.NowUs();
        await leader.KillAsync();
        harness.Say($"Killed the leader, node {leader.Name}, with SIGKILL.");
        harness.Say($"Node {(await cluster.FindLeaderAsync(cancellation)).Name} is the new leader.");

        await WallClock.UntilAsync(WallClock.UsOf(start + WorkerKillAt), cancellation);
        await jobs.Workers.KillAsync(0);
        harness.Say($"Killed worker {jobs.Workers.NameOf(0)} with SIGKILL.");
        cluster.Restart(leader);
        jobs.Workers.Start(0);
        harness.Say($"Restarted node {leader.Name} and the worker.");
        return killedUs;
    }

    // Truncates a time to whole milliseconds, the resolution of due times, and returns it in Unix microseconds.
    private static long WholeMs(DateTimeOffset time) => time.ToUnixTimeMilliseconds() * WallClock.UsPerMs;
}
