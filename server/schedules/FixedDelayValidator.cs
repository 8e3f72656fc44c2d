using Sched.V1;
using Sched.Wire.Api;

namespace Sched.Server.Schedules;

/// <summary>
/// Rejects the options that would have no effect on a schedule with a fixed delay. Default values are accepted, because
/// a schedule that was read from the cluster has them.
/// </summary>
internal static class FixedDelayValidator
{
    private const string NoOverlap = "its runs never overlap";
    private const string NoMisfire = "it never misses a run";
    private const string NoTimes = "it has no fixed times";

    public static ApiError? ErrorOf(string field, ScheduleSpec schedule)
    {
        if (schedule.Times is not { FixedDelay.Length: > 0 } times)
        {
            return null;
        }

        var policy = schedule.Policy ?? new SchedulePolicy();
        (string Field, bool IsSet, string Why)[] options =
        [
            ("policy.overlap", policy.Overlap > Overlap.Skip, NoOverlap),
            ("policy.max_concurrency", policy.MaxConcurrency > 1, NoOverlap),
            ("policy.misfire", policy.Misfire > Misfire.Latest, NoMisfire),
            ("policy.misfire_threshold", policy.MisfireThreshold is not null, NoMisfire),
            ("policy.catchup_window", policy.CatchupWindow is not null, NoMisfire),
            ("policy.max_missed", policy.MaxMissed != 0, NoMisfire),
            ("policy.missed_interval", policy.MissedInterval is not null, NoMisfire),
            ("policy.catch_up", policy.CatchUp, NoMisfire),
            ("policy.jitter", policy.Jitter is not (null or { Seconds: 0, Nanos: 0 }), NoTimes),
            ("times.phase", times.Phase is not null, NoTimes),
            ("times.dst_gap", times.DstGap != DstGapPolicy.Unspecified, NoTimes),
            ("times.dst_repeat", times.DstRepeat > DstRepeatPolicy.Auto, NoTimes),
            ("job.queue", PingQueue.ScheduleOf(schedule.Job?.Queue ?? "") is not null, "pings need fixed times"),
        ];
        return options.Where(static option => option.IsSet).Aggregate(
            (ApiError?)null,
            (errors, option) => errors | ApiErrors.InvalidField(
                $"{field}.{option.Field}",
                $"it does not apply to a schedule with a fixed delay: {option.Why}. Remove it, or use 'every'."));
    }
}
