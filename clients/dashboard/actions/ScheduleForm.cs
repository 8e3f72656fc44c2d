using System.Globalization;
using System.Text;
using System.Text.Json;
using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>
/// The form for editing a schedule. Settings that the form does not show, and fields that the user leaves unchanged,
/// keep their values.
/// </summary>
public sealed class ScheduleForm
{
    /// <summary>
    /// The maximum length of a payload that can be edited in the form. It is limited because the preview request sends
    /// all fields in its URL.
    /// </summary>
    public const int InputCharsMax = 800;

    /// <summary>The key for errors that belong to no field.</summary>
    public const string Other = "other";

    /// <param name="present">The current definition, or an empty one for a new schedule.</param>
    /// <param name="fields">The submitted fields.</param>
    /// <param name="today">The viewer's date.</param>
    public ScheduleForm(ScheduleRequest present, FormFields fields, DateOnly today)
    {
        (Present, Fields) = (present, fields);
        var before = RecurrenceText.Of(present.Times);
        var when = RecurrenceForm.Read(fields, before, today);

        // Options that the form shows are not removed: their submitted values are rejected, next to their fields.
        var kept = when == before ? present
            : (present with { Times = RecurrenceText.Change(present.Times, when) }).WithoutUnusedOptions();
        var (times, job, rules) = (kept.Times, kept.Job, kept.Policy);
        var calendar = fields.Text("calendar", times.Calendar ?? "");
        var policy = fields.Choice("non_business_day", PolicyOf(present.Times));
        Result = present with
        {
            Name = IsNew ? fields.Text("name", "") : present.Name,
            Etag = fields.Text("etag", present.Etag),
            Times = times with
            {
                TimeZone = fields.Text("time_zone", times.TimeZone),
                Exclude = fields.Read("except", times.Exclude, static dates => string.Join(", ", dates), ReadDates),
                Calendar = calendar,
                BusinessDay = fields.Read(
                    "business_day", times.BusinessDay, FormatBusinessDay, ReadBusinessDay, "Enter a whole number."),
                NonBusinessDay = policy == NonBusinessDayPolicy.Skip && calendar.Length == 0 ? null
                    : policy != PolicyOf(present.Times) ? policy
                    : calendar.Length == 0 ? null
                    : times.NonBusinessDay,
            },
            Job = job with
            {
                Type = fields.Text("type", job.Type),
                Queue = fields.Text("queue", job.Queue),
                Payload = CanShowInput
                    ? fields.Read("input", job.Payload, TextOf, static text => (true, Encoding.UTF8.GetBytes(text)))
                    : job.Payload,
                Retry = fields.Number("attempts", job.Retry?.MaxAttempts, FieldRanges.RetryPolicy.MaxAttempts)
                    is not { } attempts ? null
                    : attempts == job.Retry?.MaxAttempts ? job.Retry
                    : (job.Retry ?? new RetryPolicy()) with { MaxAttempts = attempts },
            },
            Policy = rules with
            {
                Misfire = fields.Choice("missed", rules.Misfire),
                Overlap = fields.Choice("overlap", rules.Overlap),
                LateAfter = fields.Span("late", rules.LateAfter, FieldRanges.SchedulePolicy.LateAfter),
                Jitter = fields.Span("jitter", rules.Jitter, FieldRanges.SchedulePolicy.Jitter),
            },
        };
    }

    public FormFields Fields { get; }

    /// <summary>The current definition.</summary>
    public ScheduleRequest Present { get; }

    /// <summary>The definition entered in the form.</summary>
    public ScheduleRequest Result { get; }

    public bool IsNew => Present.Name.Length == 0;

    /// <summary>True if the schedule was changed after the form had been opened.</summary>
    public bool IsStale => Fields.IsSent && !IsNew && Result.Etag != Present.Etag;

    /// <summary>Whether the job's payload can be edited in the form. False if it is too long or binary.</summary>
    public bool CanShowInput => Present.Job.Payload.Length <= InputCharsMax
        && !TextOf(Present.Job.Payload).AsSpan().ContainsAny('\uFFFD', '\0');

