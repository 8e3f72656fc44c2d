using System.Text.Json.Nodes;
using Sched.Sdk;

namespace Sched.Cli.Schedules;

/// <summary>Converts a schedule to the form that <c>apply</c> reads. Some defaults are omitted.</summary>
internal static class ExportedSchedule
{
    public static JsonObject Of(ScheduleInfo schedule) =>
        Of(schedule.Request, schedule.Namespace, schedule.State == ScheduleState.Paused);

    public static JsonObject Of(ScheduleRequest request, string space = "default", bool isPaused = false)
    {
        var json = JsonFields.OfRequest(request.ToJson());
        var job = (JsonObject)json["job"]!;
        Drop(json, ("job", null), ("build", null), ("time_zone", "UTC"), ("max_concurrency", "1"));
        Drop(job, ("queue", "default"), ("priority", "3"));
        if (space != "default")
        {
            json.Insert(1, "namespace", space);
        }

        if (isPaused)
        {
            json["paused"] = true;
        }

        if (request.Job.ContentType == CommandJob.ContentType && CommandJob.TryParse(request.Job.Payload) is not null)
        {
            Drop(job, ("payload", null), ("content_type", null));
            AddCommand(job, request.Job.Payload);
        }

        // The job is the longest part, so it comes last.
        json["job"] = job;
        return json;
    }

    private static void Drop(JsonObject json, params (string Field, string? Value)[] all)
    {
        foreach (var (field, value) in all)
        {
            if (value is null || $"{json[field]}" == value)
            {
                json.Remove(field);
            }
        }
    }

    private static void AddCommand(JsonObject job, ReadOnlyMemory<byte> payload)
    {
        var next = 1;
        foreach (var (name, value) in (JsonObject)JsonNode.Parse(payload.Span)!)
        {
            if (value!.ToJsonString() is not ("\"\"" or "{}" or "false"))
            {
                job.Insert(next++, name, value.DeepClone());
            }
        }
    }
}
