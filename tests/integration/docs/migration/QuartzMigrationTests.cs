extern alias migration;

using Quartz;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Migration;

/// <summary>A Quartz.NET trigger is either migrated with the same behavior or reported as not migrated.</summary>
public sealed class QuartzMigrationTests
{
    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Triggers_keep_their_misfire_instruction_overlap_group_and_retries()
    {
        await using var rig = await MigrationFixture.StartAsync();
        await AddAsync<PlainJob>(rig, Cron("a"));
        await AddAsync<PlainJob>(rig, Cron("b", misfire: CronTriggerMisfireInstruction.DoNothing)
            .WithExecutionGroup("slow").WithRetryPolicy(Quartz.RetryPolicy.Fixed(30, TimeSpan.FromMinutes(1))));
        await AddAsync<PlainJob>(rig, Cron("c", misfire: CronTriggerMisfireInstruction.IgnoreMisfires)
            .WithOverlapPolicy(OverlapPolicy.CancelPrevious));
        await AddAsync<ExclusiveJob>(rig, Cron("d").WithPriority(6).WithMisfireThreshold(TimeSpan.FromSeconds(5)));
        await AddAsync<PlainJob>(rig, Hourly("e").StartAt(MigrationFixture.Now.AddTicks(12_345)));

        await (await rig.NewQuartzMigrationAsync()).RunAsync(Cancelled);

        var schedules = await rig.SchedulesAsync();
        Assert.Equal(
            [
                ("DEFAULT.a", Misfire.Latest, Overlap.AllowAll, "default", 1),
                ("DEFAULT.b", Misfire.Skip, Overlap.AllowAll, "slow", 31),
                ("DEFAULT.c", Misfire.All, Overlap.CancelOther, "default", 1),
                ("DEFAULT.d", Misfire.Latest, Overlap.BufferOne, "default", 3),
                ("DEFAULT.e", Misfire.Skip, Overlap.AllowAll, "default", 1),
            ],
            schedules.Values.Select(static each =>
                (each.Name, each.Policy.Misfire, each.Policy.Overlap, each.Job.Queue, each.Job.Retry!.MaxAttempts))
                .Order());
        var exclusive = schedules["quartz:DEFAULT.d"];
        Assert.Equal(
            (2, TimeSpan.FromMinutes(5), TimeSpan.FromSeconds(5)),
            (exclusive.Job.Priority, exclusive.Job.RunTimeout, exclusive.Policy.MisfireThreshold));
    }

    [Fact]
    public async Task An_interval_from_completion_becomes_a_fixed_delay_that_keeps_its_next_fire_time()
    {
        await using var rig = await MigrationFixture.StartAsync();
        var next = MigrationFixture.Now.AddMinutes(7);
        await AddAsync<ExclusiveJob>(rig, Trigger("a").StartAt(next).WithSimpleSchedule(static simple =>
            simple.WithInterval(TimeSpan.FromMinutes(1)).RepeatForever().MeasureIntervalFromCompletion(true)));

        Assert.Equal(1, await (await rig.NewQuartzMigrationAsync()).RunAsync(Cancelled));

        Assert.Equal(
            ScheduleTimes.WithFixedDelay(TimeSpan.FromMinutes(1)) with { Start = next },
            (await rig.SchedulesAsync())["quartz:DEFAULT.a"].Times);
    }

    [Fact]
    public async Task A_single_firing_that_must_not_be_late_gets_a_start_deadline()
    {
        await using var rig = await MigrationFixture.StartAsync();
        await AddAsync<PlainJob>(rig, Trigger("once").StartAt(MigrationFixture.Now.AddDays(1)).WithSimpleSchedule(
            static simple => simple.WithMisfireInstruction(SimpleTriggerMisfireInstruction.NextWithRemainingCount)));

        await (await rig.NewQuartzMigrationAsync()).RunAsync(Cancelled);

        var job = await rig.Client.GetAsync("quartz-DEFAULT.once", Cancelled);
        Assert.Equal((TimeSpan.FromMinutes(1), 1), (job.StartDeadline, job.Request!.Retry!.MaxAttempts));
    }

    [Fact]
    public async Task Triggers_without_an_equivalent_are_listed_and_the_others_migrate()
    {
        await using var rig = await MigrationFixture.StartAsync();
        var scheduler = await rig.QuartzAsync();
        await AddAsync<PlainJob>(rig, Cron("cron", "0 0 8 L-3W * ?"));
        await AddAsync<PlainJob>(rig, Hourly("misfire", SimpleTriggerMisfireInstruction.FireNow));
        await AddAsync<PlainJob>(rig, Cron("node").WithPreferredNode(PreferredNode.For("n1")));
        await AddAsync<StatefulJob>(rig, Cron("stateful"));
        var shared = await AddAsync<ExclusiveJob>(rig, Cron("shared-1"));
        await scheduler.ScheduleJob(Cron("shared-2").ForJob(shared).Build(), default, Cancelled);
        await AddAsync<PlainJob>(rig, Cron("recovery"), static job => job.RequestRecovery());
        await AddAsync<PlainJob>(rig, Cron("unknown"), static job => job.WithIdentity("unknown"));
        await AddAsync<PlainJob>(rig, Cron("zzz"));

        var move = await rig.NewQuartzMigrationAsync();
        Assert.Equal(1, await move.RunAsync(Cancelled));

        string[] left = ["cron", "misfire", "node", "recovery", "shared-1", "shared-2", "stateful", "unknown"];
        var stored = await scheduler.GetTriggerKeys(GroupMatcher<TriggerKey>.AnyGroup(), Cancelled);
        Assert.Equal(left, move.Left.Keys.Select(static key => key.Name).Order());
        Assert.Equal(left, stored.Select(static key => key.Name).Order());
        Assert.Equal(["quartz:DEFAULT.zzz"], (await rig.SchedulesAsync()).Keys);
    }

