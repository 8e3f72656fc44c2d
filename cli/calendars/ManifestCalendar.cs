using System.Text.Json.Nodes;
using Sched.Calendar;
using Sched.Cli.Schedules;
using Sched.V1;

namespace Sched.Cli.Calendars;

/// <summary>An item of the list <c>calendars</c> in a YAML file.</summary>
internal sealed record ManifestCalendar(int Line, string Namespace, CalendarSpec Spec)
{
    /// <summary>Reads and validates the calendars of all of a file's documents.</summary>
    public static List<ManifestCalendar> Read(IEnumerable<YamlNode> documents, string defaultNamespace)
    {
        List<ManifestCalendar> calendars = [.. documents.OfType<YamlMap>()
            .SelectMany(static document => document.List("calendars"))
            .Select(item => item is YamlMap map
                ? Read(map, defaultNamespace)
                : throw new UsageException($"Line {item.Line}: expected a calendar mapping, not {item.Kind}."))];
        var twice = calendars.GroupBy(static calendar => (calendar.Namespace, calendar.Spec.Name))
            .FirstOrDefault(static same => same.Count() > 1);
        return twice is null
            ? calendars
            : throw new UsageException($"Line {twice.Last().Line}: calendar '{twice.Key.Name}' occurs twice.");
    }

    /// <summary>Writes a calendar as an item of the list.</summary>
    public static void Write(CalendarInfo calendar, YamlWriter yaml)
    {
        var spec = calendar.Spec;
        var item = new JsonObject { ["name"] = spec.Name };
        if (calendar.Namespace != "default")
        {
            item["namespace"] = calendar.Namespace;
        }

        if (spec.Description.Length > 0)
        {
            item["description"] = spec.Description;
        }

        item["weekend"] = new JsonArray([.. spec.Weekend.Select(static day => (JsonNode)day)]);
        item["dates"] = new JsonArray([.. spec.Dates.Select(static date => (JsonNode)date)]);
        yaml.Item(item, longList: "dates");
    }

    private static ManifestCalendar Read(YamlMap map, string defaultNamespace)
    {
        ManifestShorthands.CheckNames(map, "name", "namespace", "description", "weekend", "dates");
        var weekend = map["weekend"] is YamlList { Items: [] } ? [BusinessCalendar.NoWeekend] : map.Texts("weekend");
        var spec = new CalendarSpec
        {
            Name = map.Text("name") ?? throw new UsageException($"Line {map.Line}: the calendar has no name."),
            Description = map.Text("description") ?? "",
            Weekend = { weekend },
            Dates = { map.Texts("dates") },
        };
        try
        {
            _ = BusinessCalendar.Parse(spec.Dates, spec.Weekend);
            return new ManifestCalendar(map.Line, map.Text("namespace") ?? defaultNamespace, spec);
        }
        catch (CalendarException error)
        {
            throw new UsageException($"Line {map.Line}: {error.Message}", error);
        }
    }
}
