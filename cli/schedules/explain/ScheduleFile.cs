using System.Text;
using Sched.Calendar;
using Sched.Cli.Calendars;
using Sched.V1;
using Sched.Wire.Api.Json;

namespace Sched.Cli.Schedules;

/// <summary>
/// Reads schedule timing from a YAML file that contains either a <c>schedules</c> list or a single schedule. A
/// schedule gets its calendar's days if the file declares them. Other fields are ignored.
/// </summary>
internal static class ScheduleFile
{
    private static readonly string[] TimeNames = [.. JsonShape.Of(ScheduleTimes.Descriptor).Names];

    public static IReadOnlyList<ScheduleDefinition> Read(
        CliEnvironment environment, string path, string defaultNamespace)
    {
        var text = InputFile.ReadText(environment, path, "--file");
        try
        {
            return Parse(text, defaultNamespace);
        }
        catch (UsageException error)
        {
            throw new UsageException($"{path}: {error.Message}");
        }
    }

    public static IReadOnlyList<ScheduleDefinition> Parse(string text, string defaultNamespace)
    {
        var schedules = new List<ScheduleDefinition>();
        YamlNode[] documents = [.. YamlReader.Read(text)];
        foreach (var document in documents)
        {
            if (document is not YamlMap map)
            {
                throw new UsageException($"Line {document.Line}: expected a schedule mapping, not {document.Kind}.");
            }

            var list = map["schedules"] switch
            {
                null => map["calendars"] is null ? [map] : [],
                YamlList found => found.Items,
                var other => throw new UsageException($"Line {other.Line}: 'schedules' must be a list."),
            };
            schedules.AddRange(list.Select(item => item is YamlMap schedule
                ? Read(schedule, defaultNamespace)
                : throw new UsageException($"Line {item.Line}: expected a schedule mapping, not {item.Kind}.")));
        }

        var calendars = ManifestCalendar.Read(documents, defaultNamespace);
        return schedules.ConvertAll(schedule => schedule with
        {
            Calendar = calendars.Find(each => each.Namespace == schedule.Namespace
                && each.Spec.Name == schedule.CalendarName)?.Spec is { } spec
                ? BusinessCalendar.Parse(spec.Dates, spec.Weekend)
                : null,
        });
    }

    private static ScheduleDefinition Read(YamlMap map, string defaultNamespace)
    {
        ManifestShorthands.Check(map);
        var times = YamlJson.Read(
            map with { Entries = [.. map.Entries.Where(static entry => TimeNames.Contains(entry.Key))] }, ReadTimes);
        try
        {
            return new ScheduleDefinition
            {
                Name = map.Text("name") ?? "",
                Namespace = map.Text("namespace") ?? defaultNamespace,
                Zone = times.TimeZone.Length == 0 ? "UTC" : times.TimeZone,
                Specs = [.. Specs(times)],
                Exclusions = [.. times.Exclude.Select(DateRange.Parse)],
                CalendarName = times.Calendar,
                NonBusinessDay = PolicyText.NonBusinessDay((int)times.NonBusinessDay),
                BusinessDay = times.BusinessDay,
                DstGap = times.DstGap == 0 ? null : (GapPolicy)times.DstGap,
                DstRepeat = times.DstRepeat == 0 ? OverlapPolicy.Auto : (OverlapPolicy)times.DstRepeat,
                StartMs = times.Start?.ToDateTimeOffset().ToUnixTimeMilliseconds(),
                EndMs = times.End?.ToDateTimeOffset().ToUnixTimeMilliseconds(),
            };
        }
        catch (CalendarException error)
        {
            throw new UsageException($"Line {map.Line}: {error.OneLineMessage}");
        }
    }

    private static ScheduleTimes ReadTimes(string json)
    {
        var times = new ScheduleTimes();
        JsonReader.Read(Encoding.UTF8.GetBytes(json), times);
        return times;
    }

    private static IEnumerable<TimeSpec> Specs(ScheduleTimes times)
    {
        var phaseMs = times.Phase?.ToDateTimeOffset().ToUnixTimeMilliseconds() ?? 0;
        IEnumerable<TimeSpec> specs =
        [
            .. times.Cron.Select(static pattern => new CronSpec(pattern)),
            .. times.Every.Select(duration => new EverySpec(duration, phaseMs)),
            .. times.Rrule.Select(static rule => new RRuleSpec(rule)),
            .. times.At.Select(static at => new AtSpec(at)),
            .. times.FixedDelay.Length == 0 ? (TimeSpec[])[] : [new FixedDelaySpec(times.FixedDelay)],
            .. times.Manual ? [new ManualSpec()] : (TimeSpec[])[],
        ];
        return times.EveryDays is not { } days
            ? specs
            : specs.Append(new DaysSpec(days.Days, days.At, days.Anchor));
    }
}
