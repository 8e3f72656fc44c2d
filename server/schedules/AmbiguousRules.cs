using Sched.Calendar;
using Sched.V1;

namespace Sched.Server.Schedules;

/// <summary>
/// Rejects the cron patterns and RRULEs that their author may have meant differently. A schedule that already has such
/// a rule may keep it.
/// </summary>
internal static class AmbiguousRules
{
    /// <param name="field">The path of the times, for errors.</param>
    /// <param name="times">Times that are otherwise valid.</param>
    /// <param name="stored">The schedule's current times; null for none.</param>
    public static ApiError? Validate(string field, ScheduleTimes times, ScheduleTimes? stored = null)
    {
        ApiError? errors = null;
        foreach (var (i, pattern) in times.Cron.Index())
        {
            errors |= stored?.Cron.Contains(pattern) is true
                ? null
                : Validate($"{field}.cron[{i}]", new CronSpec(pattern));
        }

        foreach (var (i, rule) in times.Rrule.Index())
        {
            errors |= stored?.Rrule.Contains(RRuleSpec.Normalize(rule)) is true
                ? null
                : Validate($"{field}.rrule[{i}]", new RRuleSpec(rule));
        }

        return errors;
    }

    private static ApiError? Validate(string field, TimeSpec rule)
    {
        try
        {
            rule.ValidateNew();
            return null;
        }
        catch (CalendarException error)
        {
            return ApiErrors.InvalidField(field, error.OneLineMessage);
        }
    }
}
