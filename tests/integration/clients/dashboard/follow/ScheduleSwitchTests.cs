using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>Changes a schedule that has every timing option to a fixed delay, or to manual, in the editor.</summary>
public sealed class ScheduleSwitchTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private static readonly SchedulePolicy OfAllOccurrences =
        new() { LateAfter = 90 * Minute, MaxRuns = 9, PauseAfterFailures = 3 };

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("delay 5m")]
    [InlineData("manual")]
    public async Task Hidden_options_that_no_longer_apply_are_removed_and_visible_ones_are_rejected(string when)
    {
        await using var node = await VirtualTimeDashboard.StartAsync();
        var times = new ScheduleTimes
        {
            Cron = ["@daily"],
            Every = ["1h"],
            Phase = VirtualTimeDashboard.Start,
            DstGap = DstGapPolicy.Skip,
            DstRepeat = DstRepeatPolicy.Both,
        };
        var policy = OfAllOccurrences with
        {
            Overlap = Overlap.BufferAll,
            MaxConcurrency = 2,
            Misfire = Misfire.All,
            MisfireThreshold = Minute,
            CatchupWindow = 60 * Minute,
            MaxMissed = 5,
            MissedInterval = Minute,
            CatchUp = true,
            Jitter = Minute,
        };
        await node.Client.Schedules.PutAsync(
            new ScheduleRequest { Name = "s", Times = times, Policy = policy, Job = new JobRequest { Type = "t" } },
            Stop);
        (string, string)[] form =
        [
            ("do", "save"), ("often", "pattern"), ("when", when), ("type", "t"), ("time_zone", "UTC"),
            ("late", when == "manual" ? "" : "1h30m"), ("missed", "Latest"), ("overlap", "Skip"),
        ];

        await node.PressAsync("/edit/s", [.. form, ("jitter", "1m")]);
        Assert.Equal(policy, (await node.Client.Schedules.GetAsync("s", Stop)).Request.Policy);
        await node.PressAsync("/edit/s", [.. form, ("jitter", "")]);

        var saved = (await node.Client.Schedules.GetAsync("s", Stop)).Request;
        Assert.Equal(
            when == "manual"
                ? (new ScheduleTimes { Manual = true }, new SchedulePolicy { MaxConcurrency = 2 })
                : (new ScheduleTimes { FixedDelay = "5m" }, OfAllOccurrences),
            (saved.Times, saved.Policy));
    }
}
