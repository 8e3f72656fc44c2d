using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Sched.Server.Queues;
using Sched.V1;
using Sched.Wire.Api.Json;

namespace Sched.Server.Http;

/// <summary>
/// Lets a JSON put reset a queue's setting with <c>null</c>, 0 or an empty list. The parsed request cannot tell these
/// from an omitted setting, which stays unchanged.
/// </summary>
internal static class QueueResets
{
    /// <param name="body">The body, which was parsed into the request without an error.</param>
    /// <param name="request">Any request.</param>
    public static void Apply(ReadOnlyMemory<byte> body, IMessage request)
    {
        if (request is PutQueueRequest put && !body.IsEmpty)
        {
            var bom = Encoding.UTF8.Preamble;
            using var json = JsonDocument.Parse(body[(body.Span.StartsWith(bom) ? bom.Length : 0)..]);
            put.Reset.Add(ListUnsetPaths(json.RootElement, put, "").Intersect(QueuePatch.ResettablePaths).ToArray());
        }
    }

    private static IEnumerable<string> ListUnsetPaths(JsonElement json, IMessage parsed, string prefix) =>
        json.ValueKind != JsonValueKind.Object ? [] : json.EnumerateObject().SelectMany(property =>
            JsonShape.Of(parsed.Descriptor).Find(property.Name) is not { Within.Length: 0, Field: var field } ? []
            : !QueuePatch.IsSet(field, parsed) ? [prefix + field.Name]
            : field.Accessor.GetValue(parsed) is IMessage group
                ? ListUnsetPaths(property.Value, group, $"{field.Name}.")
            : []);
}
