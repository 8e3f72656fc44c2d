using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Sched.Wire.Api.Json;

namespace Sched.Cli.Output;

/// <summary>Parts of the JSON output that several commands share.</summary>
internal static class JsonFields
{
    /// <summary>Converts a protobuf message to JSON that a command can extend.</summary>
    public static JsonObject Of(IMessage message) => (JsonObject)JsonNode.Parse(JsonWriter.Write(message).Span)!;

    /// <summary>Parses a job's payload. Returns null if it is not an object.</summary>
    /// <exception cref="JsonException">It is not JSON, or has a duplicate name.</exception>
    public static JsonObject? ParsePayload(ReadOnlySpan<byte> payload) =>
        JsonNode.Parse(payload, documentOptions: new() { AllowDuplicateProperties = false }) as JsonObject;

    public static JsonObject Map(IReadOnlyDictionary<string, string> map) =>
        new(map.Select(static pair => KeyValuePair.Create(pair.Key, (JsonNode?)pair.Value)));

    /// <summary>
    /// Builds the JSON notice, written to standard error, that a search stopped early and only covers jobs since the
    /// given time.
    /// </summary>
    public static JsonObject Incomplete(DateTimeOffset? completeSince) => new()
    {
        ["complete"] = false,
        ["complete_since"] = TimeText.Show(completeSince),
    };

    /// <summary>Formats an enum value by its protocol name, such as <c>AT_MOST_ONCE</c>.</summary>
    public static string Word<T>(T value)
        where T : struct, Enum =>
        JsonNamingPolicy.SnakeCaseUpper.ConvertName(value.ToString());

    /// <summary>
    /// Adds bytes as a field. UTF-8 text is stored as is; binary data is base64-encoded, and the field name gets the
    /// suffix <c>_base64</c>.
    /// </summary>
    public static void AddBytes(JsonObject json, string name, ReadOnlyMemory<byte> bytes)
    {
        if (TryText(bytes, out var text))
        {
            json[name] = text;
        }
        else
        {
            json[name + JsonShape.Base64Suffix] = Convert.ToBase64String(bytes.Span);
        }
    }

    public static bool TryText(ReadOnlyMemory<byte> bytes, out string text) => JsonWriter.TryText(bytes, out text);

    /// <summary>
    /// Parses the JSON of a <see cref="Sdk.JobRequest"/> or a schedule. Payloads become strings, because YAML would not
    /// preserve the exact bytes of a JSON object.
    /// </summary>
    public static JsonObject OfRequest(string json) =>
        (JsonObject)ToNode("", JsonElement.Parse(json))!;

    private static JsonNode? ToNode(string name, JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object or JsonValueKind.Array when name == "payload" => value.GetRawText(),
        JsonValueKind.Object => new JsonObject(value.EnumerateObject().Select(
            static field => KeyValuePair.Create(field.Name, ToNode(field.Name, field.Value)))),
        JsonValueKind.Array => new JsonArray([.. value.EnumerateArray().Select(static each => ToNode("", each))]),
        _ => JsonValue.Create(value),
    };
}
