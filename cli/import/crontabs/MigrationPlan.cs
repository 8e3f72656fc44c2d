using Sched.Cli.Schedules;
using Sched.Sdk;

namespace Sched.Cli.Import;

/// <summary>The crontab lines to migrate and their schedules. Creating a plan changes nothing.</summary>
/// <param name="Text">The crontab.</param>
/// <param name="Entries">The lines to migrate.</param>
/// <param name="Requests">The definitions of the schedules that will replace those lines.</param>
/// <param name="Stays">The lines that stay in the crontab, with reasons.</param>
/// <param name="Differences">What these schedules do differently from cron.</param>
/// <param name="Unfinished">
/// Schedules left paused by an interrupted migration, although their crontab lines are already marked as migrated.
/// </param>
internal sealed record MigrationPlan(
    string Text,
    IReadOnlyList<CrontabEntry> Entries,
    IReadOnlyList<ScheduleRequest> Requests,
    IReadOnlyList<string> Stays,
    IReadOnlyList<string> Differences,
    IReadOnlyList<string> Unfinished)
{
    private const string DifferencePrefix = "difference: ";

    public static async Task<MigrationPlan> MakeAsync(
        CommandContext context, HostCrontab crontab, string? zone, CronDaemon daemon, CancellationToken stop)
    {
        var text = await crontab.ReadAsync();
        if (await crontab.WhyIgnoredAsync(text) is { } whyIgnored)
        {
            throw new UsageException(
                $"Cron does not run {crontab.Name}, because {whyIgnored}. Migrating would activate its lines. If "
                + "that is intended, fix the file first.");
        }

        var moved = CrontabMarks.Find(text).Select(static line => line.Schedule).ToHashSet();
        var known = await context.CallAsync(client => FindAsync(client, moved, stop));
        if (daemon == CronDaemon.Unknown && text.Contains("CRON_TZ", StringComparison.Ordinal))
        {
            daemon = await HostDaemon.FindAsync(context.Environment);
        }

        var options = crontab.Options with { Zone = zone, Daemon = daemon };
        var import = WithFreeNames(CrontabReader.Read(text, options), moved, known);
        var stays = VariablesOf(text).Concat(import.Rejections).ToList();

        // Prefer an existing schedule's definition, which may have been edited since its line was migrated.
        var requests = RequestsOf(context, import)
            .ConvertAll(request => known.GetValueOrDefault(request.Name)?.Request ?? request);
        var results = await context.CallAsync(
            client => client.Schedules.PutManyAsync(requests, validateOnly: true, stop));
        var rejected = results.Where(static result => result.Error is not null).ToDictionary(
            static result => result.Name, static result => result.Error!.Message);
        stays.AddRange(import.Schedules.Where(schedule => rejected.ContainsKey(schedule.Name))
            .Select(schedule => $"{schedule.Source}: {rejected[schedule.Name]}"));
        requests.RemoveAll(request => rejected.ContainsKey(request.Name));
        var names = requests.Select(static request => request.Name).ToHashSet();
        return new MigrationPlan(
            text,
            [.. CrontabEntry.Of(import, text).Where(entry => names.Contains(entry.Name))],
            requests,
            stays,
            [.. DifferencesOf(import, names)],
            [.. moved.Where(name => known.GetValueOrDefault(name) is { } one && crontab.HasPaused(one))]);
    }

    /// <summary>Looks up schedules by name. Omits those that do not exist.</summary>
    public static async Task<Dictionary<string, ScheduleInfo>> FindAsync(
        SchedClient client, IEnumerable<string> names, CancellationToken stop)
    {
        var found = new Dictionary<string, ScheduleInfo>(StringComparer.Ordinal);
        foreach (var name in names.Distinct())
        {
            try
            {
                found.Add(name, await client.Schedules.GetAsync(name, stop));
            }
            catch (SchedException error) when (error.Reason == ErrorReasons.ScheduleNotFound)
            {
                // Omit the schedule from the result.
            }
        }

        return found;
    }

    // Builds the schedule definitions with the same code as 'import crontab' and 'apply', so that both routes give
    // identical schedules. Migrated schedules get their own set name, so that 'apply --prune' on a later import of the
    // crontab does not delete them.
    private static List<ScheduleRequest> RequestsOf(CommandContext context, ImportResult import)
    {
        using var yaml = new StringWriter();
        ImportWriter.Write(import with { Set = $"cron-{import.Set}" }, yaml);
        return [.. ManifestFile.Read(yaml.ToString(), context.Namespace).Schedules.Select(static one => one.Request)];
    }

    private static IEnumerable<string> VariablesOf(string text) => text.Split('\n').Index()
        .Where(static line => !line.Item.TrimStart().StartsWith('#'))
        .Select(static line => CrontabLine.TryVariable(line.Item, out var name, out _)
            ? $"line {line.Index + 1}: {name} is a variable. It is copied to the schedules."
            : "")
        .Where(static reason => reason.Length > 0);

    // Picks a new schedule name for a line that has the same command as an already migrated line. If the times also
    // match, assumes that a tool re-added the migrated line, and reuses the existing schedule.
    private static ImportResult WithFreeNames(
        ImportResult import, HashSet<string> moved, Dictionary<string, ScheduleInfo> known)
    {
        return import with { Schedules = [.. import.Schedules.Select(Named)] };

        ImportedSchedule Named(ImportedSchedule schedule) =>
            known.GetValueOrDefault(schedule.Name)?.Request.Times.Cron is { } times
                && !schedule.Cron.Except(times).Any()
                ? schedule
                : schedule with
                {
                    Name = Enumerable.Range(2, moved.Count).Select(number => $"{schedule.Name}-{number}")
                        .Prepend(schedule.Name).First(name => !moved.Contains(name)),
                };
    }

    private static IEnumerable<string> DifferencesOf(ImportResult import, HashSet<string> names) =>
    [
        .. import.Schedules.Where(schedule => names.Contains(schedule.Name)).SelectMany(static schedule =>
            schedule.Differences.Select(difference => $"{schedule.Source}: {difference}")),
        .. import.Notes.Where(static note => note.StartsWith(DifferencePrefix, StringComparison.Ordinal))
            .Select(static note => note[DifferencePrefix.Length..]),
    ];
}
