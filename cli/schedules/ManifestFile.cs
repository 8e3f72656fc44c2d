using Sched.Cli.Calendars;
using Sched.Cli.Queues;
using Sched.Sdk;

namespace Sched.Cli.Schedules;

/// <summary>The contents of a file for <c>apply</c>.</summary>
/// <param name="Sets">The names of the schedule sets declared in the file. Each YAML document may declare one.</param>
internal sealed record Manifest(
    IReadOnlyList<string> Sets, IReadOnlyList<ManifestSchedule> Schedules, IReadOnlyList<ManifestCalendar> Calendars,
    IReadOnlyList<ManifestQueue> Queues);

/// <param name="Line">The schedule's line in the file.</param>
internal sealed record ManifestSchedule(int Line, string Namespace, ScheduleRequest Request);

/// <summary>
/// Reads schedules from YAML: either a mapping with the lists <c>schedules</c>, <c>calendars</c> and <c>queues</c>, or
/// a single schedule. Each error names the line.
/// </summary>
internal static class ManifestFile
{
    public static Manifest Read(string text, string defaultNamespace)
    {
        var set = "";
        var sets = new List<string>();
        var schedules = new List<ManifestSchedule>();
        var queues = new List<ManifestQueue>();
        YamlNode[] documents = [.. YamlReader.Read(text)];
        foreach (var document in documents)
        {
            var map = document as YamlMap
                ?? throw new UsageException($"Line {document.Line}: expected a schedule mapping, not {document.Kind}.");
            if (map.Entries.All(static entry => entry.Key is not ("schedules" or "calendars" or "queues")))
            {
                schedules.Add(Read(map, defaultNamespace, set));
                continue;
            }

            ManifestShorthands.CheckNames(map, "set", "schedules", "calendars", "queues");
            if (map.Text("set") is { Length: > 0 } named)
            {
                sets.Add(set = named);
            }

            foreach (var item in map.List("queues"))
            {
                var queue = ManifestQueue.Read(item, defaultNamespace, set);
                queues.Add(queues.Exists(each => (each.Namespace, each.Spec.Name) == (queue.Namespace, queue.Spec.Name))
                    ? throw new UsageException($"Line {item.Line}: queue '{queue.Spec.Name}' occurs twice.")
                    : queue);
            }

            schedules.AddRange(map.List("schedules").Select(item => item is YamlMap schedule
                ? Read(schedule, defaultNamespace, set)
                : throw new UsageException($"Line {item.Line}: expected a schedule mapping, not {item.Kind}.")));
        }

        var twice = schedules.GroupBy(static schedule => (schedule.Namespace, schedule.Request.Name))
            .FirstOrDefault(static same => same.Count() > 1);
        return twice is null
            ? new Manifest(sets, schedules, ManifestCalendar.Read(documents, defaultNamespace), queues)
            : throw new UsageException($"Line {twice.Last().Line}: schedule '{twice.Key.Name}' occurs twice.");
    }

    private static ManifestSchedule Read(YamlMap map, string defaultNamespace, string set)
    {
        ManifestShorthands.Check(map);
        return new ManifestSchedule(
            map.Line,
            map.Text("namespace") ?? defaultNamespace,
            YamlJson.Read(ManifestShorthands.ToPlain(map, set), ScheduleRequest.FromJson));
    }
}
