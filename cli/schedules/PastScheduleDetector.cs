using Sched.Calendar;
using Sched.Sdk;

namespace Sched.Cli.Schedules;

/// <summary>
/// Detects schedules that would never run because all their times are in the past, such as after a mistyped year.
/// </summary>
internal static class PastScheduleDetector
{
    // The maximum number of steps spent searching for an occurrence, because some recurrence rules are slow to
    // evaluate. If exceeded, validation is left to the cluster.
    private const long MaxSteps = 2_000_000;

    /// <summary>Returns an error message; null if there is a future occurrence.</summary>
    public static string? Find(string schedule, ScheduleTimes times, DateTimeOffset now)
    {
        (string Option, string Text, TimeSpec Spec)[] rules =
        [
            .. times.At.Select(static text => ("--at", text, (TimeSpec)new AtSpec(text))),
            .. times.Cron.Select(static text => ("--cron", text, (TimeSpec)new CronSpec(text))),
            .. times.RRule.Select(static text => ("--rrule", text, (TimeSpec)new RRuleSpec(text))),
        ];
        return times is { Every: [], EveryDays: null } && rules is [var (option, text, _), ..]
            && rules.All(rule => IsPast(
                new ScheduleDefinition { Name = schedule, Zone = times.TimeZone, Specs = [rule.Spec] }, now))
            ? $"{option}: '{text}' is in the past (zone {times.TimeZone}, now {TimeText.Minute(now)}). Specify a "
                + "future time. "
                + "To run a job once now, use 'schedctl job submit'."
            : null;
    }

    private static bool IsPast(ScheduleDefinition definition, DateTimeOffset now)
    {
        try
        {
            var times = new CompiledSchedule(definition, ZoneData.Embedded, new StepBudget(MaxSteps));
            var nowMs = now.ToUnixTimeMilliseconds();
            return times.TryGetPrevious(nowMs, out _) && !times.TryGetNext(nowMs, out _);
        }
        catch (CalendarException)
        {
            // Leave validation to the cluster, which may have newer time zone data.
            return false;
        }
    }
}
