using System.Buffers;
using System.Collections;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;

namespace Sched.Wire.Api.Json;

/// <summary>
/// Writes messages as JSON that <see cref="JsonReader"/> can read. Empty, zero and false fields are omitted, except
/// top-level lists, so that clients can always iterate over them.
/// </summary>
public static class JsonWriter
{
    private static readonly JsonWriterOptions Relaxed = new()
    {
        Encoder = MinimalJsonEncoder.Instance,
        SkipValidation = true,
    };

    private static readonly UTF8Encoding Strict = new(false, throwOnInvalidBytes: true);

    /// <param name="message">The message.</param>
    /// <param name="withEmptyLists">False: also omit empty top-level lists.</param>
    /// <param name="isLine">Write a single line: a payload object that contains line breaks becomes a string.</param>
    public static ReadOnlyMemory<byte> Write(IMessage message, bool withEmptyLists = true, bool isLine = false)
    {
        var output = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(output, Relaxed))
        {
            Write(json, message, isLine, withEmptyLists);
        }

        return output.WrittenMemory;
    }

    private static void Write(Utf8JsonWriter json, IMessage message, bool isLine, bool withEmptyLists = false)
    {
        json.WriteStartObject();
        var shape = JsonShape.Of(message.Descriptor);
        var written = shape.HasRepeatedNames ? new HashSet<string>(StringComparer.Ordinal) : null;
        foreach (var field in shape.Fields)
        {
            if (!field.IsInline
                && field.OwnerIn(message) is { } owner
                && (HasValue(field.Field, owner) || (withEmptyLists && field is { Field.IsRepeated: true, Within: [] }))
                && written?.Add(field.Name) != false)
            {
                WriteField(json, field.Field, owner, isLine);
            }
        }

        json.WriteEndObject();
    }

    private static bool HasValue(FieldDescriptor field, IMessage owner) =>
        field.HasPresence
            ? field.Accessor.HasValue(owner)
            : field.Accessor.GetValue(owner) switch
            {
                ICollection all => all.Count > 0,
                string text => text.Length > 0,
                ByteString bytes => bytes.Length > 0,
                bool flag => flag,
                int number => number != 0,
                var other => Convert.ToInt64(other, CultureInfo.InvariantCulture) != 0,
            };

    private static void WriteField(Utf8JsonWriter json, FieldDescriptor field, IMessage owner, bool isLine)
    {
        var value = field.Accessor.GetValue(owner);
        if (value is ByteString exact && JsonShape.IsJsonValue(field))
        {
            json.WriteBase64String(field.Name + JsonShape.Base64Suffix, exact.Span);
            return;
        }

        if (value is ByteString bytes)
        {
            var isText = JsonShape.IsText(field) || HasOpaquePayload(owner)
                || (isLine && bytes.Span.ContainsAny((byte)'\n', (byte)'\r'));
            WriteBytes(json, field.Name, bytes.Memory, isText);
            return;
        }

        json.WritePropertyName(field.Name);
        if (value is IDictionary map)
        {
            json.WriteStartObject();
            foreach (DictionaryEntry entry in map)
            {
                json.WritePropertyName((string)entry.Key);
                WriteValue(json, field.MessageType.FindFieldByNumber(2), entry.Value!, isLine);
            }

            json.WriteEndObject();
        }
        else if (value is IList list)
        {
            json.WriteStartArray();
            foreach (var item in list)
            {
                WriteValue(json, field, item, isLine);
            }

            json.WriteEndArray();
        }
        else
        {
            WriteValue(json, field, value, isLine);
        }
    }

    // A client's JSON parser would lose the whitespace and number formats of bytes that happen to be JSON.
    private static bool HasOpaquePayload(IMessage owner) =>
        owner.Descriptor.FindFieldByName("content_type")?.Accessor.GetValue(owner) is string { Length: > 0 } type
        && !type.Contains("json", StringComparison.OrdinalIgnoreCase);

    private static void WriteValue(Utf8JsonWriter json, FieldDescriptor field, object value, bool isLine)
    {
        switch (value)
        {
            case string text:
                json.WriteStringValue(text);
                break;
            case bool flag:
                json.WriteBooleanValue(flag);
                break;
            case int number:
                json.WriteNumberValue(number);
                break;
            case long number:
                json.WriteStringValue(number.ToString(CultureInfo.InvariantCulture));
                break;
            case Timestamp instant:
                json.WriteStringValue(FormatInstant(instant.ToDateTime()));
                break;
            case Duration span:
                json.WriteStringValue(DurationFormat.Of(span.ToTimeSpan()));
                break;
            case FieldMask mask:
                json.WriteStringValue(string.Join(',', mask.Paths));
                break;
            case IMessage message:
                Write(json, message, isLine);
                break;
            default:
                var known = field.EnumType.FindValueByNumber(Convert.ToInt32(value, CultureInfo.InvariantCulture));
                json.WriteStringValue(known is null ? $"{value}" : JsonShape.NameOf(known));
                break;
        }
    }

    // Cuts the round-trip format after the milliseconds, which is several times faster than a custom format.
    private static string FormatInstant(DateTime utc) =>
        $"{utc.ToString("O", CultureInfo.InvariantCulture).AsSpan(0, "2031-07-01T08:00:00.000".Length)}Z";

    /// <summary>
    /// Writes a bytes field. A JSON object or array that is <see cref="InlineJson">safe</see> is written verbatim,
    /// other text as a string, and binary data as base64 with "_base64" appended to the field name.
    /// </summary>
    private static void WriteBytes(Utf8JsonWriter json, string name, ReadOnlyMemory<byte> bytes, bool isText)
    {
        if (!isText && InlineJson.IsSafe(bytes))
        {
            json.WritePropertyName(name);
            json.WriteRawValue(bytes.Span, skipInputValidation: true);
        }
        else if (TryText(bytes, out var text))
        {
            // In parts, because the writer reserves up to 18 bytes for each character that it is given.
            const int PartChars = 2_048;
            json.WritePropertyName(name);
            var rest = text.AsSpan();
            for (; rest.Length > PartChars; rest = rest[PartChars..])
            {
                json.WriteStringValueSegment(rest[..PartChars], isFinalSegment: false);
            }

            json.WriteStringValueSegment(rest, isFinalSegment: true);
        }
        else
        {
            json.WriteBase64String(name + JsonShape.Base64Suffix, bytes.Span);
        }
    }

    /// <summary>Whether the bytes are readable text.</summary>
    public static bool TryText(ReadOnlyMemory<byte> bytes, out string text)
    {
        try
        {
            text = Strict.GetString(bytes.Span);
            return !text.Any(static c => char.IsControl(c) && c is not ('\n' or '\r' or '\t'));
        }
        catch (DecoderFallbackException)
        {
            text = "";
            return false;
        }
    }
}
