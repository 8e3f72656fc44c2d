using Google.Protobuf.Collections;
using Sched.Calendar;
using Sched.V1;
using Enum = System.Enum;

namespace Sched.Server.Schedules;

/// <summary>
/// Validates schedule times. All schedules in a request share one step budget, which bounds the request's duration.
/// </summary>
/// <param name="ns">The namespace of the schedules.</param>
/// <param name="zones">The time zone data to use.</param>
/// <param name="minIntervalMs">
/// The shortest allowed time between two occurrences of a schedule, in milliseconds.
/// </param>
/// <param name="calendarOf">Finds one of the namespace's calendars by name; null if it does not exist.</param>
internal sealed class ScheduleTimesValidator(
    string ns, ZoneData zones, long minIntervalMs, Func<string, BusinessCalendar?> calendarOf)
{
    /// <summary>
    /// The maximum number of calendar steps to validate the schedules in one request: at most two seconds of work. A
    /// cron pattern takes one step, most recurrence rules a few dozen.
    /// </summary>
    public const long MaxCalendarSteps = 2_000_000;

    private const int MaxTimesBytes = 16 * 1024;

    private static readonly (string Field, Func<ScheduleTimes, RepeatedField<string>> In)[] TimingRuleFields =
    [
        ("cron", static times => times.Cron), ("every", static times => times.Every),
        ("rrule", static times => times.Rrule), ("at", static times => times.At),
    ];

    private readonly StepBudget _stepBudget = new(MaxCalendarSteps);
    private string? _fieldThatExhaustedBudget;

    /// <summary>The first fire time of the schedule that was last found valid; 0 if it has no fixed one.</summary>
    public long FirstFireUnixMs { get; private set; }

    public ApiError? Validate(string field, ScheduleSpec schedule)
    {
        if (schedule.Times is not { } times)
        {
            return ApiErrors.InvalidField(field, "it is missing. Specify when the schedule fires, or set manual.");
        }

        if (times.CalculateSize() > MaxTimesBytes)
        {
            return ApiErrors.InvalidField(field, $"it exceeds {MaxTimesBytes} bytes.");
        }

        foreach (var (name, time) in new[] { ("start", times.Start), ("end", times.End), ("phase", times.Phase) })
        {
            if (time is not null && !Times.IsValid(time))
            {
                return ApiErrors.InvalidField($"{field}.{name}", "it is not a valid timestamp.");
            }
        }

        if (!Enum.IsDefined(times.DstGap) || !Enum.IsDefined(times.DstRepeat))
        {
            return ApiErrors.InvalidField(
                $"{field}.{(Enum.IsDefined(times.DstGap) ? "dst_repeat" : "dst_gap")}", "it has an unknown value.");
        }

        if (!Enum.IsDefined(times.NonBusinessDay) || (times.NonBusinessDay != 0 && times.Calendar.Length == 0))
        {
            return ApiErrors.InvalidField(
                $"{field}.non_business_day", "it requires a calendar, and must be SKIP, NEXT or PREVIOUS.");
        }

        // The engine knows only the due time of a moved run, so a put during its jitter delay could lose it.
        if (ScheduleTimesCompiler.ShiftsToBusinessDays(times)
            && schedule.Policy?.Jitter is not (null or { Seconds: 0, Nanos: 0 }))
        {
            return ApiErrors.InvalidField(
                $"{field}.{(times.BusinessDay == 0 ? "non_business_day" : "business_day")}",
                "a schedule with jitter cannot move its runs. To spread them, use H in the cron expression instead.");
        }

        if (times.Calendar.Length > 0
            && ScheduleRequestConverter.ValidateName($"{field}.calendar", times.Calendar) is { } error)
        {
            return error;
        }

        return _fieldThatExhaustedBudget is null
            ? ValidateByCompiling(field, times, schedule.Name)
            : ApiErrors.InvalidField(
                field, $"{_fieldThatExhaustedBudget} has exhausted this request's computation budget. "
                    + "Send this schedule in a separate request.");
    }

    private ApiError FiresTooOftenError(string field, long gapMs) => ApiErrors.InvalidField(
        field, $"it fires again after {gapMs} ms, and namespace '{ns}' requires at least {minIntervalMs} ms. "
        + "Use a longer interval ('1m' is a minute, '1ms' is not), or change the namespace's min_schedule_interval.");

    private ApiError? ValidateByCompiling(string field, ScheduleTimes times, string name)
    {
        var qualifiedName = ScheduleTimesCompiler.GetQualifiedName(ns, name);
        try
        {
            var calendar = times.Calendar.Length == 0 ? null : calendarOf(times.Calendar);
            var compiled = ScheduleTimesCompiler.Compile(times, qualifiedName, zones, _stepBudget, calendar);
            var firstMs = 0L;
            var neverFires = !times.Manual && !compiled.TryGetNext(-1, out firstMs);

            // The first run of a fixed delay does not wait for the delay.
            FirstFireUnixMs = compiled.FixedDelayMs == 0 ? firstMs : Times.ToMsRoundedUp(times.Start ?? new());
            return neverFires
                ? ApiErrors.ScheduleNeverFires(
                    field, "nothing between 1970 and 2199 matches. Check start, end, exclusions and the calendar.")
                : compiled.FindGapShorterThan(minIntervalMs) is { } gapMs ? FiresTooOftenError(field, gapMs)
                : null;
        }
        catch (CalendarException) when (_stepBudget.RemainingSteps == 0)
        {
            _fieldThatExhaustedBudget = field;
            return ApiErrors.InvalidField(
                field, $"finding its next fire time exceeds the request's budget of {MaxCalendarSteps} steps. "
                    + "Simplify the recurrence rules, or put fewer such schedules in one request.");
        }
        catch (CalendarException e)
        {
            return e.Error switch
            {
                CalendarError.NeverFires => ApiErrors.ScheduleNeverFires(field, e.OneLineMessage),
                CalendarError.UnknownZone => ApiErrors.InvalidField($"{field}.time_zone", e.Message)
                    | ValidateWithout(static rest => rest.TimeZone = "UTC"),
                _ when e.Field == "fixed-delay" || (e.Field == "duration" && times.Every.Count == 0) =>
                    ApiErrors.InvalidField($"{field}.fixed_delay", e.Message),
                _ when e.Field == "non-business-day" => ApiErrors.InvalidField($"{field}.non_business_day", e.Message),
                _ when e.Field == "business-day" => ApiErrors.InvalidField($"{field}.business_day", e.Message),
                _ when e.Field == "exclude" => ApiErrors.InvalidField($"{field}.exclude", e.Message)
                    | ValidateWithout(static rest => rest.Exclude.Clear()),
                _ => ValidateEachRule(field, times, qualifiedName) ?? ApiErrors.InvalidField(field, e.OneLineMessage),
            };
        }

        // Removes the invalid field and validates the remaining fields.
        ApiError? ValidateWithout(Action<ScheduleTimes> remove)
        {
            var rest = times.Clone();
            remove(rest);
            return ValidateByCompiling(field, rest, name);
        }
    }

    // Validates each timing rule separately, so that the error names every invalid one. Returns null if there is only
    // one rule.
    private ApiError? ValidateEachRule(string field, ScheduleTimes times, string qualifiedName)
    {
        ApiError? errors = null;
        if (TimingRuleFields.Sum(list => list.In(times).Count) == 1)
        {
            return errors;
        }

        foreach (var list in TimingRuleFields)
        {
            var items = list.In(times);
            for (var i = 0; i < items.Count; i++)
            {
                var singleRule = new ScheduleTimes { Phase = times.Phase };
                list.In(singleRule).Add(items[i]);
                try
                {
                    ScheduleTimesCompiler.Compile(singleRule, qualifiedName, zones, _stepBudget);
                }
                catch (CalendarException e)
                {
                    errors |= ApiErrors.InvalidField($"{field}.{list.Field}[{i}]", e.OneLineMessage);
                }
            }
        }

        return errors;
    }
}
