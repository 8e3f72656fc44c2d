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

    /// <summary>Applies the options that were given. Removing the calendar also removes its policy.</summary>
    public ScheduleTimes Apply(ParseResult parsed, ScheduleTimes times) => times with
    {
        Calendar = parsed.GetValue(Name) ?? times.Calendar,
        NonBusinessDay = parsed.GetValue(Policy) ?? (parsed.GetValue(Name) is "" ? null : times.NonBusinessDay),
    };
}
