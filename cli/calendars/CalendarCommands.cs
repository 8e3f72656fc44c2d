using System.CommandLine;
using System.Text.Json.Nodes;
using Sched.V1;

namespace Sched.Cli.Calendars;

/// <summary><c>calendar put|get|list|delete</c>.</summary>
internal static class CalendarCommands
{
    private static readonly Column[] Columns =
    [
        new("NAME"), new("WEEKEND"), new("LAST DATE"), new("SCHEDULES", IsNumber: true),
        new("DESCRIPTION", MayBeCut: true),
    ];

    private static readonly Column[] ChangeColumns = [new("SCHEDULE"), new("OCCURRENCE"), new("BEFORE"), new("AFTER")];

    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var name = new Argument<string>("name") { Description = "The calendar's name." };
        var get = new Command("get", "Shows a calendar's dates and the schedules that use it.") { name };
        get.SetAction(globals, environment, async (context, parsed, stop) =>
            Print(context.Printer, await GetAsync(context, context.RequestedNamespace, parsed.GetValue(name)!, stop)));

        var list = new Command("list", "Lists calendars.");
        list.SetAction(globals, environment, async (context, _, stop) => Print(context.Printer, await context.CallAsync(
            context.Schedules.ListCalendarsAsync(
                new() { Namespace = context.RequestedNamespace }, cancellationToken: stop))));

        var delete = new Command("delete", "Deletes a calendar that no schedule uses.") { name };
        delete.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var deleted = parsed.GetValue(name)!;
            await context.PrintNamespaceAsync(stop);
            var response = await context.CallAsync(context.Schedules.DeleteCalendarAsync(
                new() { Namespace = context.RequestedNamespace, Name = deleted }, cancellationToken: stop));
            var result = response.Existed ? "deleted" : "not found";
            context.Printer.Result(new JsonObject { ["name"] = deleted, ["result"] = result }, $"{deleted} {result}");
        });
        return new Command("calendar", "Manages the holidays and weekends on which schedules skip or move their runs.")
        {
            PutCalendarCommand.New(globals, environment), get, list, delete,
        };
    }

    public static Task<CalendarInfo> GetAsync(
        CommandContext context, string space, string name, CancellationToken stop) =>
        context.CallAsync(
            context.Schedules.GetCalendarAsync(new() { Namespace = space, Name = name }, cancellationToken: stop));

    public static Task<PutCalendarResponse> PutAsync(
        CommandContext context, string space, CalendarSpec calendar, string etag, bool isDryRun,
        CancellationToken stop) =>
        context.CallAsync(context.Schedules.PutCalendarAsync(
            new() { Namespace = space, Calendar = calendar, Etag = etag, ValidateOnly = isDryRun },
            cancellationToken: stop));

    /// <summary>Prints the command that reverts a change. The cluster keeps no revisions of calendars.</summary>
    public static void PrintUndo(CommandContext context, string space, CalendarSpec before, CalendarSpec after)
    {
        var dates = (before.Dates.Count > 0 ? before : after).Dates.SelectMany(static date => new[] { "--date", date });
        string[] words =
        [
            "calendar", "put", before.Name, "--weekend", string.Join(',', before.Weekend),
            .. before.Description == after.Description ? [] : (string[])["--description", before.Description],
            .. before.Dates.Count == 0 && after.Dates.Count > 0 ? ["--remove"] : (string[])[],
            .. before.Dates.SequenceEqual(after.Dates) ? [] : dates,
        ];
        context.Environment.Error.WriteLine(
            PlainText.Line($"To undo the change of calendar '{before.Name}': {context.CommandLine(space, words)}"));
    }

    /// <summary>Prints the occurrences that a dry run would move or skip.</summary>
    public static void PrintChanges(Printer printer, string name, PutCalendarResponse response)
    {
        if (response.Changes.Count > 0)
        {
            printer.Gap();
            printer.Rows(ChangeColumns, response.Changes.Select(static change => new[]
            {
                change.Schedule,
                TimeText.Show(change.ScheduledFireTime.ToDateTimeOffset()),
                change.Before is null ? "skipped" : TimeText.Show(change.Before.ToDateTimeOffset()),
                change.After is null ? "skipped" : TimeText.Show(change.After.ToDateTimeOffset()),
            }));
        }

        printer.Hint(response.IsPartial
            ? $"Calendar '{name}': more occurrences may change than are listed."
            : $"Calendar '{name}': {NumberText.Count(response.Changes.Count, "change")} in the next two years.");
    }

    /// <summary>Warns of each schedule that the change leaves without a future run.</summary>
    public static void WarnOfSchedulesWithoutRuns(CommandContext context, string name, PutCalendarResponse response)
    {
        foreach (var schedule in response.SchedulesWithoutRuns)
        {
            context.Environment.Error.WriteLine(PlainText.Line(
                $"Warning: the change of calendar '{name}' leaves schedule '{schedule}' without a future run. Check "
                + "the calendar's weekend and dates."));
        }
    }

    public static string ChangeOf(PutCalendarResponse response) =>
        response.Created ? "created" : response.Unchanged ? "unchanged" : "changed";

    private static void Print(Printer printer, CalendarInfo calendar) => printer.Result(
        calendar,
        ("name", calendar.Spec.Name),
        ("description", calendar.Spec.Description),
        ("weekend", string.Join(", ", calendar.Spec.Weekend)),
        ("changed", TimeText.Show(calendar.ChangedAt.ToDateTimeOffset())),
        ("schedules", string.Join(", ", calendar.Schedules) + (calendar.ScheduleCount > calendar.Schedules.Count
            ? $" and {NumberText.Count(calendar.ScheduleCount - calendar.Schedules.Count)} more"
            : "")),
        ("dates", string.Join('\n', calendar.Spec.Dates)));

    private static void Print(Printer printer, ListCalendarsResponse list)
    {
        if (printer.IsJson)
        {
            list.Calendars.ToList().ForEach(printer.Json);
            return;
        }

        printer.Rows(Columns, list.Calendars.Select(static calendar => new[]
        {
            calendar.Spec.Name, string.Join(", ", calendar.Spec.Weekend), calendar.LastDate,
            NumberText.Number(calendar.ScheduleCount), calendar.Spec.Description,
        }));
    }
}
