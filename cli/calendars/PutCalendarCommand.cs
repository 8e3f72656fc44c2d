using System.CommandLine;
using System.Globalization;
using Sched.Calendar;
using Sched.Sdk;
using Sched.V1;

namespace Sched.Cli.Calendars;

/// <summary><c>calendar put</c>: creates a calendar, or changes its dates, weekend or description.</summary>
internal sealed class PutCalendarCommand
{
    private const int YearsDefault = 5;
    private const int MaxAttempts = 10;

    private readonly Argument<string> _name = new("name") { Description = "The calendar's name." };

    private readonly Option<string[]> _date = new("--date")
    {
        Description = "A holiday, such as 2026-12-25, or an inclusive range: 2026-12-24/2026-12-26. Can be repeated.",
        HelpName = "DATE",
    };

    private readonly Option<string?> _ics = new("--from-ics")
    {
        Description = "Read dates from the all-day events of an iCalendar file, or '-' for standard input. "
            + "Lists the events by name, and warns of events on weekend days. Cancelled events and events shorter than "
            + "a day are ignored.",
        HelpName = "FILE|-",
    };

    private readonly Option<string[]> _includeEvents = new("--include-events")
    {
        Description = "Import only events whose name, description or categories contain this text. Can be repeated.",
        HelpName = "TEXT",
    };

    private readonly Option<string[]> _excludeEvents = new("--exclude-events")
    {
        Description = "Ignore events whose name, description or categories contain this text. Can be repeated.",
        HelpName = "TEXT",
    };

    private readonly Option<int?> _years = CheckedOption.Number(
        "--years", "N", "Expand recurring events from last year through N years after this year. Default: 5.", 0, 50);

    private readonly Option<bool> _add = new("--add")
    {
        Description = "Add the dates to the calendar's dates, instead of replacing them.",
    };

    private readonly Option<bool> _remove = new("--remove")
    {
        Description = "Remove the dates from the calendar's dates, instead of replacing them.",
    };

    private readonly Option<string[]> _weekend = new("--weekend")
    {
        Description = "The weekend days, such as FRI,SAT, or none. Default for a new calendar: SAT,SUN.",
        HelpName = "DAYS",
    };

    private readonly EmptyAllowedOption _description = new("--description")
    {
        Description = "A description for display.",
        HelpName = "TEXT",
    };

