using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Simulation.World;

/// <summary>Sets, cancels and versions, from the SDK through the server to the engine.</summary>
public sealed class JobsByKeyTests
{
    private static readonly JobRequest Reminder = new() { Type = "remind", Delay = TimeSpan.FromDays(3) };

    private static readonly ScheduleRequest Digest = new()
    {
        Name = "digest",
        Times = new ScheduleTimes { Cron = ["0 8 * * *"] },
        Job = new JobRequest { Type = "digest" },
    };

    [Fact]
    public void A_set_replaces_the_waiting_job_and_a_cancel_frees_the_key() => Simulator.World.Play(async script =>
    {
        var client = script.Client;
        var first = await client.SetByUniqueKeyAsync("k", Reminder);
        var second = await client.SetByUniqueKeyAsync("k", Reminder);

        var cancelled = Assert.Single((await client.CancelByUniqueKeyAsync("k")).Jobs);

        Assert.Equal(second.Id, (await client.GetAsync(first.Id)).ReplacedBy);
        Assert.Equal((second.Id, JobState.Cancelled), (cancelled.Id, cancelled.State));
        Assert.Empty((await client.CancelByUniqueKeyAsync("k")).Jobs);
        Assert.Equal(JobState.Scheduled, (await client.SetByUniqueKeyAsync("k", Reminder)).State);
    });

    [Fact]
    public void Repeated_and_overtaken_operations_change_nothing() => Simulator.World.Play(async script =>
    {
        var client = script.Client;
        await client.SetByUniqueKeyAsync("k", Reminder with { Id = "b" }, version: 2);
        Assert.False((await client.CancelByUniqueKeyAsync("k", version: 3)).Superseded);

        var repeated = await client.SetByUniqueKeyAsync("k", Reminder with { Id = "b" }, version: 2);
        var overtaken = await client.SetByUniqueKeyAsync("k", Reminder with { Id = "a" }, version: 1);

        Assert.Equal((true, false, JobState.Cancelled), (repeated.IsDuplicate, repeated.Superseded, repeated.State));
        Assert.Equal((false, true, "a"), (overtaken.IsDuplicate, overtaken.Superseded, overtaken.Id));
        Assert.True((await client.CancelByUniqueKeyAsync("k", version: 3)).Superseded);
        await RejectedAsync(ErrorReasons.JobNotFound, client.GetAsync("a"));
        await RejectedAsync(
            ErrorReasons.JobIdReused, client.SetByUniqueKeyAsync("k", Reminder with { Id = "b" }, version: 4));
    });

    [Fact]
    public void Schedule_puts_and_deletes_apply_in_the_order_of_their_versions() => Simulator.World.Play(async script =>
    {
        var schedules = script.Client.Schedules;
        Assert.False((await schedules.DeleteAsync("digest", version: 2)).Superseded);

        var dryRun = (await schedules.PutManyAsync([Digest with { Version = 1 }], validateOnly: true))[0];
        Assert.Equal((true, false), (dryRun.Superseded, dryRun.IsCreated));
        Assert.True((await schedules.PutAsync(Digest with { Version = 1 })).Superseded);
        await RejectedAsync(ErrorReasons.ScheduleNotFound, schedules.GetAsync("digest"));

        Assert.True((await schedules.PutAsync(Digest with { Version = 3 })).IsCreated);
        Assert.True((await schedules.PutAsync(Digest with { Version = 5 })).IsUnchanged);
        Assert.True((await schedules.DeleteAsync("digest", version: 4)).Superseded);
        Assert.Equal(JobState.Ready, (await schedules.TriggerAsync("digest")).State);
    });

    [Fact]
    public void Invalid_keys_and_versions_are_rejected_with_their_field() => Simulator.World.Play(async script =>
    {
        var client = script.Client;
        var jobs = new V1.JobService.JobServiceClient(client.Invoker);
        var schedules = new V1.ScheduleService.ScheduleServiceClient(client.Invoker);

        await InvalidAsync("version", client.CancelByUniqueKeyAsync("k", version: -1));
        await InvalidAsync("unique_key", client.CancelByUniqueKeyAsync(new string('k', 129)));
        await InvalidAsync("job", jobs.SetJobByUniqueKeyAsync(new() { UniqueKey = "k" }).ResponseAsync);
        await InvalidAsync(
            "job.unique",
            jobs.SetJobByUniqueKeyAsync(new() { UniqueKey = "k", Job = new() { Unique = new() } }).ResponseAsync);
        await InvalidAsync("schedules[0].version", client.Schedules.PutAsync(Digest with { Version = -1 }));
        await InvalidAsync("versions", client.Schedules.DeleteAsync("digest", version: -1));
        await InvalidAsync(
            "versions", schedules.DeleteSchedulesAsync(new() { Names = { "a", "b" }, Versions = { 1 } }).ResponseAsync);
        await InvalidAsync(
            "versions", schedules.PauseSchedulesAsync(new() { Names = { "a" }, Versions = { 1 } }).ResponseAsync);
    });

    [Fact]
    public void Each_job_of_a_block_reports_its_own_state() => Simulator.World.Play(async script =>
    {
        var past = script.Time.GetUtcNow() - TimeSpan.FromSeconds(1);
        var jobs = Enumerable.Range(0, 64).Select(i => new JobRequest { Type = "t", Due = past.AddHours(i) });

        var results = await script.Client.TrySubmitManyAsync([.. jobs]);

        Assert.Equal(
            [JobState.Ready, .. Enumerable.Repeat(JobState.Scheduled, 63)],
            results.Select(static result => result.Job!.State));
    });

    private static async Task RejectedAsync(string reason, Task call) =>
        Assert.Equal(reason, (await Assert.ThrowsAsync<SchedException>(() => call)).Reason);

    private static async Task InvalidAsync(string field, Task call) =>
        Assert.Equal(field, Assert.Single((await Assert.ThrowsAsync<SchedException>(() => call)).Fields).Path);
}
