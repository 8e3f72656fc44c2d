namespace Sched.Calendar;

/// <summary>When a schedule fires, as written by the user.</summary>
public sealed record ScheduleDefinition
{
    /// <summary>The schedule's namespace. It is hashed to choose the value of <c>H</c> in cron patterns.</summary>
    public string Namespace { get; init; } = "default";

    /// <summary>The schedule's name. It is hashed to choose the value of <c>H</c> in cron patterns.</summary>
    public string Name { get; init; } = "";

    /// <summary>The time zone of all local times. Default: UTC.</summary>
    public string Zone { get; init; } = "UTC";

    /// <summary>The rules. The schedule fires whenever one of them matches.</summary>
    public required IReadOnlyList<TimeSpec> Specs { get; init; }

    /// <summary>Local dates on which the schedule does not fire.</summary>
    public IReadOnlyList<DateRange> Exclusions { get; init; } = [];

    /// <summary>The name of the schedule's calendar, for descriptions; empty for none.</summary>
    public string CalendarName { get; init; } = "";

    /// <summary>The calendar's days. Null treats every day as a business day.</summary>
    public BusinessCalendar? Calendar { get; init; }

    /// <summary>Moving occurrences requires that all rules have the same single time of day.</summary>
    public NonBusinessDayPolicy NonBusinessDay { get; init; }

    /// <summary>
    /// The business day of the month on which the schedule fires, counted from the end if negative; 0 for none. Each
    /// month's occurrence is on its last day, and the calendar moves it.
    /// </summary>
    public int BusinessDay { get; init; }

    /// <summary>
    /// What happens to local times that do not exist. Null: <see cref="GapPolicy.Shift"/> for RRULE, otherwise
    /// <see cref="GapPolicy.NextValid"/>.
    /// </summary>
    public GapPolicy? DstGap { get; init; }

    /// <summary>What happens to local times that occur twice.</summary>
    public OverlapPolicy DstRepeat { get; init; } = OverlapPolicy.Auto;

    /// <summary>The schedule does not fire before this time. Unix milliseconds.</summary>
    public long? StartMs { get; init; }

    /// <summary>The schedule fires only before this time. Unix milliseconds.</summary>
    public long? EndMs { get; init; }

    /// <summary>
    /// Whether the cluster has accepted the definition. An RRULE that never fires is then no error, because an earlier
    /// release may have found times for it, and the other rules must keep firing.
    /// </summary>
    public bool IsStored { get; init; }
}

/// <summary>One rule of a schedule.</summary>
public abstract record TimeSpec
{
    /// <summary>
    /// Checks what only a new schedule must satisfy: that its author cannot have meant other times. A stored schedule
    /// keeps its meaning, so compiling does not check this.
    /// </summary>
    /// <exception cref="CalendarException">The rule is ambiguous, or not valid.</exception>
    public virtual void ValidateNew()
    {
    }
}

/// <summary>A cron pattern.</summary>
/// <param name="Pattern">A pattern of five, six or seven fields, or a nickname such as <c>@daily</c>.</param>
public sealed record CronSpec(string Pattern) : TimeSpec
{
    /// <summary>Rewrites <c>5/15</c> and ranges that wrap in standard syntax. Invalid text is unchanged.</summary>
    public static string Normalize(string pattern) => CronParser.Normalize(pattern);

    /// <summary>
    /// Explains a pattern that Quartz or EventBridge would read differently, with its equivalent; null for any other.
    /// </summary>
    public static string? DescribeOtherDialect(string pattern) =>
        CronDialects.DescribeEventBridge(pattern) ?? CronDialects.DescribeQuartz(pattern);

    /// <inheritdoc/>
    public override void ValidateNew() => CronParser.ValidateNew(Pattern);
}

/// <summary>A fixed interval.</summary>
/// <param name="Duration">The interval, such as <c>90m</c> or <c>PT1H30M</c>.</param>
/// <param name="PhaseMs">The anchor that intervals are counted from, in Unix milliseconds.</param>
public sealed record EverySpec(string Duration, long PhaseMs = 0) : TimeSpec;

/// <summary>A fixed time between the end of a run and the next run. It cannot be combined with other rules.</summary>
/// <param name="Duration">The delay, such as <c>90m</c> or <c>PT1H30M</c>.</param>
public sealed record FixedDelaySpec(string Duration) : TimeSpec
{
    /// <summary>Returns the delay in milliseconds.</summary>
    /// <exception cref="CalendarException">The duration is not valid.</exception>
    public long ParseMs() => DurationText.ParseMs(Duration);
}

/// <summary>No times at all: the schedule runs only when it is triggered.</summary>
public sealed record ManualSpec : TimeSpec;

/// <summary>Every n calendar days, at given local times.</summary>
/// <param name="IntervalDays">The interval in days, at least 1.</param>
/// <param name="TimesOfDay">Local times of day, such as <c>09:00</c>.</param>
/// <param name="AnchorDate">A date from which the days are counted; empty for 1970-01-01.</param>
public sealed record DaysSpec(int IntervalDays, IReadOnlyList<string> TimesOfDay, string AnchorDate = "") : TimeSpec;

/// <summary>A recurrence rule of RFC 5545, with its DTSTART if it has one.</summary>
/// <param name="Text">The rule, such as <c>DTSTART:20260101T090000;FREQ=MONTHLY;BYDAY=-1FR</c>.</param>
public sealed record RRuleSpec(string Text) : TimeSpec
{
    /// <summary>Returns a rule in upper case. RFC 5545 makes its names and values case-insensitive.</summary>
    public static string Normalize(string text) => text.ToUpperInvariant();

    /// <inheritdoc/>
    public override void ValidateNew()
    {
        if (RRuleAmbiguity.Find(ParsedRRule.Parse(Text)) is { } error)
        {
            throw error;
        }
    }
}

/// <summary>One point in time.</summary>
/// <param name="Text">A time with an offset, or without one in the schedule's time zone.</param>
public sealed record AtSpec(string Text) : TimeSpec;

/// <summary>A range of local dates, both ends included.</summary>
/// <param name="FirstDay">The first date, in days since 1970-01-01.</param>
/// <param name="LastDay">The last date, in days since 1970-01-01.</param>
public readonly record struct DateRange(int FirstDay, int LastDay)
{
    /// <summary>Reads <c>2026-12-24</c> or <c>2026-12-24/2026-12-26</c>.</summary>
    /// <exception cref="CalendarException">The string matches neither format.</exception>
    public static DateRange Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        var slash = text.IndexOf('/', StringComparison.Ordinal);
        if (DateTimeParser.TryParseDay(slash < 0 ? text : text[..slash], out var first)
            && DateTimeParser.TryParseDay(slash < 0 ? text : text[(slash + 1)..], out var last)
            && first <= last)
        {
            return new DateRange(first, last);
        }

        throw new CalendarException(
            CalendarError.Invalid,
            "exclude",
            0,
            $"'{text}' is not a valid date. Use YYYY-MM-DD, or a range YYYY-MM-DD/YYYY-MM-DD.");
    }
}