    /// <summary>
    /// Returns the schedctl command that makes the same change, or an empty string if the change cannot be expressed
    /// with command-line options.
    /// </summary>
    public string CommandFor(string space)
    {
        var (times, job, rules) = (Result.Times, Result.Job, Result.Policy);
        var areNewTimes = RecurrenceText.Of(times) != RecurrenceText.Of(Present.Times);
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

        AddIf("--timezone", times.TimeZone, IsNew ? "UTC" : Present.Times.TimeZone);
        var exclude = string.Join('\n', times.Exclude);
        AddIf("--exclude", exclude, string.Join('\n', Present.Times.Exclude));
        AddIf("--calendar", times.Calendar ?? "", Present.Times.Calendar ?? "");
        AddIf("--non-business-day", WordOf(PolicyOf(times)), WordOf(PolicyOf(Present.Times)));
        AddIf("--business-day", FormatBusinessDay(times.BusinessDay), FormatBusinessDay(Present.Times.BusinessDay));
        AddIf("--type", job.Type, Present.Job.Type);
        AddIf("--queue", job.Queue, Present.Job.Queue);
        AddIf("--payload", TextOf(job.Payload), TextOf(Present.Job.Payload));
        AddIf("--max-attempts", $"{job.Retry?.MaxAttempts}", $"{Present.Job.Retry?.MaxAttempts}");
        AddIf("--misfire", WordOf(rules.Misfire), WordOf(Present.Policy.Misfire));
        AddIf("--overlap", WordOf(rules.Overlap), WordOf(Present.Policy.Overlap));
        AddIf("--late-after", DurationFormat.Of(rules.LateAfter), DurationFormat.Of(Present.Policy.LateAfter));
        AddIf("--jitter", DurationFormat.Of(rules.Jitter), DurationFormat.Of(Present.Policy.Jitter));

        // The form edits a whole HTTP call, whereas --payload sets only its body.
        var isInexpressible = options.Any(option =>
            option.Item1 == "--payload" ? job.ContentType == JobContentTypes.HttpCall : option.Item2.Length == 0);
        return isInexpressible || (areNewTimes && times.EveryDays is not null) ? ""
            : ShellCommand.For(Result.Name, space, IsNew ? "schedule put" : "schedule update", options);

        void AddIf(string name, string text, string before)
        {
            if (text != before)
            {
                options.AddRange(text.Split(name == "--exclude" ? '\n' : '\0').Select(part => (name, part)));
            }
        }
    }

    /// <summary>Attaches the cluster's validation errors to their fields.</summary>
    public void Reject(SchedException rejection)
    {
        switch (rejection.Reason)
        {
            case ErrorReasons.EtagMismatch:
                Fields.Reject("name", "A schedule with this name already exists. Choose another name.");
                break;
            case ErrorReasons.CalendarNotFound:
                Fields.Reject("calendar", rejection.Message);
                break;
            case ErrorReasons.QueueNotFound:
                Fields.Reject("queue", rejection.Message);
                break;
            case var _ when rejection.Fields.Count == 0:
                Fields.Reject(Other, rejection.Message);
                break;
        }

        foreach (var (path, text) in rejection.Fields)
        {
            var field = FieldOf(path);
            Fields.Reject(field, Fields[field].Length == 0 && field != Other
                ? "This field is required."
                : $"{char.ToUpperInvariant(text[0])}{text[1..]}");
        }
    }

    private static string FieldOf(string path) => path switch
    {
        "times.time_zone" => "time_zone",
        "times.exclude" => "except",
        "times.calendar" => "calendar",
        "times.non_business_day" => "non_business_day",
        "times.business_day" => "business_day",
        "name" => "name",
        "job.type" => "type",
        "job.queue" => "queue",
        "job.payload" => "input",
        "policy.overlap" => "overlap",
        "policy.misfire" => "missed",
        "policy.jitter" => "jitter",
        "policy.late_after" => "late",
        _ when path.StartsWith("times", StringComparison.Ordinal) => "when",
        _ => Other,
    };

    private static NonBusinessDayPolicy PolicyOf(ScheduleTimes times) =>
        times.NonBusinessDay ?? NonBusinessDayPolicy.Skip;

    private static (bool IsCorrect, IReadOnlyList<string> Dates) ReadDates(string text) =>
        (true, text.Split([',', ' ', '\n'], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries));

    private static string FormatBusinessDay(int day) => day == 0 ? "" : day.ToString(CultureInfo.InvariantCulture);

    private static (bool IsCorrect, int Day) ReadBusinessDay(string text) =>
        (int.TryParse(text, CultureInfo.InvariantCulture, out var day) || text.Length == 0, day);

    private static string TextOf(ReadOnlyMemory<byte> payload) => Encoding.UTF8.GetString(payload.Span);

    /// <summary>Formats an enum value as a schedctl option value, such as <c>buffer-one</c>.</summary>
    private static string WordOf<T>(T choice)
        where T : struct, Enum =>
        JsonNamingPolicy.KebabCaseLower.ConvertName($"{choice}");
}
