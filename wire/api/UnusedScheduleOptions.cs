using Sched.V1;

namespace Sched.Wire.Api;

/// <summary>
/// Finds the options that would have no effect on a manual schedule or on one with a fixed delay. Default values are
/// accepted, because a schedule that was read from the cluster has them.
/// </summary>
public static class UnusedScheduleOptions
{
    /// <summary>Returns the path of each such option, and why it is rejected.</summary>
    public static IEnumerable<(string Field, string Problem)> Find(ScheduleSpec schedule)
    {
        ArgumentNullException.ThrowIfNull(schedule);
        if (schedule.Times is not (({ FixedDelay.Length: > 0 } or { Manual: true }) and var times))
        {
            return [];
        }

        var policy = schedule.Policy ?? new SchedulePolicy();
        var why = times.Manual
            ? "it does not apply to a manual schedule, which has no times. Remove it, or remove manual."
            : "it does not apply to a schedule with a fixed delay, whose runs have no fixed times, never overlap and "
                + "are never missed. Remove it, or use 'every'.";
        return ListFixedTimeOptions(times, policy, schedule.Job)
            .Concat(times.Manual ? ListOccurrenceOptions(times, policy) : ListOverlapOptions(policy))
            .Where(static option => option.IsSet)
            .Select(option => (option.Field, why));
    }

    private static (string Field, bool IsSet)[] ListFixedTimeOptions(
        ScheduleTimes times, SchedulePolicy policy, JobSpec? job) =>
    [
        ("policy.misfire", policy.Misfire > Misfire.Latest),
        ("policy.misfire_threshold", policy.MisfireThreshold is not null),
        ("policy.catchup_window", policy.CatchupWindow is not null),
        ("policy.max_missed", policy.MaxMissed != 0),
        ("policy.missed_interval", policy.MissedInterval is not null),
        ("policy.catch_up", policy.CatchUp),
        ("policy.jitter", policy.Jitter is not (null or { Seconds: 0, Nanos: 0 })),
        ("times.phase", times.Phase is not null),
        ("times.dst_gap", times.DstGap != DstGapPolicy.Unspecified),
        ("times.dst_repeat", times.DstRepeat > DstRepeatPolicy.Auto),
        ("job.queue", PingQueue.ScheduleOf(job?.Queue ?? "") is not null),
    ];

    private static (string Field, bool IsSet)[] ListOverlapOptions(SchedulePolicy policy) =>
        [("policy.overlap", policy.Overlap > Overlap.Skip), ("policy.max_concurrency", policy.MaxConcurrency > 1)];

    private static (string Field, bool IsSet)[] ListOccurrenceOptions(ScheduleTimes times, SchedulePolicy policy) =>
    [
        ("times.cron", times.Cron.Count > 0), ("times.every", times.Every.Count > 0),
        ("times.every_days", times.EveryDays is not null), ("times.rrule", times.Rrule.Count > 0),
        ("times.at", times.At.Count > 0),
        ("times.exclude", times.Exclude.Count > 0), ("times.calendar", times.Calendar.Length > 0),
        ("times.start", times.Start is not null), ("times.end", times.End is not null),
        ("policy.overlap", policy.Overlap is > Overlap.Skip and not Overlap.AllowAll),
        ("policy.max_runs", policy.MaxRuns != 0), ("policy.late_after", policy.LateAfter is not null),
        ("policy.pause_after_failures", policy.PauseAfterFailures != 0),
    ];
}
