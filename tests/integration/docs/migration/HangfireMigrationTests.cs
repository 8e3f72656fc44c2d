using System.Linq.Expressions;
using Hangfire;
using Hangfire.States;
using Hangfire.Storage;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Migration;

/// <summary>A Hangfire job is either migrated with the same behavior or reported as not migrated.</summary>
public sealed class HangfireMigrationTests
{
    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_recurring_job_is_left_behind_if_another_application_has_a_schedule_with_its_name()
    {
        await using var rig = await MigrationFixture.StartAsync();
        Add(rig, "cleanup");
        var other = new ScheduleRequest
        {
            Name = "cleanup",
            Times = ScheduleTimes.Daily(new TimeOnly(3, 0), "UTC"),
            Job = new JobRequest { Type = "shell" },
            Set = "ops",
        };
        await rig.Client.Schedules.PutAsync(other, Cancelled);
        var migration = rig.NewHangfireMigration();

        Assert.Equal(0, await migration.RunAsync(Cancelled));
        Assert.Equal(["cleanup"], migration.Left.Keys);
    }

    [Fact]
    public async Task Recurring_jobs_with_an_exact_equivalent_are_translated()
    {
        await using var rig = await MigrationFixture.StartAsync();
        Add(rig, "step", "10/2 * * * *");
        Add(rig, "night", "0 22-4 * * *");
        Add(rig, "tenant/7/report");
        Add(rig, "tenant-7-report");
        Add(rig, "windows");
        Set(rig, "windows", "TimeZoneId", "W. Europe Standard Time");

        Assert.Equal(5, await rig.NewHangfireMigration().RunAsync(Cancelled));

        var schedules = await rig.SchedulesAsync();
        Assert.Equal(["10-58/2 0-23 * * *"], schedules["hangfire:step"].Times.Cron);
        Assert.Equal(["0 0,1,2,3,4,22,23 * * *"], schedules["hangfire:night"].Times.Cron);
        Assert.Equal("Europe/Berlin", schedules["hangfire:windows"].Times.TimeZone);
        Assert.Equal("tenant-7-report", schedules["hangfire:tenant-7-report"].Name);
        Assert.StartsWith("tenant-7-report~", schedules["hangfire:tenant/7/report"].Name, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Jobs_without_an_equivalent_are_listed_and_the_others_migrate()
    {
        await using var rig = await MigrationFixture.StartAsync();
        var old = new BackgroundJobClient(rig.Hangfire);
        var jobs = new[] { old.Enqueue(() => Reports.Static()), old.Enqueue<Reports>(r => r.Compact()) };
        var rejected = old.Enqueue<Reports>(r => r.Charge(new string('x', 200)));
        Add(rig, "cron", "0 0 L-3W * *");
        Add(rig, "filter", call: r => r.Ping());
        Add(rig, "lock", call: r => r.Compact());
        Add(rig, "never", Cron.Never());
        Add(rig, "only-on", call: r => r.Upload());
        Add(rig, "taken");
        Add(rig, "type");
        Set(rig, "type", "Job", """{"t":"Gone, Gone","m":"Run"}""");
        Add(rig, "zone");
        Set(rig, "zone", "TimeZoneId", "Mars/Olympus");
        Add(rig, "zzz");
        await rig.Client.Schedules.PutAsync(
            new() { Name = "taken", Times = new() { Cron = ["@daily"] }, Job = new() { Type = "other" } }, Cancelled);

        var move = rig.NewHangfireMigration();
        Assert.Equal(1, await move.RunAsync(Cancelled));

        string[] recurring = ["cron", "filter", "lock", "never", "only-on", "taken", "type", "zone"];
        Assert.Equal([.. jobs, rejected, .. recurring], move.Left.Keys.Order(StringComparer.Ordinal));
        Assert.Equal(["hangfire:zzz"], (await rig.SchedulesAsync()).Keys);
        using var connection = rig.Hangfire.GetConnection();
        Assert.Equal(recurring, connection.GetRecurringJobs().Select(static job => job.Id).Order());
        Assert.All([.. jobs, rejected], id => Assert.Equal("Enqueued", connection.GetStateData(id).Name));
    }

    [Fact]
    public async Task Recurring_jobs_keep_their_misfire_handling_queue_retries_and_overlap()
    {
        await using var rig = await MigrationFixture.StartAsync();
        Add(rig, "relaxed");
        Set(rig, "relaxed", "Queue", "slow");
        Add(rig, "ignorable", call: r => r.Charge("eu"), misfire: MisfireHandlingMode.Ignorable);
        Add(rig, "strict", call: r => r.Index(), misfire: MisfireHandlingMode.Strict);

        await rig.NewHangfireMigration().RunAsync(Cancelled);

        Assert.Equal(
            [
                ("ignorable", Misfire.Skip, Overlap.AllowAll, "pay-eu", 1),
                ("relaxed", Misfire.Latest, Overlap.AllowAll, "slow", 11),
                ("strict", Misfire.All, Overlap.BufferAll, "default", 11),
            ],
            (await rig.SchedulesAsync()).Values.Select(static each =>
                (each.Name, each.Policy.Misfire, each.Policy.Overlap, each.Job.Queue, each.Job.Retry!.MaxAttempts))
                .Order());
    }

    [Fact]
    public async Task Waiting_jobs_keep_their_queue_and_their_remaining_retries()
    {
        await using var rig = await MigrationFixture.StartAsync();
        var old = new BackgroundJobClient(rig.Hangfire);
        var charge = old.Schedule<Reports>(r => r.Charge("eu"), MigrationFixture.Now.AddDays(1));
        var sync = old.Create<Reports>(r => r.Sync(), new EnqueuedState("slow"));
        old.ContinueJobWith(sync, Reports.Plain, new EnqueuedState("mail"));
        using var connection = rig.Hangfire.GetConnection();
        connection.SetJobParameter(sync, "RetryCount", "1");

        Assert.Equal(2, await rig.NewHangfireMigration().RunAsync(Cancelled));

        var job = (await rig.Client.GetAsync($"hangfire-{charge}", Cancelled)).Request!;
        Assert.Equal(("pay-eu", 1), (job.Queue, job.Retry!.MaxAttempts));
        job = (await rig.Client.GetAsync($"hangfire-{sync}", Cancelled)).Request!;
        Assert.Equal(("slow", 20, "mail"), (job.Queue, job.Retry!.MaxAttempts, job.OnSuccess!.Queue));
        Assert.Equal([TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(10)], job.Retry.Delays);
        Assert.Equal(Timeout.InfiniteTimeSpan, job.RunTimeout);
    }

    [Fact]
    public async Task A_migration_that_was_interrupted_after_the_put_continues()
    {
        await using var rig = await MigrationFixture.StartAsync();
        Add(rig, "tenant/7");
        await rig.NewHangfireMigration().RunAsync(Cancelled);
        Add(rig, "tenant/7");

        Assert.Equal(1, await rig.NewHangfireMigration().RunAsync(Cancelled));
        Assert.Single(await rig.SchedulesAsync());
    }

    [Fact]
    public async Task A_dry_run_prints_five_fire_times_of_both_systems_and_changes_nothing()
    {
        await using var rig = await MigrationFixture.StartAsync();
        var id = new BackgroundJobClient(rig.Hangfire).Enqueue(Reports.Plain);
        Add(rig, "report", "30 2 * * *");
        Set(rig, "report", "TimeZoneId", "America/New_York");
        Add(rig, "never", Cron.Never());
        await using var output = new StringWriter();

        var move = rig.NewHangfireMigration();
        Assert.Equal(2, await move.DryRunAsync(output, Cancelled));

        const string Times = "2027-03-14T07:00:00Z 2027-03-15T06:30:00Z 2027-03-16T06:30:00Z 2027-03-17T06:30:00Z "
            + "2027-03-18T06:30:00Z";
        Assert.Equal([$"  hangfire {Times}", $"  sched    {Times}", ""], output.ToString().Split(output.NewLine)[^3..]);
        Assert.Equal(["never"], move.Left.Keys);
        Assert.Empty(await rig.SchedulesAsync());
        await Assert.ThrowsAsync<SchedException>(() => rig.Client.GetAsync($"hangfire-{id}", Cancelled));
        Assert.Equal(2, await move.RunAsync(Cancelled));
    }

    private static void Add(
        MigrationFixture rig,
        string id,
        string cron = "0 8 * * *",
        Expression<Action<Reports>>? call = null,
        MisfireHandlingMode misfire = MisfireHandlingMode.Relaxed) =>
        new RecurringJobManager(rig.Hangfire).AddOrUpdate(
            id, call ?? Reports.Plain, cron, new RecurringJobOptions { MisfireHandling = misfire });

    // Sets a field of a recurring job directly in Hangfire's storage, to simulate data written by another machine or an
    // older version of the application.
    private static void Set(MigrationFixture rig, string id, string field, string value)
    {
        using var connection = rig.Hangfire.GetConnection();
        connection.SetRangeInHash($"recurring-job:{id}", [new(field, value)]);
    }
}
