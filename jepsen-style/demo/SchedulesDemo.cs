using Sched.JepsenStyle.Cluster;
using Sched.JepsenStyle.Workers;
using Spectre.Console;

namespace Sched.JepsenStyle.Demo;

/// <summary>
/// Runs schedules for a fixed period and repeatedly kills the leader just after a schedule has fired, while its next
/// occurrences are being planned, proposed or committed.
/// </summary>
internal sealed class SchedulesDemo(HarnessRun harness, LocalCluster cluster)
{
    // The time between two kills, which is enough for an election and a restart of the killed node.
    private const int SecondsPerKill = 5;

    // The time until the schedules start firing. All of them must be created within this time.
    private static readonly TimeSpan Lead = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan EndTimeout = TimeSpan.FromSeconds(60);

    // The handler runs longer than the interval of some schedules, so that their runs overlap and the overlap policies
    // are exercised.
    private static readonly WorkerPlan Workers = new()
    {
        Workers = 2,
        Queue = "ticks",
        Slots = 64,
        HandlerTime = TimeSpan.FromMilliseconds(2_200),
    };

    public static async Task<bool> TellAsync(HarnessRun harness, CancellationToken cancellation)
    {
        var kills = harness.Options.Number("--kills", 2, 0, 1_000);
        var seconds = Math.Max(harness.Options.Number("--secs", 60, 10, 86_400), kills * SecondsPerKill);
        var copies = harness.Options.Number("--copies", 5, 1, 1_000);
        var cluster = await harness.StartThreeAsync(cancellation);
        var outcome = await new SchedulesDemo(harness, cluster).RunAsync(
            copies, TimeSpan.FromSeconds(seconds), kills, cancellation);
        AnsiConsole.Write(outcome.ToTable());
        harness.Print("schedules", outcome.Total);
        return outcome.Holds;
    }

    private async Task<SchedulesCheckResult> RunAsync(
        int copies, TimeSpan length, int kills, CancellationToken cancellation)
    {
        using var workers = new WorkerProcesses(Workers, string.Join(',', cluster.Endpoints), harness.Directory);
        workers.StartAll();
        await cluster.WaitForSessionsAsync(Workers.Workers, cancellation);
        using var client = cluster.NewClient();
        var start = WallClock.NextSecond(TimeProvider.System.GetUtcNow() + Lead);
        var schedules = TimedSchedule.Mix(Workers.Queue, copies, start, start + length);
        await client.PutAllAsync(schedules.Select(static schedule => schedule.Request), cancellation);
        harness.Say($"Three nodes, two workers, {schedules.Count} schedules that fire for {length.TotalSeconds} s.");
        for (var kill = 0; kill < kills; kill++)
        {
            await KillLeaderAsync(start + ((kill + 0.5) / kills * length), kill, cancellation);
        }

        var ended = await TimedSchedule.WaitForEndAsync(client, schedules, start + length + EndTimeout, cancellation);
        await workers.StopAllAsync();
        var runs = OccurrenceRun.Parse(workers.ReadLogs().Values.SelectMany(static log => log));
        return SchedulesCheckResult.Of(schedules, ended, runs);
    }

    // Kills the leader a few milliseconds after an occurrence. Each kill uses a different delay, so that it interrupts
    // a different stage of planning the next occurrences.
    private async Task KillLeaderAsync(DateTimeOffset about, int kill, CancellationToken cancellation)
    {
        const int MomentsMs = 40;
        var leader = await cluster.FindLeaderAsync(cancellation);
        var moment = WallClock.NextSecond(about) + TimeSpan.FromMilliseconds(kill * 7 % MomentsMs);
        await WallClock.UntilAsync(moment.ToUnixTimeMilliseconds() * WallClock.UsPerMs, cancellation);
        await leader.KillAsync();
        var next = await cluster.FindLeaderAsync(cancellation);
        cluster.Restart(leader);
        harness.Say(
            $"Killed leader {leader.Name} {moment.Millisecond} ms after an occurrence; {next.Name} took over.");
    }
}
