using System.Globalization;

namespace Sched.Sdk;

/// <summary>When a schedule starts its runs. If several properties are set, their times are combined.</summary>
public sealed record ScheduleTimes
{
    /// <summary>Clones the message, so that <c>with</c> does not modify the original.</summary>
    private ScheduleTimes(ScheduleTimes other) => Proto = other.Proto.Clone();

    /// <summary>The underlying protobuf message.</summary>
    internal V1.ScheduleTimes Proto { get; private init; } = new() { TimeZone = "UTC" };

    /// <summary>
    /// The time zone of all local times, such as <c>Europe/Berlin</c>. The cluster stores a Windows name as its IANA
    /// name. Default: <c>UTC</c>.
    /// </summary>
    public string TimeZone
    {
        get => Proto.TimeZone;
        init => Proto.TimeZone = value;
    }

    /// <summary>
    /// Cron patterns of five fields, six (seconds first) or seven (year last), or nicknames such as <c>@daily</c>. See
    /// docs/reference/schedule-syntax.md. Default: none.
    /// </summary>
    public IReadOnlyList<string> Cron
    {
        get => Proto.Cron;
        init => Messages.Copy(value, Proto.Cron);
    }

    /// <summary>
    /// Intervals of elapsed time, such as <c>90s</c>, <c>1h30m</c> or <c>PT6H</c> (ISO 8601). Default: none.
    /// </summary>
    public IReadOnlyList<string> Every
    {
        get => Proto.Every;
        init => Messages.Copy(value, Proto.Every);
    }

    /// <summary>The point in time that <see cref="Every"/> counts from. Default: 1970-01-01T00:00Z.</summary>
    public DateTimeOffset? Phase
    {
        get => Messages.ToTime(Proto.Phase);
        init => Proto.Phase = Messages.ToTimestamp(value);
    }

    /// <summary>An interval in calendar days, in the schedule's time zone. Default: none.</summary>
    public DayInterval? EveryDays
    {
        get => Messages.ToDays(Proto.EveryDays);
        init => Proto.EveryDays = Messages.ToDays(value);
    }

    /// <summary>RFC 5545 recurrence rules with a frequency from DAILY to YEARLY. Default: none.</summary>
    public IReadOnlyList<string> RRule
    {
        get => Proto.Rrule;
        init => Messages.Copy(value, Proto.Rrule);
    }

    /// <summary>
    /// One-off times, such as <c>2026-12-24T09:00</c>. Times without an offset use the schedule's time zone. Default:
    /// none.
    /// </summary>
    public IReadOnlyList<string> At
    {
        get => Proto.At;
        init => Messages.Copy(value, Proto.At);
    }

    /// <summary>
    /// The time from the end of a run, including its retries and its batch, to the next run, such as <c>90s</c>. The
    /// first run is due immediately, or at <see cref="Start"/>. It cannot be combined with other rules, excluded dates,
    /// jitter, or the policies for overlapping and missed runs. Default: none.
    /// </summary>
    /// <exception cref="ArgumentException"><see cref="Manual"/> is set.</exception>
    public string? FixedDelay
    {
        get => Proto.FixedDelay.OrNull();
        init
        {
            if (string.IsNullOrEmpty(value))
            {
                Proto.ClearFixedDelay();
            }
            else
            {
                Proto.FixedDelay = Manual ? throw TwoKinds(nameof(value)) : value;
            }
        }
    }

    /// <summary>
    /// Whether the schedule has no times, and runs only when it is triggered. Of the other timing properties and the
    /// policy, only the time zone, the concurrency limit and <see cref="Overlap.AllowAll"/> apply. Default: false.
    /// </summary>
    /// <exception cref="ArgumentException"><see cref="FixedDelay"/> is set.</exception>
    public bool Manual
    {
        get => Proto.Manual;
        init
        {
            if (value)
            {
                Proto.Manual = FixedDelay is null ? value : throw TwoKinds(nameof(value));
            }
            else
            {
                Proto.ClearManual();
            }
        }
    }

