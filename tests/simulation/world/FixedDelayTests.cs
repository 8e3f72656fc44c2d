using Google.Protobuf.WellKnownTypes;
using Sched.Sdk;
using Sched.Tests.Simulator;
using Sched.Tests.Simulator.Plan;
using Xunit;

namespace Sched.Tests.Simulation.World;

/// <summary>Tests schedules with a fixed delay, on a simulated cluster.</summary>
public sealed class FixedDelayTests
{
    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RunTime = TimeSpan.FromSeconds(25);
    private static readonly TimeSpan Slack = TimeSpan.FromMilliseconds(500);

    [Fact]
    public void The_first_run_is_immediate_and_each_other_follows_the_previous_end_whatever_its_outcome() =>
        Simulator.World.Play(async script =>
        {
            var created = script.Time.GetUtcNow();
            Assert.Null(await PutAsync(script, NewSpec()));

            var runs = await RunAsync(script, 4, static run => run == 2 ? JobResult.Fail("no") : JobResult.Success());

            Assert.InRange(runs[0].Start - created, TimeSpan.Zero, Slack);
            Assert.All(GapsOf(runs), static gap => Assert.InRange(gap, Delay, Delay + Slack));
        });

    [Fact]
    public void A_leader_change_at_the_end_of_a_run_neither_stops_nor_doubles_the_schedule() =>
        Simulator.World.Play(async script =>
        {
            Assert.Null(await PutAsync(script, NewSpec()));

            var runs = await RunAsync(script, 4, run =>
            {
                if (run == 2)
                {
                    script.InjectIntoLeader(FaultKind.CrashNode);
                }

                return JobResult.Success();
            });

            Assert.All(GapsOf(runs), static gap => Assert.InRange(gap, Delay, 2 * Delay));
        });

    [Fact]
    public void Nothing_is_caught_up_after_a_pause() => Simulator.World.Play(async script =>
    {
        var spec = NewSpec();
        spec.Paused = true;
        Assert.Null(await PutAsync(script, spec));
        await script.WaitAsync(10 * Delay);
        await script.Client.Schedules.ResumeAsync("s", catchUp: true);

        var runs = await RunAsync(script, 2, static _ => JobResult.Success());

        Assert.InRange(Assert.Single(GapsOf(runs)), Delay, Delay + Slack);
        var schedule = await SchedulesOf(script).GetScheduleAsync(new() { Name = "s" });
        Assert.Equal(V1.OccurrenceOutcome.Fired, Assert.Single(schedule.Totals).Outcome);
    });

    [Fact]
    public void Runs_are_due_only_between_the_start_and_the_end() => Simulator.World.Play(async script =>
    {
        var (spec, start) = (NewSpec(), script.Time.GetUtcNow().AddMinutes(1));
        (spec.Times.Start, spec.Times.End) = (start.ToTimestamp(), (start + RunTime).ToTimestamp());
        Assert.Null(await PutAsync(script, spec));

        var run = Assert.Single(await RunAsync(script, 1, static _ => JobResult.Success()));
        await script.WaitAsync(Slack);

        Assert.InRange(run.Start, start, start + Slack);
        var schedule = await SchedulesOf(script).GetScheduleAsync(new() { Name = "s" });
        Assert.Equal(V1.ScheduleState.Completed, schedule.State);
    });

    [Fact]
    public void Options_without_an_effect_are_rejected_but_the_stored_definition_is_accepted() =>
        Simulator.World.Play(async script =>
        {
            var minute = Duration.FromTimeSpan(TimeSpan.FromMinutes(1));
            Action<V1.ScheduleSpec>[] changes =
            [
                static spec => spec.Times.Cron.Add("@daily"), static spec => spec.Times.Exclude.Add("2030-01-01"),
                static spec => spec.Times.FixedDelay = "soon", static spec => spec.Times.FixedDelay = "1ms",
                static spec => spec.Times.Phase = new(), static spec => spec.Times.DstGap = V1.DstGapPolicy.Skip,
                static spec => spec.Times.DstRepeat = V1.DstRepeatPolicy.Both,
                static spec => spec.Policy.Overlap = V1.Overlap.BufferOne, static spec => spec.Policy.CatchUp = true,
                static spec => spec.Policy.MaxConcurrency = 2, static spec => spec.Policy.Misfire = V1.Misfire.All,
                static spec => spec.Policy.MaxMissed = 1, spec => spec.Policy.MisfireThreshold = minute,
                spec => spec.Policy.CatchupWindow = minute, spec => spec.Policy.MissedInterval = minute,
                spec => spec.Policy.Jitter = minute,
            ];
            foreach (var change in changes)
            {
                var spec = NewSpec();
                change(spec);
                Assert.Equal(ErrorReasons.InvalidField, (await PutAsync(script, spec))?.Reason);
            }

            Assert.Null(await PutAsync(script, NewSpec()));
            var stored = await SchedulesOf(script).GetScheduleAsync(new() { Name = "s" });
            Assert.Null(await PutAsync(script, stored.Spec));
            var now = script.Time.GetUtcNow();
            var backfill = await Assert.ThrowsAsync<SchedException>(
                () => script.Client.Schedules.BackfillAsync(
                    "s", now.AddHours(-2), now.AddHours(-1), cancellationToken: CancellationToken.None));
            Assert.Equal(ErrorReasons.InvalidField, backfill.Reason);
        });

    private static V1.ScheduleSpec NewSpec() =>
        new() { Name = "s", Times = new() { FixedDelay = "10s" }, Policy = new(), Job = new() { Type = "t" } };

    private static V1.ScheduleService.ScheduleServiceClient SchedulesOf(ScriptContext script) =>
        new(script.Client.Invoker);

    private static async Task<V1.ItemError?> PutAsync(ScriptContext script, V1.ScheduleSpec spec) =>
        (await SchedulesOf(script).PutSchedulesAsync(new() { Schedules = { new V1.PutSchedule { Schedule = spec } } }))
        .Results[0].Error;

    private static IEnumerable<TimeSpan> GapsOf(List<(DateTimeOffset Start, DateTimeOffset End)> runs) =>
        runs.Zip(runs.Skip(1), static (run, next) => next.Start - run.End);

    // Runs a worker with several slots until the given number of handlers have finished.
    private static async Task<List<(DateTimeOffset Start, DateTimeOffset End)>> RunAsync(
        ScriptContext script, int count, Func<int, JobResult> resultOf)
    {
        var (runs, done) = (new List<(DateTimeOffset, DateTimeOffset)>(), new TaskCompletionSource());
        _ = new JobWorker(script.WorkerOptions with { Slots = 4 }, async (_, _) =>
        {
            var start = script.Time.GetUtcNow();
            await script.WaitAsync(RunTime);
            runs.Add((start, script.Time.GetUtcNow()));
            if (runs.Count == count)
            {
                done.SetResult();
            }

            return resultOf(runs.Count);
        }).RunAsync(CancellationToken.None);
        await done.Task;
        return runs;
    }
}
