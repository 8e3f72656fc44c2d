using System.Text;
using Google.Protobuf;
using Sched.Sdk;
using Sched.Tests.Simulator;
using Sched.Tests.Simulator.Plan;
using Xunit;

namespace Sched.Tests.Simulation.World;

/// <summary>Tests schedules without times, and triggers with their own payload, on a simulated cluster.</summary>
public sealed class ManualScheduleTests
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(10);

    [Fact]
    public void An_override_reaches_only_its_own_run_and_survives_a_requeue() => Simulator.World.Play(async script =>
    {
        var seen = new List<string>();
        _ = new JobWorker(script.WorkerOptions, (job, _) =>
        {
            seen.Add(Encoding.UTF8.GetString(job.Payload.Span));
            return ValueTask.FromResult(seen.Count == 1 ? JobResult.Fail("no") : JobResult.Success());
        }).RunAsync(CancellationToken.None);
        Assert.Null(await PutAsync(script, NewSpec()));
        await script.WaitAsync(Pause);
        Assert.Empty(seen);

        var run = await TriggerAsync(script, "1", "own");
        await script.WaitAsync(Pause);
        await script.Client.RequeueAsync(run.Id);
        foreach (var (operation, payload) in new[] { ("2", ""), ("3", null) })
        {
            await script.WaitAsync(Pause);
            await TriggerAsync(script, operation, payload);
        }

        await script.WaitAsync(Pause);
        Assert.Equal(["own", "own", "next", "", "next", "stored", "next"], seen);
        var schedule = await ApiOf(script).GetScheduleAsync(new() { Name = "s" });
        Assert.Equal((V1.ScheduleState.Active, 0), (schedule.State, schedule.Next.Count));
        Assert.True((await ApiOf(script).CheckScheduleAsync(new() { Name = "s" })).WillRun);
    });

    [Fact]
    public void A_repeated_trigger_is_one_run_and_one_audit_event_after_a_leader_change() =>
        Simulator.World.Play(async script =>
        {
            Assert.Null(await PutAsync(script, NewSpec()));
            Assert.False((await TriggerAsync(script, "1", "secret")).Duplicate);
            script.InjectIntoLeader(FaultKind.CrashNode);
            await script.WaitAsync(Pause);

            Assert.True((await TriggerAsync(script, "1", "secret")).Duplicate);
            Assert.Equal(ErrorReasons.JobIdReused, await ReasonOfAsync(TriggerAsync(script, "1", "other")));
            Assert.Equal(ErrorReasons.JobIdReused, await ReasonOfAsync(TriggerAsync(script, "1", null)));
            var audit = await new V1.ClusterService.ClusterServiceClient(script.Client.Invoker)
                .ListAuditAsync(new());
            var triggered = Assert.Single(audit.Events, static each => each.Action == V1.AuditAction.TriggerSchedule);
            Assert.Equal(1, triggered.Jobs);
            Assert.DoesNotContain("secret", audit.ToString(), StringComparison.Ordinal);
        });

    [Fact]
    public void A_cancelled_or_deleted_run_makes_room_for_the_next_trigger() => Simulator.World.Play(async script =>
    {
        Assert.Null(await PutAsync(script, NewSpec()));
        var first = await TriggerAsync(script, "1", "a");
        Assert.Equal(ErrorReasons.InvalidState, await ReasonOfAsync(TriggerAsync(script, "2", "b")));

        await script.Client.CancelAsync(first.Id);
        await script.Client.DeleteAsync((await TriggerAsync(script, "2", "b")).Id);

        Assert.False((await TriggerAsync(script, "3", "c")).Duplicate);
    });

    [Fact]
    public void A_trigger_needs_quota_and_a_payload_that_fits_beside_the_follow_ups() =>
        Simulator.World.Play(async script =>
        {
            Assert.Null(await PutAsync(script, NewSpec()));
            var tooLarge = TriggerAsync(script, "1", new string('x', (256 * 1024) - 3));
            Assert.Equal(ErrorReasons.PayloadTooLarge, await ReasonOfAsync(tooLarge));

            await new V1.QueueService.QueueServiceClient(script.Client.Invoker).PutNamespaceAsync(
                new() { Name = "default", Limits = new() { Jobs = 1 } });
            await script.Client.SubmitAsync(new JobRequest { Type = "t" });
            Assert.Equal(ErrorReasons.QuotaExceeded, await ReasonOfAsync(TriggerAsync(script, "1", "a")));
        });

    [Fact]
    public void Times_and_options_without_an_effect_are_rejected() => Simulator.World.Play(async script =>
    {
        Action<V1.ScheduleSpec>[] changes =
        [
            static spec => spec.Times.Manual = false, static spec => spec.Times.Cron.Add("@daily"),
            static spec => spec.Times.End = new() { Seconds = 1L << 31 },
            static spec => spec.Policy.MaxRuns = 1, static spec => spec.Policy.PauseAfterFailures = 1,
            static spec => spec.Policy.Overlap = V1.Overlap.BufferOne,
            static spec => spec.Policy.LateAfter = new() { Seconds = 60 },
        ];
        foreach (var change in changes)
        {
            var spec = NewSpec();
            change(spec);
            Assert.Equal(ErrorReasons.InvalidField, (await PutAsync(script, spec))?.Reason);
        }
    });

    private static V1.ScheduleSpec NewSpec() => new()
    {
        Name = "s",
        Times = new() { Manual = true },
        Policy = new(),
        Job = new()
        {
            Type = "t",
            Payload = ByteString.CopyFromUtf8("stored"),
            OnSuccess = new() { Type = "t", Payload = ByteString.CopyFromUtf8("next") },
        },
    };

    private static V1.ScheduleService.ScheduleServiceClient ApiOf(ScriptContext script) => new(script.Client.Invoker);

    private static async Task<V1.ItemError?> PutAsync(ScriptContext script, V1.ScheduleSpec spec) =>
        (await ApiOf(script).PutSchedulesAsync(new() { Schedules = { new V1.PutSchedule { Schedule = spec } } }))
        .Results[0].Error;

    private static Task<V1.SubmitJobResponse> TriggerAsync(ScriptContext script, string operation, string? payload)
    {
        var request = new V1.TriggerScheduleRequest { Name = "s", OperationId = operation };
        if (payload is not null)
        {
            request.Payload = ByteString.CopyFromUtf8(payload);
        }

        return ApiOf(script).TriggerScheduleAsync(request).ResponseAsync;
    }

    private static async Task<string> ReasonOfAsync(Task call) =>
        (await Assert.ThrowsAnyAsync<SchedException>(() => call)).Reason;
}
