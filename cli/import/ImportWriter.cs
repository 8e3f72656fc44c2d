using System.Globalization;
using Sched.Cli.Schedules;
using Sched.Cli.Workers;

namespace Sched.Cli.Import;

/// <summary>Writes imported schedules as YAML, with behavior differences as comments above each schedule.</summary>
internal static class ImportWriter
{
    public static void Write(ImportResult import, TextWriter writer)
    {
        var yaml = new YamlWriter(writer);
        foreach (var note in import.Notes)
        {
            yaml.Comment(0, note);
        }

        foreach (var rejection in import.Rejections)
        {
            yaml.Comment(0, $"rejected: {rejection}");
        }

        yaml.Entry(0, "set", import.Set);
        if (import.Schedules.Count == 0)
        {
            yaml.Line(0, "schedules: []");
            return;
        }

        yaml.Line(0, "schedules:");
        foreach (var schedule in import.Schedules)
        {
            Write(schedule, yaml);
        }
    }

    private static void Write(ImportedSchedule schedule, YamlWriter yaml)
    {
        yaml.Comment(1, schedule.Source);
        foreach (var difference in schedule.Differences)
        {
            yaml.Comment(1, $"difference: {difference}");
        }

        yaml.Line(1, $"- name: {YamlWriter.Scalar(schedule.Name)}");

        // The description is visible to read-only callers, so it must not include the command, which may contain a
        // password.
        Write(yaml, 2, "description", schedule.Comment);
        Write(yaml, 2, "namespace", schedule.Namespace);
        Write(yaml, 2, "time_zone", schedule.Zone);
        if (schedule.Cron.Count > 0)
        {
            yaml.Line(2, $"cron: {(schedule.Cron is [var only] ? YamlWriter.Scalar(only) : List(schedule.Cron))}");
        }

        Write(yaml, 2, "every", schedule.Every);
        foreach (var (key, value) in schedule.Policies)
        {
            yaml.Line(2, $"{key}: {value}");
        }

        yaml.Line(2, "job:");
        WriteJob(schedule, yaml);
    }

    private static void WriteJob(ImportedSchedule schedule, YamlWriter yaml)
    {
        Write(yaml, 3, "type", schedule.Template is null ? CommandJob.Type : JobTemplate.Type);
        Write(yaml, 3, "queue", schedule.Queue);
        if (schedule.Command.Count > 0)
        {
            yaml.Line(3, $"command: {List(schedule.Command)}");
        }

        Write(yaml, 3, "shell_command", schedule.ShellCommand);
        if (schedule.ShellCommand.Length > 0)
        {
            yaml.Line(3, "like_cron: true");
        }

        Write(yaml, 3, "shell", schedule.Shell);
        Write(yaml, 3, "user", schedule.User);
        Write(yaml, 3, "input", schedule.Input);
        if (schedule.Variables.Count > 0)
        {
            yaml.Line(3, "variables:");
            foreach (var (name, value) in schedule.Variables)
            {
                yaml.Entry(4, name, value);
            }
        }

        if (schedule.IsOnce)
        {
            yaml.Line(3, "delivery: AT_MOST_ONCE");
        }

        if (schedule.MaxAttempts is { } attempts)
        {
            yaml.Line(3, string.Create(CultureInfo.InvariantCulture, $"max_attempts: {attempts}"));
        }

        Write(yaml, 3, "run_timeout", DurationFormat.Of(schedule.RunTimeout));
        Write(yaml, 3, "start_deadline", DurationFormat.Of(schedule.StartDeadline));
        if (schedule.Template is { } template)
        {
            Write(yaml, 3, "content_type", JobTemplate.ContentType);
            yaml.Entry(3, "payload", template.Json);
        }
    }

    private static string List(IReadOnlyList<string> texts) =>
        $"[{string.Join(", ", texts.Select(YamlWriter.Scalar))}]";

    private static void Write(YamlWriter yaml, int depth, string key, string value)
    {
        if (value.Length > 0)
        {
            yaml.Line(depth, $"{key}: {YamlWriter.Scalar(value)}");
        }
    }
}
