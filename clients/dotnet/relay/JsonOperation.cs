using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Sched.Wire.Api;
using Sched.Wire.Api.Json;
using Sched.Wire.Outbox;

namespace Sched.Sdk.Relay;

/// <summary>
/// Reads an operation that the SQL function <c>sched_outbox_add</c> has stored: <c>{"time": …, "operation": …}</c>. The
/// operation holds a request in the JSON of the HTTP API, so this class knows none of the fields that it passes on.
/// </summary>
internal static class JsonOperation
{
    // The JSON starts with a space. As an OperationKind, that byte makes an older relay wait for its upgrade.
    private const byte Marker = (byte)' ';

    private const int EnvelopeLevels = 2;

    private static readonly JsonDocumentOptions Options = new() { MaxDepth = Nesting.MaxLevels + EnvelopeLevels };

    /// <summary>Converts a row's JSON to a prepared operation. Returns any other row unchanged.</summary>
    public static OutboxRow Convert(OutboxRow row)
    {
        if (row.Operation.Bytes.Span is not [Marker, ..])
        {
            return row;
        }

        try
        {
            using var document = JsonDocument.Parse(row.Operation.Bytes, Options);
            var operation = document.RootElement.GetProperty("operation");
            var (kind, request) = ReadRequest(operation, document.RootElement.GetProperty("time").GetDateTimeOffset());
            byte[] bytes = [(byte)kind, .. request.ToByteArray()];
            return row with { Operation = row.Operation with { Bytes = bytes }, Orderings = ReadOrderings(operation) };
        }
        catch (Exception error) when (error is JsonException or FormatException or KeyNotFoundException
            or InvalidOperationException or ArgumentException or OverflowException)
        {
            // One unreadable row must not stop the relay.
            var hint = error is JsonFieldException { IsUnknown: true } ? " If it is new, upgrade the relay." : "";
            return row with
            {
                Error = new SchedException(ErrorCode.InvalidArgument, ErrorReasons.InvalidField, error.Message + hint),
            };
        }
    }

    private static (OperationKind Kind, IMessage Request) ReadRequest(JsonElement operation, DateTimeOffset recorded)
    {
        var member = operation.EnumerateObject().First(static each => !each.NameEquals("declare_ordering"));
        (OperationKind Kind, IMessage Request) read = member.Name switch
        {
            "submit" => (OperationKind.Submit, new V1.JobSpec()),
            "cancel_by_unique_key" => (OperationKind.CancelByKey, new V1.CancelByUniqueKeyRequest()),
            "put_schedule" => (OperationKind.PutSchedule, new V1.PutSchedule()),
            "delete_schedule" => (OperationKind.DeleteSchedule, new V1.ChangeSchedulesRequest()),
            "signal" => (OperationKind.Signal, new V1.SignalJobRequest()),
            _ => throw new JsonFieldException(member.Name, "is unknown.") { IsUnknown = true },
        };
        JsonReader.Read(member.Value, read.Request);
        if (read.Request is V1.JobSpec job)
        {
            Adapt(job, recorded);
        }

        return read;
    }

    // Makes the changes that the .NET outbox makes when it records a job.
    private static void Adapt(V1.JobSpec job, DateTimeOffset recorded)
    {
        if (job.Unique is { OnConflict: V1.UniqueConflict.Replace } unique)
        {
            unique.OnConflict = V1.UniqueConflict.Latest;
        }

        if (job.Due is null && OutboxDueTime.Fix(
            recorded, job.Delay?.ToTimeSpan(), job.StartDeadline?.ToTimeSpan(), job.Key.Length > 0) is { } times)
        {
            (job.Due, job.StartDeadline) = (times.Due.ToTimestamp(), times.StartDeadline?.ToDuration());
        }
    }

    private static List<V1.OrderedQueue> ReadOrderings(JsonElement operation)
    {
        var request = new V1.DeclareQueueOrderingRequest();
        if (operation.TryGetProperty("declare_ordering", out var value))
        {
            JsonReader.Read(value, request, "declare_ordering");
        }

        return [.. request.Queues];
    }
}
