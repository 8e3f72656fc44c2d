using System.Text.Json.Nodes;
using Sched.Cli.Schedules;
using Sched.Cli.Workers;

namespace Sched.Cli.Import;

/// <summary>Writes imported schedules as YAML, with behavior differences as comments above each schedule.</summary>
internal static class ImportWriter
{
    public static void Write(ImportResult import, TextWriter writer)
    {
        var yaml = new YamlWriter(writer);
        foreach (var note in import.Notes.Concat(import.Rejections.Select(static each => $"rejected: {each}")))
        {
            yaml.Comment(note);
        }

        yaml.Entry("set", import.Set);
        yaml.BeginList("schedules", import.Schedules.Count);
        foreach (var schedule in import.Schedules)
        {
            yaml.Comment(schedule.Source);
            schedule.Differences.ToList().ForEach(difference => yaml.Comment($"difference: {difference}"));
            yaml.Item(ToItem(schedule));
        }
    }

    // The description is visible to read-only callers, so it must not include the command, which may contain a
    // password.
    private static JsonObject ToItem(ImportedSchedule schedule) => ToMapping(
    [
        ("name", schedule.Name),
        ("description", schedule.Comment),
        ("namespace", schedule.Namespace),
        ("time_zone", schedule.Zone),
        ("cron", schedule.Cron is [var only] ? only : ToList(schedule.Cron)),
        ("every", schedule.Every),
        .. schedule.Policies.Select(static each => (each.Key, each.Value == "true" ? true : (JsonNode)each.Value)),
        ("job", ToJob(schedule)),
    ]);

    private static JsonObject ToJob(ImportedSchedule schedule) => ToMapping(
    [
        ("type", schedule.Template is null ? CommandJob.Type : JobTemplate.Type),
        ("queue", schedule.Queue),
        ("command", ToList(schedule.Command)),
        ("shell_command", schedule.ShellCommand),
        ("like_cron", schedule.ShellCommand.Length > 0 ? true : null),
        ("shell", schedule.Shell),
        ("user", schedule.User),
        ("input", schedule.Input),
        ("variables", schedule.Variables.Count == 0 ? null : new JsonObject(
            schedule.Variables.Select(static each => KeyValuePair.Create(each.Name, (JsonNode?)each.Value)))),
        ("delivery", schedule.IsOnce ? "AT_MOST_ONCE" : null),
        ("max_attempts", schedule.MaxAttempts),
        ("run_timeout", DurationFormat.Of(schedule.RunTimeout)),
        ("start_deadline", DurationFormat.Of(schedule.StartDeadline)),
        ("content_type", schedule.Template is null ? null : JobTemplate.ContentType),
        ("payload", schedule.Template?.Json.DeepClone()),
    ]);

    private static JsonArray? ToList(IReadOnlyList<string> texts) =>
        texts.Count == 0 ? null : new JsonArray([.. texts.Select(static text => (JsonNode)text)]);

    // Omits the entries without a value.
    private static JsonObject ToMapping((string Key, JsonNode? Value)[] entries) => new(entries
        .Where(static entry => entry.Value is not null && entry.Value.ToJsonString() != "\"\"")
        .Select(static entry => KeyValuePair.Create(entry.Key, entry.Value)));
}
