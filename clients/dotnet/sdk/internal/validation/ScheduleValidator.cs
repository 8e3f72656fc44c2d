using System.Globalization;
using Sched.Wire.Api;

namespace Sched.Sdk.Internal;

/// <summary>
/// Applies the cluster's rules for the form of a schedule, except those that need the calendar, such as the syntax of a
/// cron pattern. <c>OutboxValidationTests</c> compares it with a node's rules.
/// </summary>
internal static class ScheduleValidator
{
    private const int MaxTimesBytes = 16 * 1_024;
    private const string ReservedLabel = "sched/set";

    public static void Validate(FieldErrors errors, V1.PutSchedule put)
    {
        var schedule = put.Schedule;
        var policy = schedule.Policy ?? new V1.SchedulePolicy();
        errors.AddIf(!IsEtag(put.Etag), "etag", "it is not valid. Read the schedule again and send its current etag.");
        errors.CheckPrefixName("name", schedule.Name);
        errors.Add("labels", FieldRules.CheckMap(schedule.Labels));
        errors.AddIf(schedule.Labels.ContainsKey(ReservedLabel), "labels", $"the key '{ReservedLabel}' is reserved.");
        errors.Add("set", FieldRules.CheckLine(schedule.Set));
        errors.Add("runbook", FieldRules.CheckLine(schedule.Runbook, FieldRanges.ScheduleSpec.RunbookLength));
        ValidatePolicy(errors, policy);
        ValidateTimes(errors, schedule.Times, policy);
        foreach (var (field, problem) in UnusedScheduleOptions.Find(schedule))
        {
            errors.Add(field, problem);
        }

        JobValidator.RejectDependencies(errors, schedule.Job, "job.", "the job of a schedule");
        JobValidator.Validate(errors, schedule.Job, "job.");
    }

    private static bool IsEtag(string etag) => etag is "" or "none"
        || (long.TryParse(etag, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var revision)
            && revision > 0);

    private static void ValidatePolicy(FieldErrors errors, V1.SchedulePolicy policy)
    {
        errors.CheckEnum("policy.overlap", policy.Overlap);
        errors.CheckEnum("policy.misfire", policy.Misfire);
        foreach (var (field, problem) in FieldRules.CheckRanges(policy))
        {
            errors.Add($"policy.{field}", problem);
        }
    }

    private static void ValidateTimes(FieldErrors errors, V1.ScheduleTimes times, V1.SchedulePolicy policy)
    {
        const string NonBusinessDay = "times.non_business_day";
        errors.AddIf(times.CalculateSize() > MaxTimesBytes, "times", $"it exceeds {MaxTimesBytes} bytes.");
        errors.CheckEnum("times.dst_gap", times.DstGap);
        errors.CheckEnum("times.dst_repeat", times.DstRepeat);
        errors.CheckEnum(NonBusinessDay, times.NonBusinessDay);
        errors.AddIf(
            times.NonBusinessDay != 0 && times.Calendar.Length == 0, NonBusinessDay, "it requires a calendar.");
        var movesRuns = times.NonBusinessDay > V1.NonBusinessDayPolicy.Skip || times.BusinessDay != 0;
        errors.AddIf(
            movesRuns && policy.Jitter is { } jitter && DurationRange.ToMs(jitter) != 0, "policy.jitter",
            "a schedule with jitter cannot move its runs. Use H in the cron expression instead.");
        if (times.Calendar.Length > 0)
        {
            errors.CheckPrefixName("times.calendar", times.Calendar);
        }
    }
}
