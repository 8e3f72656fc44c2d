using Sched.Calendar;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// Rejects the due times, pause ends and schedule times that the cluster would reject after the commit.
/// <see cref="SchedClient"/> validates the other fields, but has no calendar.
/// </summary>
internal static class OutboxTimesValidator
{
    private const long MaxCalendarSteps = 2_000_000;

    // The cluster counts this range from its creation, so it can also reject slightly earlier times.
    private static readonly TimeSpan MaxTimeUntilDue = TimeSpan.FromMilliseconds((1L << 40) - 2);

    private static readonly DurationRange Pause = FieldRanges.PauseKeyRequest.Duration;

    /// <summary>Validates the due times of a job and its follow-ups.</summary>
    public static void ValidateDue(JobRequest? job, DateTimeOffset now)
    {
        if (job is null)
        {
            return;
        }

        if (((job.Due - now) ?? job.Delay) > MaxTimeUntilDue)
        {
            throw new SchedException(
                ErrorCode.OutOfRange,
                ErrorReasons.DueOutOfRange,
                $"The job of type '{job.Type}' is due too far in the future. The limit is 33 years after cluster "
                + "creation.");
        }

        ValidateDue(job.OnSuccess, now);
        ValidateDue(job.OnDead, now);
    }

    public static void ValidatePauseEnd(DateTimeOffset? until, DateTimeOffset now)
    {
        if (until - now > Pause.Max)
        {
            throw NewPauseError(
                "until", $"it must be at most {Pause.Max.Days} days from now. For a pause without an end, omit it.");
        }
    }

    public static void ValidatePauseDuration(TimeSpan duration)
    {
        if (!Pause.Contains(duration))
        {
            throw NewPauseError("duration", $"it must be from {Pause}.");
        }
    }

    /// <summary>Compiles a schedule's times, with the embedded time zone data and without its calendar.</summary>
    public static void ValidateTimes(ScheduleRequest schedule, string space)
    {
        try
        {
            var definition = ToDefinition(schedule.Times) with { Namespace = space, Name = schedule.Name };
            var compiled = new CompiledSchedule(definition, ZoneData.Embedded, new StepBudget(MaxCalendarSteps));
            if (!schedule.Times.Manual && !compiled.TryGetNext(-1, out _))
            {
                throw NewError(ErrorReasons.NeverFires, "times", "nothing between 1970 and 2199 matches.");
            }
        }
        catch (CalendarException error)
        {
            throw error.Error switch
            {
                CalendarError.NeverFires => NewError(ErrorReasons.NeverFires, "times", error.OneLineMessage),
                CalendarError.UnknownZone => NewError(ErrorReasons.InvalidField, "times.time_zone", error.Message),
                _ => NewError(ErrorReasons.InvalidField, "times", error.OneLineMessage),
            };
        }
    }

    private static SchedException NewError(string reason, string field, string problem) =>
        new(ErrorCode.InvalidArgument, reason, $"The schedule's '{field}' is not valid: {problem}")
        {
            Fields = [new FieldViolation(field, problem)],
        };

    private static SchedException NewPauseError(string field, string problem) =>
        new(ErrorCode.InvalidArgument, ErrorReasons.InvalidField, $"The pause's '{field}' is not valid: {problem}")
        {
            Fields = [new FieldViolation(field, problem)],
        };

    private static ScheduleDefinition ToDefinition(ScheduleTimes times) => new()
    {
        Zone = times.TimeZone.Length == 0 ? "UTC" : times.TimeZone,
        Specs =
        [
            .. times.Cron.Select(static pattern => new CronSpec(pattern)),
            .. times.Every.Select(duration => new EverySpec(duration, times.Phase?.ToUnixTimeMilliseconds() ?? 0)),
            .. times.RRule.Select(static rule => new RRuleSpec(rule)),
            .. times.At.Select(static at => new AtSpec(at)),
            .. times.FixedDelay is { } delay ? [new FixedDelaySpec(delay)] : (TimeSpec[])[],
            .. times.Manual ? [new ManualSpec()] : (TimeSpec[])[],
            .. times.EveryDays is { } days ? [new DaysSpec(days.Days, days.At, days.Anchor)] : (TimeSpec[])[],
        ],
        Exclusions = [.. times.Exclude.Select(DateRange.Parse)],
        CalendarName = times.Calendar ?? "",
        NonBusinessDay = (Calendar.NonBusinessDayPolicy)Math.Max(0, (int)(times.NonBusinessDay ?? 0) - 1),
        BusinessDay = times.BusinessDay,
        DstGap = (GapPolicy?)times.DstGap,
        DstRepeat = (OverlapPolicy?)times.DstRepeat ?? OverlapPolicy.Auto,
        StartMs = times.Start?.ToUnixTimeMilliseconds(),
        EndMs = times.End?.ToUnixTimeMilliseconds(),
    };
}
