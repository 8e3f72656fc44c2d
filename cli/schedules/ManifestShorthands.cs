using System.Text;
using Sched.Wire.Api.Json;

namespace Sched.Cli.Schedules;

/// <summary>
/// Expands shorthands that exist only in YAML files, such as <c>shell_command</c>, into regular schedule fields.
/// </summary>
internal static class ManifestShorthands
{
    // The keys that define when a schedule fires. Every schedule needs at least one.
    private static readonly string[] Times =
        ["cron", "every", "every_days", "rrule", "at", "fixed_delay", "manual", "times"];

    private static readonly string[] OfSchedule = ["namespace", "description"];

    // Retry policy keys, which may also appear directly under the job.
    private static readonly string[] OfRetry = [.. JsonShape.Of(V1.RetryPolicy.Descriptor).Names];

    public static void CheckNames(YamlMap map, params string[] known)
    {
        foreach (var (key, value) in map.Entries.Where(entry => !known.Contains(entry.Key)))
        {
            throw new UsageException(
                JsonFieldException.Unknown(key, key, known), _ => $"Line {value.Line}: ");
        }
    }

    /// <summary>Rejects a schedule that has unknown keys or does not say when to fire.</summary>
    public static void Check(YamlMap schedule)
    {
        CheckNames(schedule, [.. JsonShape.Of(V1.ScheduleSpec.Descriptor).Names, .. OfSchedule]);
        if (Times.All(key => schedule[key] is null))
        {
            throw new UsageException(
                $"Line {schedule.Line}: the schedule has no recurrence. Set cron, every, every_days, rrule, at, "
                + "fixed_delay or manual.");
        }
    }

    /// <param name="schedule">A schedule of the file.</param>
    /// <param name="set">The set that the file names; empty if it names none.</param>
    public static YamlMap ToPlain(YamlMap schedule, string set)
    {
        var labels = schedule.Map("labels") ?? new YamlMap(schedule.Line, []);
        labels = Derive(labels, "description", schedule["description"], "description");
        var plain = Derive(schedule.Without(OfSchedule), "set", set.Length > 0 ? Text(schedule, set) : null, "set");
        return plain.With("labels", labels).With("job", schedule["job"] is YamlMap job ? JobOf(job) : null);
    }

    private static YamlMap JobOf(YamlMap map)
    {
        CheckNames(
            map, [.. JsonShape.Of(V1.JobSpec.Descriptor).Names, "payload_base64", .. OfRetry, .. CommandJob.Keys]);
        var job = map.Without([.. OfRetry, .. CommandJob.Keys]);
        if (OfRetry.Any(key => map[key] is not null))
        {
            var retry = map.Entries.Where(static entry => OfRetry.Contains(entry.Key));
            job = job.With("retry", new YamlMap(map.Line, [.. map.Map("retry")?.Entries ?? [], .. retry]));
        }

        if (CommandJob.Keys.All(key => map[key] is null))
        {
            return job;
        }

        if ((map["payload"] ?? map["payload_base64"]) is not null)
        {
            throw new UsageException($"Line {map.Line}: a job can have a command or a payload, not both.");
        }

        return Derive(job, "content_type", Text(map, CommandJob.ContentType), "command")
            .With("type", map["type"] ?? Text(map, CommandJob.Type))
            .With("payload", Text(map, Encoding.UTF8.GetString(CommandJob.Read(map).ToPayload())));
    }

    /// <summary>
    /// Sets a key derived from <paramref name="source"/>. Throws if the key already has a different value.
    /// </summary>
    private static YamlMap Derive(YamlMap map, string key, YamlNode? value, string source) =>
        value is not null && map.Text(key) is { } given && given != (value as YamlText)?.Value
            ? throw new UsageException(
                $"Line {map[key]!.Line}: '{key}: {given}' conflicts with '{source}', which also sets it. "
                + "Remove one.")
            : map.With(key, value);

    private static YamlText Text(YamlMap map, string text) => new(map.Line, text, IsQuoted: true);
}