    private readonly Option<bool> _dryRun = new("--dry-run")
    {
        Description = "Show which occurrences would move or be skipped, and change nothing.",
    };

    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var put = new PutCalendarCommand();
        var command = new Command("put", "Creates or updates a calendar. Omitted settings keep their values.")
        {
            put._name, put._date, put._ics, put._includeEvents, put._excludeEvents, put._years, put._add, put._remove,
            put._weekend, put._description, put._dryRun,
        };
        command.SetAction(globals, environment, (context, _, stop) => put.RunAsync(context, stop));
        return command;
    }

    private async Task RunAsync(CommandContext context, CancellationToken stop)
    {
        var parsed = context.Parsed;
        var (listed, imported) = (DaysOf(parsed.GetValue(_date) ?? []), ImportDays(context));
        List<DateOnly> days = [.. listed, .. imported];
        var (adds, removes) = (parsed.GetValue(_add), parsed.GetValue(_remove));
        if ((adds && removes) || ((adds || removes) && days.Count == 0))
        {
            throw new UsageException("Use either --add or --remove, with the dates in --date or --from-ics.");
        }

        for (var attempt = 1; ; attempt++)
        {
            try
            {
                var known = await FindAsync(context, mustExist: adds || removes, stop);
                var calendar = await PutAsync(context, known, days, stop);
                WarnOfWeekendDays(context, calendar, removes ? [] : imported);
                return;
            }
            catch (SchedException error) when (error.Reason == ErrorReasons.EtagMismatch && attempt < MaxAttempts)
            {
                // Another caller changed the calendar first. Reread it and retry.
            }
        }
    }

    private async Task<CalendarSpec> PutAsync(
        CommandContext context, V1.CalendarInfo? known, List<DateOnly> days, CancellationToken stop)
    {
        var parsed = context.Parsed;
        var (adds, removes, isDryRun) = (parsed.GetValue(_add), parsed.GetValue(_remove), parsed.GetValue(_dryRun));
        var calendar = known?.Spec.Clone() ?? new CalendarSpec { Name = parsed.GetValue(_name)! };
        if (days.Count > 0)
        {
            var old = DaysOf(calendar.Dates);
            string[] dates = [.. RangesOf(adds ? old.Union(days) : removes ? old.Except(days) : days)];
            calendar.Dates.Clear();
            calendar.Dates.Add(dates);
        }

        if (parsed.GetValue(_weekend) is { Length: > 0 } weekend)
        {
            calendar.Weekend.Clear();
            calendar.Weekend.Add(weekend.SelectMany(static text => text.Split(',', StringSplitOptions.TrimEntries)));
        }

        calendar.Description = parsed.GetValue(_description) ?? calendar.Description;
        var response = await CalendarCommands.PutAsync(
            context, context.RequestedNamespace, calendar, known?.Etag ?? ScheduleRequest.NoEtag, isDryRun, stop);
        Print(context.Printer, calendar, response, isDryRun);
        CalendarCommands.WarnOfSchedulesWithoutRuns(context, calendar.Name, response);

        // The response cannot decide this: after a lost response, the retry reports an unchanged calendar.
        if (!isDryRun && known is not null && !known.Spec.Equals(calendar))
        {
            CalendarCommands.PrintUndo(context, context.Namespace, known.Spec, calendar);
        }

        return calendar;
    }

    // Some public calendars have events for weekend days that are working days. They look like any holiday.
    private static void WarnOfWeekendDays(CommandContext context, CalendarSpec calendar, List<DateOnly> imported)
    {
        var weekend = BusinessCalendar.NormalizeWeekend(calendar.Weekend);
        var days = imported.FindAll(
            day => weekend.Contains(day.ToString("ddd", CultureInfo.InvariantCulture).ToUpperInvariant()));
        if (days.Count > 0)
        {
            context.Environment.Error.WriteLine(
                $"Warning: the file has events on {NumberText.Count(days.Count, "weekend day")}: "
                + $"{string.Join(", ", RangesOf(days))}. Every event is imported as a holiday, even if it marks a "
                + "working day. To run schedules on such a day, use --weekend none, list the other weekend days as "
                + "dates, and remove the working day with --remove --date.");
        }
    }

    private async Task<V1.CalendarInfo?> FindAsync(CommandContext context, bool mustExist, CancellationToken stop)
    {
        var name = context.Parsed.GetValue(_name)!;
        try
        {
            return await CalendarCommands.GetAsync(context, context.RequestedNamespace, name, stop);
        }
        catch (SchedException error) when (error.Reason == ErrorReasons.CalendarNotFound && !mustExist)
        {
            return null;
        }
    }

    // Returns an empty list if the command line names no file.
    private List<DateOnly> ImportDays(CommandContext context)
    {
        var environment = context.Environment;
        if (context.Parsed.GetValue(_ics) is not { } file)
        {
            Option[] icsOptions = [_years, _includeEvents, _excludeEvents];
            return Array.Find(icsOptions, each => context.Parsed.GetResult(each) is { Implicit: false }) is { } unused
                ? throw new UsageException($"{unused.Name} applies only to --from-ics. Remove it.")
                : [];
        }

        // Invalid UTF-8 is tolerated, because lines may be folded within a character.
        using var input = new StreamReader(new MemoryStream(InputFile.ReadBytes(environment, file, _ics.Name)));
        var year = environment.Time.GetUtcNow().Year;
        var reader = new IcsReader(year - 1, year + (context.Parsed.GetValue(_years) ?? YearsDefault))
        {
            IncludedTexts = context.Parsed.GetValue(_includeEvents) ?? [],
            ExcludedTexts = context.Parsed.GetValue(_excludeEvents) ?? [],
        };
        List<DateOnly> days;
        try
        {
            days = reader.Read(input.ReadToEnd());
        }
        catch (UsageException error)
        {
            throw new UsageException($"{InputFile.NameOf(file)}: {error.Message}", error);
        }

        if (!context.Printer.IsJson)
        {
            environment.Error.WriteLine(reader.Summary);
            foreach (var (name, isImported) in reader.EventNames)
            {
                environment.Error.WriteLine(PlainText.Line($"  {(isImported ? "imported" : "ignored"),-8}  {name}"));
            }
        }

        return days;
    }

    private static List<DateOnly> DaysOf(IEnumerable<string> dates)
    {
        var epoch = DateOnly.FromDateTime(DateTime.UnixEpoch);
        try
        {
            return [.. dates.Select(DateRange.Parse)
                .SelectMany(static range => Enumerable.Range(range.FirstDay, range.LastDay - range.FirstDay + 1))
                .Select(epoch.AddDays)];
        }
        catch (CalendarException error)
        {
            throw new UsageException($"--date: {error.Message}", error);
        }
    }

    // Consecutive days have the same difference between their number and their position.
    private static IEnumerable<string> RangesOf(IEnumerable<DateOnly> days) => days.Distinct().Order().Index()
        .GroupBy(
            static day => day.Item.DayNumber - day.Index,
            static day => day.Item.ToString("O", CultureInfo.InvariantCulture))
        .Select(static range => range.Count() == 1 ? range.First() : $"{range.First()}/{range.Last()}");

    private static void Print(Printer printer, CalendarSpec calendar, PutCalendarResponse response, bool isDryRun)
    {
        printer.Result(
            response,
            ("calendar", calendar.Name),
            (isDryRun ? "would be" : "result", CalendarCommands.ChangeOf(response)),
            ("days", NumberText.Count(DaysOf(calendar.Dates).Distinct().Count())));
        if (isDryRun && !printer.IsJson)
        {
            CalendarCommands.PrintChanges(printer, calendar.Name, response);
        }
    }
}
