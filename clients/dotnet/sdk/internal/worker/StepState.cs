using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Sched.Sdk.Internal;

/// <summary>The saved state of a job that runs in steps. All clients use the same JSON format.</summary>
/// <param name="Done">The finished steps.</param>
/// <param name="Step">The current step; empty before the first save and after the last step.</param>
internal sealed record StepState(IReadOnlyList<string> Done, string Step)
{
    // The default encoder would use six bytes of the size limit for each non-ASCII character.
    private static readonly JsonWriterOptions Compact = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public string? Cursor { get; init; }

    /// <summary>Whether the state was saved by a suspension.</summary>
    public bool IsWaiting { get; init; }

    // Whether the cursor is the text of a JSON value that is not a string.
    private bool IsCursorJson { get; init; }

    /// <summary>Reads a job's saved state. Returns null if it has another format.</summary>
    public static StepState? Parse(ReadOnlyMemory<byte> json)
    {
        if (json.IsEmpty)
        {
            return new StepState([], "");
        }

        try
        {
            using var document = JsonDocument.Parse(json);
            return Parse(document.RootElement);
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or KeyNotFoundException)
        {
            return null;
        }
    }

    public ReadOnlyMemory<byte> ToJson()
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(buffer, Compact);
        json.WriteStartObject();
        json.WriteStartArray("done");
        foreach (var name in Done)
        {
            json.WriteStringValue(name);
        }

        json.WriteEndArray();
        json.WriteString("step", Step);
        if (Cursor is not null && IsCursorJson)
        {
            json.WritePropertyName("cursor");
            json.WriteRawValue(Cursor);
        }
        else if (Cursor is not null)
        {
            json.WriteString("cursor", Cursor);
        }

        if (IsWaiting)
        {
            json.WriteBoolean("waiting", true);
        }

        json.WriteEndObject();
        json.Flush();
        return buffer.WrittenMemory;
    }

    private static StepState Parse(JsonElement state)
    {
        var kind = state.TryGetProperty("cursor", out var cursor) ? cursor.ValueKind : JsonValueKind.Null;
        string[] done = [.. state.GetProperty("done").EnumerateArray().Select(ReadName)];
        return new StepState(done, ReadName(state.GetProperty("step")))
        {
            Cursor = kind switch
            {
                JsonValueKind.Null => null,
                JsonValueKind.String => cursor.GetString(),
                _ => cursor.GetRawText(),
            },
            IsCursorJson = kind is not (JsonValueKind.Null or JsonValueKind.String),
            IsWaiting = state.TryGetProperty("waiting", out var waiting) && waiting.GetBoolean(),
        };
    }

    private static string ReadName(JsonElement name) => name.GetString() ?? throw new JsonException();
}
