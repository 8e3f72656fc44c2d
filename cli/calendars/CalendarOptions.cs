using System.CommandLine;
using Sched.Sdk;

namespace Sched.Cli.Calendars;

/// <summary>The options that give a schedule a calendar.</summary>
internal sealed class CalendarOptions
{
    public EmptyAllowedOption Name { get; } = new("--calendar")
    {
        Description = "The calendar of non-business days (see 'schedctl calendar'); empty for none.",
        HelpName = "NAME",
    };

    public Option<NonBusinessDayPolicy?> Policy { get; } = CheckedOption.Choice<NonBusinessDayPolicy?>(
        "--non-business-day",
        "skip|next|previous",
        "Skip a run on a non-business day, or move it to the next or previous business day. Default: skip.",
        ("skip", NonBusinessDayPolicy.Skip),
        ("next", NonBusinessDayPolicy.Next),
        ("previous", NonBusinessDayPolicy.Previous));

    public Option<int?> BusinessDay { get; } = CheckedOption.Number(
        "--business-day",
        "N",
        "Run on the calendar's Nth business day of each month; -1 is the last, 0 is none. "
            + "--cron gives the time and the months: '0 9 * * *'.",
        -Sched.Calendar.BusinessCalendar.MaxBusinessDaysPerMonth,
        Sched.Calendar.BusinessCalendar.MaxBusinessDaysPerMonth);

    /// <summary>Applies the options that were given. Removing the calendar also removes its settings.</summary>
    public ScheduleTimes Apply(ParseResult parsed, ScheduleTimes times) => times with
    {
        Calendar = parsed.GetValue(Name) ?? times.Calendar,
        NonBusinessDay = parsed.GetValue(Policy) ?? (parsed.GetValue(Name) is "" ? null : times.NonBusinessDay),
        BusinessDay = parsed.GetValue(BusinessDay) ?? (parsed.GetValue(Name) is "" ? 0 : times.BusinessDay),
    };
}
