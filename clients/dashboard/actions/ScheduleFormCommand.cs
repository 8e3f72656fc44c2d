using System.Text.Json;
using static Sched.Dashboard.ScheduleForm;

namespace Sched.Dashboard;

/// <summary>The command line that is shown beside a schedule's form.</summary>
internal static class ScheduleFormCommand
{
    /// <summary>
    /// Returns the schedctl command that makes the same change, or an empty string if the change cannot be expressed
    /// with command-line options.
    /// </summary>
    public static string For(ScheduleForm form, string space)
    {
        var (result, present) = (form.Result, form.Present);
        var (times, job, rules) = (result.Times, result.Job, result.Policy);
        var areNewTimes = RecurrenceText.Of(times) != RecurrenceText.Of(present.Times);
        List<(string, string)> options = [];
        if (areNewTimes)
        {
            options.AddRange(times.Cron.Select(static text => ("--cron", text)));
            options.AddRange(times.Every.Select(static text => ("--every", text)));
            options.AddRange(times.RRule.Select(static text => ("--rrule", text)));
            options.AddRange(times.At.Select(static text => ("--at", text)));
            AddIf("--fixed-delay", times.FixedDelay ?? "", "");
            AddIf("--manual", times.Manual ? "true" : "", "");
        }

        AddIf("--timezone", times.TimeZone, form.IsNew ? "UTC" : present.Times.TimeZone);
        var exclude = string.Join('\n', times.Exclude);
        AddIf("--exclude", exclude, string.Join('\n', present.Times.Exclude));
        AddIf("--calendar", times.Calendar ?? "", present.Times.Calendar ?? "");
        AddIf("--non-business-day", WordOf(PolicyOf(times)), WordOf(PolicyOf(present.Times)));
        AddIf("--business-day", FormatBusinessDay(times.BusinessDay), FormatBusinessDay(present.Times.BusinessDay));
        AddIf("--type", job.Type, present.Job.Type);
        AddIf("--queue", job.Queue, present.Job.Queue);
        AddIf("--payload", TextOf(job.Payload), TextOf(present.Job.Payload));
        AddIf(
            "--max-attempts", $"{ScheduleProperties.MaxAttemptsOf(job.Retry)}",
            $"{ScheduleProperties.MaxAttemptsOf(present.Job.Retry)}");
        AddIf("--misfire", WordOf(rules.Misfire), WordOf(present.Policy.Misfire));
        AddIf("--overlap", WordOf(rules.Overlap), WordOf(present.Policy.Overlap));
        AddIf("--late-after", DurationFormat.Of(rules.LateAfter), DurationFormat.Of(present.Policy.LateAfter));
        AddIf("--jitter", DurationFormat.Of(rules.Jitter), DurationFormat.Of(present.Policy.Jitter));

        // The form edits a whole HTTP call, whereas --payload sets only its body.
        var isInexpressible = options.Any(option =>
            option.Item1 == "--payload" ? job.ContentType == JobContentTypes.HttpCall : option.Item2.Length == 0);
        var keepsStart = times.Manual || times.Start == present.Times.Start;
        return isInexpressible || !keepsStart || (areNewTimes && times.EveryDays is not null) ? ""
            : ShellCommand.For(result.Name, space, form.IsNew ? "schedule put" : "schedule update", options);

        void AddIf(string name, string text, string before)
        {
            if (text != before)
            {
                options.AddRange(text.Split(name == "--exclude" ? '\n' : '\0').Select(part => (name, part)));
            }
        }
    }

    /// <summary>Formats an enum value as a schedctl option value, such as <c>buffer-one</c>.</summary>
    private static string WordOf<T>(T choice)
        where T : struct, Enum =>
        JsonNamingPolicy.KebabCaseLower.ConvertName($"{choice}");
}
