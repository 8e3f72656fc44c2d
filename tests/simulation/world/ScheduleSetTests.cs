using Sched.Tests.Simulator;
using Sched.V1;
using Xunit;
using static Sched.V1.ApplyOutcome;

namespace Sched.Tests.Simulation.World;

/// <summary>Tests ApplyScheduleSet across deployments and rollbacks, on a simulated cluster.</summary>
public sealed class ScheduleSetTests
{
    [Fact]
    public void An_undeclared_schedule_is_paused_and_resumes_after_a_rollback() => Play(async set =>
    {
        Assert.Equal([("report", Created)], await set.DeployAsync("1", Daily("report")));
        Assert.Equal([("bills", Created), ("report", Paused)], await set.DeployAsync("2", Daily("bills")));
        var paused = await set.GetAsync("report");
        Assert.Equal((ScheduleState.Paused, true), (paused.State, paused.PausedBySet));

        Assert.Equal([("report", Resumed), ("bills", Paused)], await set.DeployAsync("1", Daily("report")));

        var resumed = await set.GetAsync("report");
        Assert.Equal((ScheduleState.Active, false, paused.Etag), (resumed.State, resumed.PausedBySet, resumed.Etag));
        Assert.Equal(("shop", "1", 0), (resumed.Spec.Set, resumed.Spec.Build, resumed.Spec.Labels.Count));
    });

    [Fact]
    public void A_new_build_with_the_same_declaration_changes_nothing() => Play(async set =>
    {
        await set.DeployAsync("1", Daily("report"));

        Assert.Equal([("report", Unchanged)], await set.DeployAsync("2", Daily("report")));
    });

    [Theory]
    [InlineData("pause, undeclare")]
    [InlineData("undeclare, pause")]
    [InlineData("undeclare, resume, pause")]
    public void An_operators_pause_survives_deployments(string steps) => Play(async set =>
    {
        await set.DeployAsync("1", Daily("report"));
        var named = new ChangeSchedulesRequest { Names = { "report" } };
        foreach (var step in steps.Split(", "))
        {
            await (step switch
            {
                "pause" => set.Api.PauseSchedulesAsync(named).ResponseAsync,
                "resume" => set.Api.ResumeSchedulesAsync(named).ResponseAsync,
                _ => (Task)set.DeployAsync("2"),
            });
        }

        Assert.Equal([("report", Unchanged)], await set.DeployAsync("1", Daily("report")));
        Assert.Equal(ScheduleState.Paused, (await set.GetAsync("report")).State);
    });

    [Fact]
    public void An_older_build_changes_nothing_until_the_newer_build_stops() => Play(async set =>
    {
        var old = NewRequest("1", Daily("report"));
        await set.ApplyAsync(old);
        await set.ApplyAsync(NewRequest("2", Daily("bills")));

        var refused = await set.ApplyAsync(old);
        Assert.Equal((false, false, 0), (refused.IsOwner, refused.Settled, refused.Schedules.Count));
        Assert.Equal(TimeSpan.FromSeconds(10), refused.NextRequestDelay.ToTimeSpan());

        await set.StopAsync("2");
        Assert.Equal([("report", Resumed), ("bills", Paused)], OutcomesOf(await set.ApplyAsync(old)));
    });

    [Fact]
    public void A_rollback_between_two_requests_restores_the_schedules() => Play(async set =>
    {
        var old = NewRequest("1", Daily("report"));
        old.Settled = (await set.ApplyAsync(old)).Settled;
        await set.DeployAsync("2", Daily("bills"));

        Assert.True(old.Settled);
        Assert.Equal([("report", Resumed), ("bills", Paused)], OutcomesOf(await set.ApplyAsync(old)));
    });

    [Fact]
    public void A_concurrent_request_of_an_older_build_does_not_overwrite_the_newer_build() => Play(async set =>
    {
        await set.DeployAsync("1", Daily("report", hour: 4));
        await set.DeployAsync("2", Daily("report"));

        await Task.WhenAll(
            set.ApplyAsync(NewRequest("1", Daily("report", hour: 4))),
            set.ApplyAsync(NewRequest("2", Daily("report"))));

        Assert.Equal(Daily("report").Times.Cron, (await set.GetAsync("report")).Spec.Times.Cron);
    });

    [Fact]
    public void An_operators_edit_lasts_until_a_process_starts() => Play(async set =>
    {
        var running = NewRequest("1", Daily("report"));
        running.Settled = (await set.ApplyAsync(running)).Settled;
        await set.PutAsync(new ScheduleSpec(Daily("report", hour: 4)) { Set = "shop" });

        var renewed = await set.ApplyAsync(running);

        Assert.Equal((true, true, 0), (renewed.IsOwner, renewed.Settled, renewed.Schedules.Count));
        Assert.Equal(TimeSpan.FromMinutes(2), renewed.NextRequestDelay.ToTimeSpan());
        Assert.Equal([("report", Updated)], await set.DeployAsync("1", Daily("report")));
    });

