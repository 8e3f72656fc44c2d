using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>Attaches the cluster's validation errors to the fields of a schedule's form.</summary>
internal static class ScheduleFormErrors
{
    /// <summary>The key for errors that belong to no field.</summary>
    public const string Other = "other";

    /// <summary>The label of each field that can have an error, by the field's name.</summary>
    public static IReadOnlyDictionary<string, string> Labels { get; } = new OrderedDictionary<string, string>
    {
        ["name"] = "Name",
        ["when"] = "When",
        ["time_zone"] = "Time zone",
        ["type"] = "Job type",
        ["queue"] = "Queue",
        ["missed"] = "Missed runs",
        ["overlap"] = "If still running",
        ["late"] = "Late after",
        ["jitter"] = "Jitter",
        ["except"] = "Excluded dates",
        ["calendar"] = "Calendar",
        ["non_business_day"] = "On non-business days",
        ["business_day"] = "Business day of the month",
        ["attempts"] = "Max attempts",
        ["input"] = "Payload",
    };

    public static void Attach(FormFields fields, SchedException rejection)
    {
        switch (rejection.Reason)
        {
            case ErrorReasons.EtagMismatch:
                fields.Reject("name", "A schedule with this name already exists. Choose another name.");
                break;
            case ErrorReasons.CalendarNotFound:
                fields.Reject("calendar", rejection.Message);
                break;
            case ErrorReasons.QueueNotFound:
                fields.Reject("queue", rejection.Message);
                break;
            case var _ when rejection.Fields.Count == 0:
                fields.Reject(Other, rejection.Message);
                break;
        }

        foreach (var (path, text) in rejection.Fields)
        {
            var field = FieldOf(path);
            fields.Reject(field, fields[field].Length == 0 && field != Other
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
}
