using System.Buffers;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Sched.Sdk;
using Sched.Wire.Api.Json;

namespace Sched.Cli.Jobs;

/// <summary>
/// Parses a job from one line of JSON that uses the API's field names. Also accepts the JSON output of <c>job list</c>.
/// </summary>
internal static class JobJsonParser
{
    private const string PayloadDropped = "payload_dropped";
    private const string QueueSettings = "queue_settings";

    /// <param name="number">The line's number.</param>
    /// <param name="line">A JSON object.</param>
    /// <param name="space">The namespace into which the job is to be submitted.</param>
    /// <param name="isRecovery">Whether to read the job's state, attempts and queue settings too.</param>
    public static JobLine Parse(int number, string line, string space, bool isRecovery)
    {
        try
        {
            using var document = JsonDocument.Parse(line);
            return document.RootElement.ValueKind == JsonValueKind.Object
                ? ToLine(number, document.RootElement, space, isRecovery)
                : throw new UsageException("not a JSON object. Use one object per line: {\"type\":\"t\"}.");
        }
        catch (JsonException error)
        {
            throw new UsageException(
                $"not valid JSON at character {(error.BytePositionInLine ?? 0) + 1}. Use one object per line: "
                                + """{"type":"t","payload":"hello"}.""",
                error);
        }
        catch (JsonFieldException error)
        {
            throw new UsageException(error, static _ => "");
        }
        catch (InvalidOperationException error)
        {
            throw new UsageException("a string contains an unpaired surrogate (\\ud800 to \\udfff).", error);
        }
    }

    private static JobLine ToLine(int number, JsonElement job, string space, bool isRecovery)
    {
        var request = JobRequest.FromJson(ToPlain(job, space));
        var (state, attempts) = isRecovery ? ProgressOf(job) : default;
        return new JobLine(number, request, state, attempts)
        {
            Parent = ParentOf(job),
            QueueSettings = isRecovery ? QueueSettingsOf(job) : null,
            IsPayloadDropped = HasFlag(job, PayloadDropped),
            HasPredecessorResult = HasFlag(job, "has_parent_result"),
        };
    }

    private static (JobState State, int Attempts) ProgressOf(JsonElement job)
    {
        if (!job.TryGetProperty("state", out var name))
        {
            return default;
        }

        var attempts = job.TryGetProperty("attempts", out var number) ? number.ToString() : "0";
        return Enum.TryParse<JobState>(name.ToString(), ignoreCase: true, out var state)
            && int.TryParse(attempts, CultureInfo.InvariantCulture, out var count)
            ? (state, count)
            : throw new UsageException("field \"state\" or \"attempts\" is not as 'job list' writes it.");
    }

    private static string ParentOf(JsonElement job) =>
        !job.TryGetProperty("child_of", out var origin) || origin.ValueKind == JsonValueKind.Null ? ""
        : origin.ValueKind == JsonValueKind.Object && origin.TryGetProperty("parent", out var id) ? id.ToString()
        : throw new UsageException("field \"child_of\" is not as 'job list' writes it.");

    private static V1.JobQueueSettings? QueueSettingsOf(JsonElement job)
    {
        if (!job.TryGetProperty(QueueSettings, out var value) || value.ValueKind == JsonValueKind.Null)
        {
            return null;
        }

        var settings = new V1.JobQueueSettings();
        JsonReader.Read(value, settings, QueueSettings);
        return settings;
    }

    private static bool HasFlag(JsonElement job, string name) => job.EnumerateObject().Any(
        field => field.NameEquals(name) && field.Value.ValueKind is not (JsonValueKind.False or JsonValueKind.Null));

    /// <summary>Returns the job's JSON without the fields that a submit request does not accept.</summary>
    private static string ToPlain(JsonElement job, string space)
    {
        var isListed = job.TryGetProperty("state", out _);
        string[] dues = [.. job.EnumerateObject().Select(static field => field.Name).Where(IsDue)];
        if (!isListed && dues.Distinct().ToArray() is [var first, var second, ..])
        {
            throw new UsageException($"fields \"{first}\" and \"{second}\" are mutually exclusive. Remove one.");
        }

        // If there are several due-time fields, the last one wins, so that a script can override the due time in a 'job
        // list' line by appending a field. The "due_at" of a suspended job is only the timeout of its suspension.
        var isSuspended = job.TryGetProperty("suspended", out var flag) && flag.ValueKind == JsonValueKind.True;
        var due = dues.LastOrDefault(name => !isSuspended || name != "due_at");
        var output = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(output, new JsonWriterOptions { SkipValidation = true }))
        {
            json.WriteStartObject();
            foreach (var field in job.EnumerateObject())
            {
                if (IsDue(field.Name) ? field.Name == due : IsOfRequest(field, isListed, space))
                {
                    Write(json, field);
                }
            }

            json.WriteEndObject();
        }

        return Encoding.UTF8.GetString(output.WrittenSpan);
    }

    private static bool IsDue(string name) => name is "due" or "due_at" or "delay";

    private static bool IsOfRequest(JsonProperty field, bool isListed, string space) => field.Name switch
    {
        "namespace" => field.Value.ToString() == space
            ? false
            : throw new UsageException(
                $"this job belongs to namespace '{field.Value}'. Add --namespace {field.Value}."),
        "deleted" => field.Value.ValueKind == JsonValueKind.False
            ? false
            : throw new UsageException("this job was deleted, so its payload is gone. List it from a backup instead."),
        "redacted" => field.Value.ValueKind == JsonValueKind.False
            ? false
            : throw new UsageException("this job was listed without its payload. Use a role that may read it."),
        PayloadDropped => false,
        _ => !isListed || !IsOfCourse(field.Name),
    };

    /// <summary>Whether a field describes execution state, which a new job must not inherit.</summary>
    private static bool IsOfCourse(string name) =>
        JsonShape.Of(V1.Job.Descriptor).Find(name.Replace(JsonShape.Base64Suffix, "", StringComparison.Ordinal))
            is { Within: [] };

    private static void Write(Utf8JsonWriter json, JsonProperty field)
    {
        if (field.Name is "due" or "due_at"
            && field.Value.ValueKind == JsonValueKind.String
            && field.Value.GetString()!.TrimStart('+') is var text
            && DurationFormat.TryParse(text, out _))
        {
            json.WriteString("delay", text);
            return;
        }

        json.WritePropertyName(field.Name == "due_at" ? "due" : field.Name);
        json.WriteRawValue(JsonMarshal.GetRawUtf8Value(field.Value), skipInputValidation: true);
    }
}
