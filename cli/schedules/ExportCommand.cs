using System.CommandLine;
using Sched.Cli.Calendars;
using Sched.Sdk;

namespace Sched.Cli.Schedules;

/// <summary><c>schedule export</c>: prints schedules as a file that <c>apply</c> can recreate them from.</summary>
internal static class ExportCommand
{
    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var names = new Argument<string[]>("name")
        {
            Description = "The schedule names. Default: all schedules in the namespace.",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var command = new Command("export", "Prints schedules and their calendars as a YAML file for 'apply'.")
        {
            names,
        };
        command.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var skipped = new SkippedRecords();
            var schedules = await ReadAsync(context, parsed.GetValue(names)!, skipped, stop);
            if (schedules.Find(static each => each.IsRedacted) is { } redacted)
            {
                throw new SchedException(
                    ErrorCode.PermissionDenied, ErrorReasons.PermissionDenied,
                    $"Your token may not read the payload of schedule '{redacted.Name}', and applying a file without "
                    + "it would erase it. Use a token with the role 'operate'.");
            }

            Write(schedules, await ReadCalendarsAsync(context, schedules, stop), new YamlWriter(environment.Out));
            skipped.ThrowIfAny();
        });
        return command;
    }

    private static async Task<List<V1.CalendarInfo>> ReadCalendarsAsync(
        CommandContext context, List<ScheduleInfo> schedules, CancellationToken stop)
    {
        var calendars = new List<V1.CalendarInfo>();
        foreach (var name in schedules.Select(static each => each.Request.Times.Calendar).OfType<string>()
            .Distinct().Order(StringComparer.Ordinal))
        {
            try
            {
                calendars.Add(await CalendarCommands.GetAsync(context, context.RequestedNamespace, name, stop));
            }
            catch (SchedException error) when (error.Code == ErrorCode.PermissionDenied)
            {
                await context.Environment.Error.WriteLineAsync(
                    PlainText.Line($"Calendar '{name}' is not exported, because your token may not read it."));
            }
        }

        return calendars;
    }

    private static async Task<List<ScheduleInfo>> ReadAsync(
        CommandContext context, string[] names, SkippedRecords skipped, CancellationToken stop)
    {
        if (names.Length == 0)
        {
            var all = await ReadAllAsync(context, skipped, stop);

            // Backfills are not exported, because they are temporary schedules created by 'schedule backfill'.
            return [.. all.Where(static schedule => !schedule.IsBackfill).OrderBy(
                static schedule => schedule.Name, StringComparer.Ordinal)];
        }

        var named = new List<ScheduleInfo>();
        foreach (var name in names)
        {
            named.Add(await context.CallAsync(client => client.Schedules.GetAsync(name, stop)));
        }

        return named;
    }

    private static async Task<List<ScheduleInfo>> ReadAllAsync(
        CommandContext context, SkippedRecords skipped, CancellationToken stop)
    {
        var all = new List<ScheduleInfo>();
        var request = new V1.ListSchedulesRequest
        {
            Namespace = context.RequestedNamespace,
            PageSize = FieldRanges.ListSchedulesRequest.PageSize.Max,
        };
        do
        {
            try
            {
                var page =
                    await context.CallAsync(context.Schedules.ListSchedulesAsync(request, cancellationToken: stop));
                all.AddRange(page.Schedules.Select(static schedule => new ScheduleInfo(schedule)));
                request.PageToken = page.NextPageToken;
            }
            catch (SchedException error) when (skipped.TrySkip(error, out var next))
            {
                request.PageToken = next;
            }
        }
        while (request.PageToken.Length > 0);

        return all;
    }

    // Writes the schedules as YAML. If they all belong to one set, the file includes the set's name, so that it works
    // with 'apply --prune'.
    private static void Write(List<ScheduleInfo> schedules, List<V1.CalendarInfo> calendars, YamlWriter yaml)
    {
        string[] sets = [.. schedules.Select(static schedule => schedule.Request.Set ?? "").Distinct()];
        if (sets is [{ Length: > 0 } set])
        {
            yaml.Entry("set", set);
        }

        if (calendars.Count > 0)
        {
            yaml.BeginList("calendars", calendars.Count);
            calendars.ForEach(calendar => ManifestCalendar.Write(calendar, yaml));
        }

        yaml.BeginList("schedules", schedules.Count);
        schedules.ForEach(schedule => yaml.Item(ExportedSchedule.Of(schedule)));
    }
}
