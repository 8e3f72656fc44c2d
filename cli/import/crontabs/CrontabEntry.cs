using System.Globalization;
using Sched.Calendar;

namespace Sched.Cli.Import;

/// <summary>A line of a crontab that runs a command.</summary>
/// <param name="Number">The 1-based line number.</param>
/// <param name="Text">The line without its migration marker.</param>
/// <param name="Pattern">The line's cron pattern, in Sched's syntax.</param>
/// <param name="Schedule">The schedule for the line's command. Several lines may share a schedule.</param>
internal sealed record CrontabEntry(int Number, string Text, string Pattern, ImportedSchedule Schedule)
{
    public string Name => Schedule.Name;

    public static IReadOnlyList<CrontabEntry> Of(ImportResult import, string text)
    {
        var lines = text.Split('\n');
        return
        [
            .. import.Schedules.SelectMany(schedule => schedule.Lines.Zip(
                schedule.Cron, (line, pattern) => new CrontabEntry(line, lines[line - 1].Trim(), pattern, schedule)))
                .OrderBy(static entry => entry.Number),
        ];
    }

    /// <summary>Formats the next fire time in this crontab line's time zone.</summary>
    public string Next(DateTimeOffset now, string space)
    {
        var times = TimesIn(space);
        return times.TryGetNext(now.ToUnixTimeMilliseconds(), out var nextMs)
            ? times.ToLocalTime(nextMs).ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture)
            : "never";
    }

    public bool RunsAt(DateTimeOffset fireTime, string space) =>
        TimesIn(space).TryGetNext(fireTime.ToUnixTimeMilliseconds() - 1, out var nextMs)
            && nextMs == fireTime.ToUnixTimeMilliseconds();

    private CompiledSchedule TimesIn(string space) => new(
        new ScheduleDefinition
        {
            Namespace = space,
            Name = Name,
            Zone = Schedule.Zone,
            Specs = [new CronSpec(Pattern)],
        },
        ZoneData.Embedded);
}