    [Fact]
    public async Task A_step_after_a_month_name_is_ignored_as_in_Quartz_NET()
    {
        await using var rig = await MigrationFixture.StartAsync();
        await AddAsync<PlainJob>(rig, Cron("a", "0 0 8 * MAR/2,10/2 ?"));

        await (await rig.NewQuartzMigrationAsync()).RunAsync(Cancelled);

        Assert.Equal(["0 8 * 3,10,12 *"], (await rig.SchedulesAsync())["quartz:DEFAULT.a"].Times.Cron);
    }

    [Fact]
    public async Task Trigger_keys_that_print_the_same_get_separate_schedules()
    {
        await using var rig = await MigrationFixture.StartAsync();
        await AddAsync<PlainJob>(rig, Cron("_").WithIdentity("c", "a.b"));
        await AddAsync<PlainJob>(rig, Cron("_").WithIdentity("b.c", "a"));

        Assert.Equal(2, await (await rig.NewQuartzMigrationAsync()).RunAsync(Cancelled));
        Assert.Equal(2, (await rig.SchedulesAsync()).Count);
    }

    [Fact]
    public async Task A_dry_run_prints_five_fire_times_of_both_systems_and_changes_nothing()
    {
        await using var rig = await MigrationFixture.StartAsync();
        await AddAsync<PlainJob>(rig, Cron("payroll", "0 0 8 30W 2,5 ?"));
        await using var output = new StringWriter();

        var move = await rig.NewQuartzMigrationAsync();
        Assert.Equal(1, await move.DryRunAsync(output, Cancelled));

        const string Times = "2027-05-31T08:00:00Z 2028-02-29T08:00:00Z 2028-05-30T08:00:00Z 2029-02-28T08:00:00Z "
            + "2029-05-30T08:00:00Z";
        Assert.Equal([$"  quartz   {Times}", $"  sched    {Times}", ""], output.ToString().Split(output.NewLine)[1..]);
        Assert.Empty(await rig.SchedulesAsync());
        Assert.Equal(1, await move.RunAsync(Cancelled));
    }

    [Fact]
    public async Task A_schedule_whose_fire_times_differ_is_not_created()
    {
        await using var rig = await MigrationFixture.StartAsync();
        var source = Cron("a", "0 0 8 ? * MON-FRI").Build();
        var daily = new ScheduleRequest
        {
            Name = "a",
            Times = new() { Cron = ["0 8 * * *"] },
            Job = new() { Type = "a" },
        };

        await Assert.ThrowsAsync<NotSupportedException>(() => new migration::MigrationTarget(rig.Client, "quartz", null)
            .PutAsync(daily, time => source.GetFireTimeAfter(time), Cancelled));
        Assert.Empty(await rig.SchedulesAsync());
    }

    private static TriggerBuilder<Quartz.IJob> Trigger(string name) =>
        TriggerBuilder.Create().WithIdentity(name).StartAt(MigrationFixture.Now);

    private static TriggerBuilder<Quartz.IJob> Cron(
        string name, string cron = "0 0 8 * * ?", CronTriggerMisfireInstruction misfire = default) =>
        Trigger(name).WithCronSchedule(
            cron, schedule => schedule.InTimeZone(TimeZoneInfo.Utc).WithMisfireInstruction(misfire));

    private static TriggerBuilder<Quartz.IJob> Hourly(string name, SimpleTriggerMisfireInstruction misfire = default) =>
        Trigger(name).WithSimpleSchedule(
            simple => simple.WithInterval(TimeSpan.FromHours(1)).RepeatForever().WithMisfireInstruction(misfire));

    private static async Task<JobKey> AddAsync<TJob>(
        MigrationFixture rig, TriggerBuilder<Quartz.IJob> trigger, Action<JobBuilder<TJob>>? configure = null)
        where TJob : Quartz.IJob
    {
        var builder = JobBuilder.Create<TJob>();
        configure?.Invoke(builder);
        var job = builder.Build();
        await (await rig.QuartzAsync()).ScheduleJob(job, trigger.Build(), default, Cancelled);
        return job.Key;
    }

    internal class PlainJob : Quartz.IJob
    {
        public ValueTask Execute(IJobExecutionContext context, CancellationToken cancellationToken) => default;
    }

    [DisallowConcurrentExecution]
    [RetryPolicy(2, "00:00:10")]
    [JobTimeout("00:05:00")]
    internal sealed class ExclusiveJob : PlainJob;

    [DisallowConcurrentExecution]
    [PersistJobDataAfterExecution]
    internal sealed class StatefulJob : PlainJob;
}