    /// <summary>
    /// Local dates to skip: a single date such as <c>2026-12-24</c>, or an inclusive range of two dates separated by a
    /// slash. Default: none.
    /// </summary>
    public IReadOnlyList<string> Exclude
    {
        get => Proto.Exclude;
        init => Messages.Copy(value, Proto.Exclude);
    }

    /// <summary>
    /// The name of a calendar in the schedule's namespace; see <see cref="CalendarClient"/>. Default: none.
    /// </summary>
    public string? Calendar
    {
        get => Proto.Calendar.OrNull();
        init => Proto.Calendar = value ?? "";
    }

    /// <summary>
    /// What happens on the non-business days of <see cref="Calendar"/>. Only a schedule with one time of day and no
    /// jitter can move its runs. Default: <see cref="NonBusinessDayPolicy.Skip"/>.
    /// </summary>
    public NonBusinessDayPolicy? NonBusinessDay
    {
        get => Proto.NonBusinessDay == 0 ? null : (NonBusinessDayPolicy)Proto.NonBusinessDay;
        init => Proto.NonBusinessDay = (V1.NonBusinessDayPolicy)(value ?? 0);
    }

    /// <summary>
    /// Runs on the nth business day of each month: 1 to 31, or -1 (the last) to -31. Requires a <see cref="Calendar"/>,
    /// and a <see cref="Cron"/> pattern with one time of day and <c>*</c> in both day fields, such as <c>0 9 * * *</c>.
    /// A run's scheduled fire time is on the last day of its month. Default: 0, for none.
    /// </summary>
    public int BusinessDay
    {
        get => Proto.BusinessDay;
        init => Proto.BusinessDay = value;
    }

    /// <summary>
    /// How to handle a local time that is skipped by a DST transition. Default: <see cref="DstGapPolicy.Shift"/> for
    /// <see cref="RRule"/>, otherwise <see cref="DstGapPolicy.NextValid"/>.
    /// </summary>
    public DstGapPolicy? DstGap
    {
        get => Proto.DstGap == 0 ? null : (DstGapPolicy)Proto.DstGap;
        init => Proto.DstGap = (V1.DstGapPolicy)(value ?? 0);
    }

    /// <summary>
    /// How to handle a local time that is repeated by a DST transition. Default:
    /// <see cref="Sdk.DstRepeatPolicy.Auto"/>.
    /// </summary>
    public DstRepeatPolicy? DstRepeat
    {
        get => Proto.DstRepeat == 0 ? null : (DstRepeatPolicy)Proto.DstRepeat;
        init => Proto.DstRepeat = (V1.DstRepeatPolicy)(value ?? 0);
    }

    /// <summary>The earliest time at which an occurrence may run. Default: now.</summary>
    public DateTimeOffset? Start
    {
        get => Messages.ToTime(Proto.Start);
        init => Proto.Start = Messages.ToTimestamp(value);
    }

    /// <summary>The end of the schedule: an occurrence at this time or later does not run. Default: no end.</summary>
    public DateTimeOffset? End
    {
        get => Messages.ToTime(Proto.End);
        init => Proto.End = Messages.ToTimestamp(value);
    }

    /// <summary>Runs at a fixed interval of elapsed time.</summary>
    /// <param name="interval">The interval in whole milliseconds, at least 1 ms.</param>
    /// <param name="phase">The point in time that the intervals count from. Default: 1970-01-01T00:00Z.</param>
    public static ScheduleTimes Elapsed(TimeSpan interval, DateTimeOffset? phase = null) => new()
    {
        Every = [TextOf(interval)],
        Phase = phase,
    };

    /// <summary>Runs a fixed time after the previous run has finished. See <see cref="FixedDelay"/>.</summary>
    /// <param name="delay">The delay in whole milliseconds, at least 1 ms.</param>
    public static ScheduleTimes WithFixedDelay(TimeSpan delay) => new() { FixedDelay = TextOf(delay) };

