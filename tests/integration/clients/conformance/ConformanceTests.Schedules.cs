using Sched.Sdk;
using Sched.Tests.Integration.Raft;
using Xunit;

namespace Sched.Tests.Integration.Conformance;

/// <content>Schedules that an application creates at run time.</content>
public sealed partial class ConformanceTests
{
    // It does not fire during a test.
    private static readonly int FarYear = TimeProvider.System.GetUtcNow().Year + 2;
    private static readonly string FarCron = $"0 0 8 1 1 * {FarYear}-{FarYear + 1}";

    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Put, read, pause and delete a schedule")]
    public async Task A_schedule_has_its_definitions_options_and_the_state_of_the_last_call(string client)
    {
        var driver = cluster.DriverOf(client);
        var (name, job, cron) = ($"{_tag} é&+", Job("tuned"), FarCron);
        async Task<string> StateAfterAsync(string operation, object arguments)
        {
            await driver.CallAsync(operation, arguments);
            return (await driver.CallAsync("getSchedule", new { name })).State;
        }

        Assert.Equal("ACTIVE", await StateAfterAsync("putSchedule", new { name, job, cron }));
        Assert.Equal("PAUSED", await StateAfterAsync("putSchedule", new { name, job, cron, paused = true }));
        Assert.Equal("PAUSED", await StateAfterAsync("putSchedule", new { name, job, cron }));
        Assert.Equal("ACTIVE", await StateAfterAsync("putSchedule", new { name, job, cron, paused = false }));
        Assert.Equal("PAUSED", await StateAfterAsync("pauseSchedule", new { name }));
        Assert.Equal("ACTIVE", await StateAfterAsync("resumeSchedule", new { name }));
        var stored = (await cluster.Observer.Schedules.GetAsync(name, Stop)).Request.ToMessage().Job;
        Assert.Equal(("tuned", _tag, 4), (stored.Queue, stored.Key, stored.Retry.MaxAttempts));

        await driver.CallAsync("deleteSchedule", new { name });
        await driver.CallAsync("deleteSchedule", new { name });
        Assert.Equal(ErrorReasons.ScheduleNotFound, (await driver.TryCallAsync("getSchedule", new { name })).Rejected);
    }

    [Theory, MemberData(nameof(Clients)), Trait(Feature, "List one customer's schedules")]
    public async Task A_list_selects_by_key_or_name_prefix_across_pages(string client)
    {
        var (driver, key) = (cluster.DriverOf(client), $"{_tag} é&+");

        // A page has at most 1 MiB.
        string[] names = [.. Enumerable.Range(10, 40).Select(i => $"{key}-{i}")];
        var job = new JobRequest { Type = "t", Key = key, Payload = new byte[40_000] };
        await cluster.Observer.Schedules.PutManyAsync(
            [.. names.Select(name => new ScheduleRequest { Name = name, Times = new() { Manual = true }, Job = job })],
            cancellationToken: Stop);

        Assert.Equal(names, (await driver.CallAsync("listSchedules", new { key })).Results.Order());
        Assert.Equal(names[..10], (await driver.CallAsync("listSchedules", new { name = $"{key}-1" })).Results.Order());
        Assert.Empty((await driver.CallAsync("listSchedules", new { key = _tag })).Results);
        await cluster.Observer.Schedules.DeleteManyAsync(names, cancellationToken: Stop);
    }

    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Preview a schedule, and read its next runs")]
    public async Task A_preview_has_the_times_of_the_stored_schedule_or_rejects_them(string client)
    {
        var (driver, name, cron) = (cluster.DriverOf(client), _tag, FarCron);

        var preview = (await driver.CallAsync("previewSchedule", new { cron })).Results;
        await driver.CallAsync("putSchedule", new { name, job = Add(1, 2), cron });

        Assert.Equal([$"{FarYear}-01-01T08:00:00+09:00", $"{FarYear + 1}-01-01T08:00:00+09:00"], preview[1..]);
        Assert.Contains("Asia/Tokyo", preview[0], StringComparison.Ordinal);
        Assert.Equal(preview, (await driver.CallAsync("getSchedule", new { name })).Results);
        var invalid = await driver.TryCallAsync("previewSchedule", new { cron = "0 25 * * *" });
        Assert.Equal(ErrorReasons.InvalidField, invalid.Rejected);
    }

    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Trigger or backfill a schedule, and read its past runs")]
    public async Task A_trigger_and_a_backfill_run_once_per_uuid(string client)
    {
        var (driver, name, id) = (cluster.DriverOf(client), _tag, $"{Guid.NewGuid()}");
        string[] names = ["2020-06-01T00:00:00Z", "2022-06-01T00:00:00Z"];
        await driver.CallAsync("putSchedule", new { name, job = Add(1, 2), cron = "0 8 1 1 *", paused = true });

        var run = await driver.CallAsync("triggerSchedule", new { name, id });
        var again = await driver.CallAsync("triggerSchedule", new { name, id });
        var backfill = (await driver.CallAsync("backfillSchedule", new { name, names, id })).Id;

        Assert.Equal((false, true, run.Id), (run.Duplicate, again.Duplicate, again.Id));
        Assert.Equal(JobState.Succeeded, (await FinishedAsync(run.Id)).State);
        Assert.Equal(backfill, (await driver.CallAsync("backfillSchedule", new { name, names, id })).Id);
        await Eventually.HoldsAsync(
            async () => (await driver.CallAsync("getSchedule", new { name = backfill })).Value == 2,
            "both occurrences have succeeded");
    }
}