    [Fact]
    public void A_build_adopts_a_schedule_without_a_set_but_not_that_of_another_set() => Play(async set =>
    {
        await set.PutAsync(Daily("free"));
        await set.PutAsync(new ScheduleSpec(Daily("taken")) { Set = "warehouse" });

        var response = await set.ApplyAsync(NewRequest("1", Daily("taken"), Daily("free")));

        Assert.Equal([("taken", Rejected), ("free", Updated)], OutcomesOf(response));
        Assert.Equal(("OWNED_BY_OTHER_SET", false), (response.Schedules[0].Error.Reason, response.Settled));
        Assert.Contains("'warehouse'", response.Schedules[0].Error.Message, StringComparison.Ordinal);
        Assert.Equal("warehouse", (await set.GetAsync("taken")).Spec.Set);
        var members = await set.Api.ListSchedulesAsync(new() { Labels = { ["sched/set"] = "shop" } });
        Assert.Equal("free", Assert.Single(members.Schedules).Spec.Name);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_deleted_schedule_stays_deleted_until_its_declaration_changes(bool wasRecorded) => Play(async set =>
    {
        // A plain put leaves the same state as a request that failed before it recorded its declarations.
        await (wasRecorded
            ? set.DeployAsync("1", Daily("report"))
            : set.PutAsync(new ScheduleSpec(Daily("report")) { Set = "shop" }));
        await set.Api.DeleteSchedulesAsync(new() { Names = { "report" } });

        Assert.Equal([("report", StaysDeleted)], await set.DeployAsync("1", Daily("report")));
        Assert.Equal([("report", StaysDeleted)], await set.DeployAsync("2", Daily("report")));
        Assert.Empty((await set.Api.ListSchedulesAsync(new())).Schedules);
        Assert.Equal([("report", Created)], await set.DeployAsync("3", Daily("report", hour: 4)));
    });

    [Fact]
    public void A_dry_run_changes_nothing_and_does_not_take_the_set() => Play(async set =>
    {
        var running = NewRequest("1", Daily("report"));
        await set.ApplyAsync(running);

        var preview = await set.ApplyAsync(new(NewRequest("2", Daily("bills"))) { ValidateOnly = true });

        Assert.Equal([("bills", Created), ("report", Paused)], OutcomesOf(preview));
        Assert.Equal([("report", Unchanged)], OutcomesOf(await set.ApplyAsync(running)));
    });

    [Fact]
    public void A_file_prunes_only_undeclared_schedules_of_its_set_and_only_if_none_is_rejected() => Play(async set =>
    {
        await set.PutAsync(Daily("foreign"));
        await set.ApplyAsync(NewRequest("", Daily("kept"), Daily("old")));
        var correct = new ApplyScheduleSetRequest(NewRequest("", Daily("kept")))
        {
            Prune = { "kept", "old", "foreign" },
        };

        var incorrect = await set.ApplyAsync(new(correct) { Schedules = { Daily("foreign") } });

        Assert.Equal([("kept", Unchanged), ("foreign", Rejected), ("old", Undeclared)], OutcomesOf(incorrect));
        Assert.Equal([("kept", Unchanged), ("old", Pruned)], OutcomesOf(await set.ApplyAsync(correct)));
        Assert.Equal(2, (await set.Api.ListSchedulesAsync(new())).Schedules.Count);
    });

    [Fact]
    public void Queue_limits_are_applied_unless_another_application_has_declared_them() => Play(async set =>
    {
        var queue = new DeclaredQueue { Name = "crm", Limits = new() { MaxConcurrency = 2 } };

        var own = await set.ApplyAsync(new(NewRequest("1")) { Queues = { queue } });
        var other = await set.ApplyAsync(new(NewRequest("1")) { Set = "other", Queues = { queue } });

        Assert.Empty(own.RejectedQueues);
        Assert.Equal(("PERMISSION_DENIED", true), (Assert.Single(other.RejectedQueues).Error.Reason, other.Settled));
    });

    private static void Play(Func<SetClient, Task> test) =>
        Simulator.World.Play(script => test(new SetClient(script)));

    private static ScheduleSpec Daily(string name, int hour = 3) =>
        new() { Name = name, Times = new() { Cron = { $"0 {hour} * * *" } }, Job = new() { Type = "t" } };

    private static ApplyScheduleSetRequest NewRequest(string build, params ScheduleSpec[] schedules) =>
        new() { Set = "shop", Build = build, Schedules = { schedules } };

    private static (string Name, ApplyOutcome Outcome)[] OutcomesOf(ApplyScheduleSetResponse response) =>
        [.. response.Schedules.Select(static schedule => (schedule.Name, schedule.Outcome))];

    private sealed class SetClient(ScriptContext script)
    {
        public ScheduleService.ScheduleServiceClient Api { get; } = new(script.Client.Invoker);

        public async Task<ApplyScheduleSetResponse> ApplyAsync(ApplyScheduleSetRequest request) =>
            await Api.ApplyScheduleSetAsync(request);

        /// <summary>Starts a build's only process, and stops it again.</summary>
        public async Task<(string Name, ApplyOutcome Outcome)[]> DeployAsync(
            string build, params ScheduleSpec[] schedules)
        {
            var response = await ApplyAsync(NewRequest(build, schedules));
            await StopAsync(build);
            return OutcomesOf(response);
        }

        public async Task StopAsync(string build) => await ApplyAsync(new(NewRequest(build)) { Stopping = true });

        public async Task<Schedule> GetAsync(string name) => await Api.GetScheduleAsync(new() { Name = name });

        public async Task PutAsync(ScheduleSpec schedule) =>
            await Api.PutSchedulesAsync(new() { Schedules = { new PutSchedule { Schedule = schedule } } });
    }
}
