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
    public void An_invalid_declaration_is_not_retried() => Play(async set =>
    {
        var queue = new DeclaredQueue { Name = "crm", Limits = new() { MaxConcurrency = -1 } };

        var response = await set.ApplyAsync(
            new(NewRequest("1", Daily("report"), Daily("invalid", hour: 25))) { Queues = { queue } });

        Assert.Equal([("report", Created), ("invalid", Rejected)], OutcomesOf(response));
        Assert.Equal((true, 1), (response.Settled, response.RejectedQueues.Count));
    });

    [Fact]
    public void A_retry_applies_the_rejected_declarations_and_keeps_an_operators_changes() => Play(async set =>
    {
        await set.PutAsync(new ScheduleSpec(Daily("taken")) { Set = "warehouse" });
        await set.DeployAsync("1", Daily("old"));
        var running = NewRequest("2", Daily("report"), Daily("taken"));
        var first = await set.ApplyAsync(running);
        (running.Settled, running.WasOwner) = (first.Settled, first.IsOwner);
        await set.PutAsync(new ScheduleSpec(Daily("report", hour: 4)) { Set = "shop" });
        await set.Api.ResumeSchedulesAsync(new() { Names = { "old" } });
        await set.PutAsync(Daily("taken"));

        var retry = await set.ApplyAsync(running);

        Assert.Equal([("report", Unchanged), ("taken", Updated)], OutcomesOf(retry));
        Assert.Equal((false, true), (first.Settled, retry.Settled));
        Assert.Equal(Daily("report", hour: 4).Times.Cron, (await set.GetAsync("report")).Spec.Times.Cron);
        Assert.Equal(ScheduleState.Active, (await set.GetAsync("old")).State);
    });

    [Fact]
    public void A_stop_during_a_request_of_the_same_process_allows_a_rollback() => Play(async set =>
    {
        var old = NewRequest("1", Daily("report"));
        await set.ApplyAsync(old);
        var applying = set.ApplyAsync(new(NewRequest("2", Daily("bills")))
        {
            Queues = { Enumerable.Range(0, 30).Select(static i => new DeclaredQueue { Name = $"q{i}" }) },
        });
        var isOwner = true;
        while (isOwner)
        {
            isOwner = (await set.ApplyAsync(new(old) { Settled = true })).IsOwner;
        }

        await Task.WhenAll(applying, set.StopAsync("2"));

        Assert.True((await set.ApplyAsync(old)).IsOwner);
    });

    [Fact]
    public void A_partial_request_of_a_build_applies_its_queues_and_pauses_nothing() => Play(async set =>
    {
        await set.DeployAsync("1", Daily("report"));
        var queue = new DeclaredQueue { Name = "crm", Limits = new() { MaxConcurrency = 2 } };

        var partial = await set.ApplyAsync(new(NewRequest("2")) { Partial = true, Queues = { queue } });

        Assert.Empty(partial.Schedules);
        var stored = Assert.Single((await set.Queues.ListQueuesAsync(new() { Contains = "crm" })).Queues);
        Assert.Equal(2, stored.Limits.MaxConcurrency);
        Assert.Equal([("report", Paused)], OutcomesOf(await set.ApplyAsync(new(NewRequest("2")) { WasOwner = true })));
    });

    [Fact]
    public void A_prune_does_not_delete_a_schedule_that_another_set_takes_over_concurrently() => Play(async set =>
    {
        // Several rounds, because the order of the two commands varies.
        foreach (var name in Enumerable.Range(0, 10).Select(static i => $"report{i}"))
        {
            await set.PutAsync(new ScheduleSpec(Daily(name)) { Set = "shop" });

            await Task.WhenAll(
                set.ApplyAsync(new(NewRequest("", Daily(name))) { Set = "warehouse", TakeOver = true, Partial = true }),
                set.ApplyAsync(new(NewRequest("")) { Prune = { name }, Partial = true }));

            Assert.Equal("warehouse", (await set.GetAsync(name)).Spec.Set);
        }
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

    [Fact]
    public void An_older_build_applies_ordering_and_a_declaration_without_it_keeps_it() => Play(async set =>
    {
        await set.ApplyAsync(NewRequest("1"));
        await set.ApplyAsync(NewRequest("2"));

        var older = await set.ApplyAsync(NewQueueRequest("1", Ordering.Block));
        var omitted = await set.ApplyAsync(NewQueueRequest("2", Ordering.Unspecified));
        var none = await set.ApplyAsync(NewQueueRequest("2", Ordering.None));
        var changed = await set.ApplyAsync(NewQueueRequest("2", Ordering.Continue));

        Assert.False(older.IsOwner);
        Assert.Empty(older.RejectedQueues.Concat(omitted.RejectedQueues).Concat(none.RejectedQueues));
        Assert.Equal("INVALID_STATE", Assert.Single(changed.RejectedQueues).Error.Reason);
        Assert.Equal(Ordering.Block, (await set.Queues.GetQueueOrderingAsync(new() { Name = "hooks" })).Ordering);
    });

    [Fact]
    public void A_settled_build_applies_ordering_and_keeps_the_operators_settings() => Play(async set =>
    {
        await set.ApplyAsync(NewQueueRequest("1", Ordering.Block));
        await set.Queues.PutQueueAsync(
            new() { Name = "hooks", Limits = new() { MaxConcurrency = 7 }, Aging = new() { Seconds = 60 } });

        await set.ApplyAsync(new(NewQueueRequest("1", Ordering.Block)) { Settled = true });

        var queue = Assert.Single((await set.Queues.ListQueuesAsync(new() { Contains = "hooks" })).Queues);
        Assert.Equal((Ordering.Block, 7, 60L), (queue.Ordering, queue.Limits.MaxConcurrency, queue.Aging.Seconds));
    });

    private static ApplyScheduleSetRequest NewQueueRequest(string build, Ordering ordering) =>
        new(NewRequest(build)) { Queues = { new DeclaredQueue { Name = "hooks", Ordering = ordering } } };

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

        public QueueService.QueueServiceClient Queues { get; } = new(script.Client.Invoker);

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
