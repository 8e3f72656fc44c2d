using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Unicode;

namespace Sched.Wire.Api.Json;

/// <summary>
/// Decides whether a payload or result can be embedded in a response as JSON. A client parses the response as a whole,
/// so a value that its parser rejects would also cost it the response's other jobs.
/// </summary>
internal static class InlineJson
{
    // Python rejects integers of more than 4,300 digits, or as few as 640 if it is configured so.
    private const int MaxNumberBytes = 300;

    // Many parsers stop at 64 levels, and the enclosing message needs some of them.
    private static readonly JsonDocumentOptions Options = new() { MaxDepth = 32, AllowDuplicateProperties = false };

    /// <summary>
    /// Whether the bytes are an object or array within the limits of common parsers: no duplicate name, no unpaired
    /// surrogate, no number beyond the range of a double (all as in RFC 7493), and no deep nesting.
    /// </summary>
    public static bool IsSafe(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Span is not [(byte)'{' or (byte)'[', .., (byte)'}' or (byte)']'] || !Utf8.IsValid(bytes.Span))
        {
            return false;
        }

        try
        {
            using var document = JsonDocument.Parse(bytes, Options);
            return IsSafe(document.RootElement);
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return false;
        }
    }

    // Reading an unpaired surrogate throws. The check for duplicates has already read the names.
    private static bool IsSafe(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => value.EnumerateObject().All(static property => IsSafe(property.Value)),
        JsonValueKind.Array => value.EnumerateArray().All(IsSafe),
        JsonValueKind.String => JsonMarshal.GetRawUtf8Value(value).IndexOf("\\u"u8) < 0
            || value.GetString() is not null,
        JsonValueKind.Number => JsonMarshal.GetRawUtf8Value(value).Length <= MaxNumberBytes
            && value.TryGetDouble(out var number) && double.IsFinite(number),
        _ => true,
    };
}