    /// <summary>Runs every day.</summary>
    /// <param name="at">The local time, in whole seconds.</param>
    /// <param name="zone">The IANA or Windows time zone, such as <c>Europe/Berlin</c>.</param>
    public static ScheduleTimes Daily(TimeOnly at, string zone = "UTC") => Pattern(at, "* * *", zone);

    /// <summary>Runs every week.</summary>
    /// <param name="day">The day of the week.</param>
    /// <param name="at">The local time, in whole seconds.</param>
    /// <param name="zone">The IANA or Windows time zone, such as <c>Europe/Berlin</c>.</param>
    public static ScheduleTimes Weekly(DayOfWeek day, TimeOnly at, string zone = "UTC") =>
        Pattern(at, $"* * {(int)day}", zone);

    /// <summary>Runs every month.</summary>
    /// <param name="day">The day of the month, 1 to 31. Months without it are skipped. Null: the last day.</param>
    /// <param name="at">The local time, in whole seconds.</param>
    /// <param name="zone">The IANA or Windows time zone, such as <c>Europe/Berlin</c>.</param>
    public static ScheduleTimes Monthly(int? day, TimeOnly at, string zone = "UTC") =>
        Pattern(at, day is { } date ? $"{date} * *" : "L * *", zone);

    /// <param name="message">
    /// The message to wrap. The new object takes ownership of it, so the caller must not modify it afterwards.
    /// </param>
    internal static ScheduleTimes Of(V1.ScheduleTimes message) => new()
    {
        Proto = message,
        TimeZone = message.TimeZone.OrNull() ?? "UTC",
    };

    private static ArgumentException TwoKinds(string parameter) =>
        new("A schedule cannot be manual and have a fixed delay. Clear one before setting the other.", parameter);

    private static string TextOf(TimeSpan span) =>
        string.Create(CultureInfo.InvariantCulture, $"{span.Ticks / TimeSpan.TicksPerMillisecond}ms");

    private static ScheduleTimes Pattern(TimeOnly at, string days, string zone) => new()
    {
        Cron = [string.Create(CultureInfo.InvariantCulture, $"{at.Second} {at.Minute} {at.Hour} {days}")],
        TimeZone = zone,
    };
}

/// <summary>An interval in calendar days, in the schedule's time zone.</summary>
/// <param name="Days">The interval, at least 1 day.</param>
/// <param name="At">The local times to run at on each matching day, such as <c>09:00</c>.</param>
/// <param name="Anchor">
/// The date from which intervals are counted, such as <c>2026-12-24</c>. Default: 1970-01-01.
/// </param>
public sealed record DayInterval(int Days, IReadOnlyList<string> At, string Anchor = "");

/// <summary>How to handle a local time that is skipped by a DST transition.</summary>
public enum DstGapPolicy
{
    /// <summary>
    /// One run starts as soon as the clocks have moved forward, even if several scheduled times were skipped.
    /// </summary>
    NextValid = 1,

    /// <summary>No run starts.</summary>
    Skip = 2,

    /// <summary>The run is shifted by the length of the gap: a 02:30 run starts at 03:30.</summary>
    Shift = 3,
}

/// <summary>How to handle a local time that is repeated by a DST transition.</summary>
public enum DstRepeatPolicy
{
    /// <summary>
    /// A cron pattern whose minute or hour field begins with <c>*</c> fires at both instances of the repeated time. All
    /// other rules fire only at the first instance.
    /// </summary>
    Auto = 1,

    /// <summary>Fires at the first instance of the repeated time.</summary>
    First = 2,

    /// <summary>Fires at the second instance of the repeated time.</summary>
    Last = 3,

    /// <summary>Fires at both instances of the repeated time.</summary>
    Both = 4,
}
