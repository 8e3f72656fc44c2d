using Google.Protobuf.WellKnownTypes;
using Sched.Sdk;
using Sched.Tests.Simulator;
using Xunit;

namespace Sched.Tests.Simulation.World;

/// <summary>Tests where a backfill ends, and that it does not outlive its schedule.</summary>
public sealed class BackfillTests
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(10);

    [Theory]
    [InlineData("delete")]
    [InlineData("prune")]
    [InlineData("undo")]
    public void A_deleted_schedule_takes_only_its_own_backfills_with_it(string how) =>
        Simulator.World.Play(async script =>
        {
            var api = ApiOf(script);
            var (put, now) = await PutAsync(script, "d", "24h", set: "file");
            await PutAsync(script, "d2", "24h");
            foreach (var (name, id) in new[] { ("d", "a"), ("d", "b"), ("d2", "a") })
            {
                await api.BackfillScheduleAsync(NewBackfill(name, id, now.AddDays(-8), now.AddDays(-1)));
            }

            await script.WaitAsync(Pause);
            Task deletion = how switch
            {
                "delete" => api.DeleteSchedulesAsync(new() { Names = { "d" } }).ResponseAsync,
                "undo" => api.UndoScheduleChangesAsync(new() { Changes = { put.Change } }).ResponseAsync,
                _ => api.ApplyScheduleSetAsync(new() { Set = "file", Prune = { "d" } }).ResponseAsync,
            };
            await deletion;
            var ran = StartWorker(script);
            await script.WaitAsync(Pause);

            Assert.Equal(["d2", "d2/backfill-a"], await ListNamesAsync(script));
            Assert.Equal(7, ran.Count);
        });

    [Fact]
    public void A_backfill_that_races_with_the_delete_does_not_remain() => Simulator.World.Play(async script =>
    {
        var (_, now) = await PutAsync(script, "d", "24h");

        var delete = ApiOf(script).DeleteSchedulesAsync(new() { Names = { "d" } }).ResponseAsync;
        var backfill = ApiOf(script).BackfillScheduleAsync(NewBackfill("d", "a", now.AddDays(-7), now));
        var error = await Record.ExceptionAsync(() => backfill.ResponseAsync);
        await delete;

        Assert.True(error is null or SchedException { Reason: ErrorReasons.ScheduleNotFound });
        Assert.Empty(await ListNamesAsync(script));
    });

    [Fact]
    public void An_end_that_is_slightly_ahead_means_now_and_a_retry_is_a_duplicate() =>
        Simulator.World.Play(async script =>
        {
            var (_, now) = await PutAsync(script, "d", "10s");
            var ran = StartWorker(script);
            var request = NewBackfill("d", "a", now.AddSeconds(-30), now.AddSeconds(50));

            var tooFar = NewBackfill("d", "b", now.AddSeconds(-30), now.AddSeconds(70));
            var rejected = ApiOf(script).BackfillScheduleAsync(tooFar);
            var error = await Assert.ThrowsAnyAsync<SchedException>(() => rejected.ResponseAsync);
            for (var attempt = 0; attempt < 8; attempt++)
            {
                Assert.Equal("d/backfill-a", (await ApiOf(script).BackfillScheduleAsync(request)).Name);
                await script.WaitAsync(Pause);
            }

            Assert.Equal(ErrorReasons.InvalidField, error.Reason);
            Assert.Equal(3, ran.Count(time => time < now));
            Assert.Equal(ran.Distinct(), ran);
        });

    private static V1.ScheduleService.ScheduleServiceClient ApiOf(ScriptContext script) => new(script.Client.Invoker);

    private static V1.BackfillScheduleRequest NewBackfill(
        string name, string id, DateTimeOffset from, DateTimeOffset to) =>
        new() { Name = name, OperationId = id, From = from.ToTimestamp(), To = to.ToTimestamp() };

    // Puts a schedule that fires five seconds after the returned current time. A daily one is paused.
    private static async Task<(V1.ChangedSchedule Put, DateTimeOffset Now)> PutAsync(
        ScriptContext script, string name, string every, string set = "")
    {
        var preview = await ApiOf(script).PreviewScheduleAsync(new() { Times = new() { Every = { "1s" } } });
        var now = preview.Next[0].Due.ToDateTimeOffset().AddSeconds(-1);
        var spec = new V1.ScheduleSpec
        {
            Name = name,
            Set = set,
            Paused = every == "24h",
            Times = new() { Every = { every }, Phase = now.AddSeconds(5).ToTimestamp() },
            Job = new() { Type = "t" },
        };
        var response = await ApiOf(script).PutSchedulesAsync(
            new() { Schedules = { new V1.PutSchedule { Schedule = spec } } });
        return (response.Results[0].Changed, now);
    }

    private static List<DateTimeOffset> StartWorker(ScriptContext script)
    {
        var ran = new List<DateTimeOffset>();
        _ = new JobWorker(script.WorkerOptions, (job, _) =>
        {
            ran.Add(job.ScheduledFireTime!.Value);
            return ValueTask.FromResult(JobResult.Success());
        }).RunAsync(CancellationToken.None);
        return ran;
    }

    private static async Task<IEnumerable<string>> ListNamesAsync(ScriptContext script) =>
        (await ApiOf(script).ListSchedulesAsync(new())).Schedules
        .Select(static schedule => schedule.Spec.Name).Order(StringComparer.Ordinal);
}
