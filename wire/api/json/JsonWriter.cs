using System.Buffers;
using System.Collections;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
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
    // What the names of the fields may add to the first buffer.
    private const int MaxNameBytes = 64 * 1024;

    // The JSON writer requires this much.
    private const int MinBufferBytes = 256;

    private static readonly JsonWriterOptions Relaxed = new()
    {
        Encoder = MinimalJsonEncoder.Instance,
        SkipValidation = true,
    };

    private static readonly SearchValues<char> ControlCharacters = SearchValues.Create(
        [.. Enumerable.Range(0, 0xA0).Select(static code => (char)code)
            .Where(static each => char.IsControl(each) && each is not ('\n' or '\r' or '\t'))]);

    /// <param name="message">The message.</param>
    /// <param name="withEmptyLists">False: also omit empty top-level lists.</param>
    /// <param name="isLine">Write a single line: a payload object that contains line breaks becomes a string.</param>
    public static ReadOnlyMemory<byte> Write(IMessage message, bool withEmptyLists = true, bool isLine = false)
    {
        // Growing the buffer would copy a large response several times.
        var encodedBytes = message.CalculateSize();
        var output = new ArrayBufferWriter<byte>(
            encodedBytes + (encodedBytes / 8) + Math.Min(2 * encodedBytes, MaxNameBytes) + MinBufferBytes);
        using (var json = new Utf8JsonWriter(output, Relaxed))
        {
            Write(json, message, isLine, withEmptyLists);
        }

        return output.WrittenMemory;
    }

    private static void Write(Utf8JsonWriter json, IMessage message, bool isLine, bool withEmptyLists = false)
    {
        var shape = JsonShape.Of(message.Descriptor);
        json.WriteStartObject();
        WriteFields(json, message, shape, new Level(isLine, withEmptyLists, shape.RepeatedNames));
        json.WriteEndObject();
    }

    private static void WriteFields(Utf8JsonWriter json, IMessage message, JsonShape shape, Level level)
    {
        foreach (var field in shape.OwnFields)
        {
            var value = field.GetIfSet(message)
                ?? (level.WithEmptyLists && field.Field.IsRepeated ? field.Field.Accessor.GetValue(message) : null);
            if (field.IsInline && value is IMessage inner)
            {
                WriteFields(json, inner, JsonShape.Of(inner.Descriptor), level with { WithEmptyLists = false });
            }
            else if (value is ByteString bytes && level.TryClaim(field.Name))
            {
                WriteBytes(json, field, bytes, message, level.IsLine);
            }
            else if (value is not (null or ByteString) && level.TryClaim(field.Name))
            {
                json.WritePropertyName(field.EncodedName);
                WriteField(json, field.Field, value, level.IsLine);
            }
        }
    }

    private static void WriteField(Utf8JsonWriter json, FieldDescriptor field, object value, bool isLine)
    {
        if (!field.IsRepeated)
        {
            WriteValue(json, field, value, isLine);
        }
        else if (field.IsMap)
        {
            json.WriteStartObject();
            foreach (DictionaryEntry entry in (IDictionary)value)
            {
                json.WritePropertyName((string)entry.Key);
                WriteValue(json, field.MessageType.FindFieldByNumber(2), entry.Value!, isLine);
            }

            json.WriteEndObject();
        }
        else
        {
            var list = (IList)value;
            json.WriteStartArray();
            for (var i = 0; i < list.Count; i++)
            {
                WriteValue(json, field, list[i]!, isLine);
            }

            json.WriteEndArray();
        }
    }

    // A client's JSON parser would lose the whitespace and number formats of bytes that happen to be JSON.
    private static bool HasOpaquePayload(IMessage owner) =>
        JsonShape.Of(owner.Descriptor).Find("content_type") is { Within: [] } field
        && field.GetIfSet(owner) is string { Length: > 0 } type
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
                WriteInstant(json, instant.ToDateTime());
                break;
            case Duration span:
                json.WriteStringValue(DurationFormat.Of(span.ToTimeSpan()));
                break;
            case FieldMask mask:
                json.WriteStringValue(string.Join(',', mask.Paths));
                break;
            case System.Enum:
                var known = field.EnumType.FindValueByNumber((int)value);
                json.WriteStringValue(known is null ? $"{value}" : JsonShape.NameOf(known));
                break;
            default:
                Write(json, (IMessage)value, isLine);
                break;
        }
    }

    // Cuts the round-trip format after the milliseconds, which is several times faster than a custom format.
    private static void WriteInstant(Utf8JsonWriter json, DateTime utc)
    {
        Span<char> text = stackalloc char["2031-07-01T08:00:00.0000000Z".Length];
        utc.TryFormat(text, out _, "O", CultureInfo.InvariantCulture);
        var length = "2031-07-01T08:00:00.000".Length;
        text[length] = 'Z';
        json.WriteStringValue(text[..(length + 1)]);
    }

    /// <summary>
    /// Writes a bytes field. A JSON object or array that is <see cref="InlineJson">safe</see> is written verbatim,
    /// other text as a string, and binary data as base64 with "_base64" appended to the field name.
    /// </summary>
    private static void WriteBytes(Utf8JsonWriter json, JsonField field, ByteString bytes, IMessage owner, bool isLine)
    {
        var isExact = JsonShape.IsJsonValue(field.Field);
        var mayEmbed = !isExact && !JsonShape.IsText(field.Field) && !HasOpaquePayload(owner)
            && !(isLine && bytes.Span.ContainsAny((byte)'\n', (byte)'\r'));
        if (JsonShape.IsVerbatim(field.Field) || (mayEmbed && InlineJson.IsSafe(bytes.Memory)))
        {
            json.WritePropertyName(field.EncodedName);
            json.WriteRawValue(bytes.Span, skipInputValidation: true);
        }
        else if (!isExact && TryText(bytes.Memory, out var text))
        {
            // In parts, because the writer reserves up to 18 bytes for each character that it is given.
            const int PartChars = 2_048;
            json.WritePropertyName(field.EncodedName);
            var rest = text.AsSpan();
            for (; rest.Length > PartChars; rest = rest[PartChars..])
            {
                json.WriteStringValueSegment(rest[..PartChars], isFinalSegment: false);
            }

            json.WriteStringValueSegment(rest, isFinalSegment: true);
        }
        else
        {
            json.WriteBase64String(field.Name + JsonShape.Base64Suffix, bytes.Span);
        }
    }

    /// <summary>Whether the bytes are readable text.</summary>
    public static bool TryText(ReadOnlyMemory<byte> bytes, out string text)
    {
        var isUtf8 = Utf8.IsValid(bytes.Span);
        text = isUtf8 ? Encoding.UTF8.GetString(bytes.Span) : "";
        return isUtf8 && !text.AsSpan().ContainsAny(ControlCharacters);
    }

    /// <summary>One JSON object, which has the fields of a message and of the messages that it inlines.</summary>
    private readonly record struct Level(bool IsLine, bool WithEmptyLists, List<string> RepeatedNames)
    {
        private readonly HashSet<string>? _written = RepeatedNames.Count == 0 ? null : [];

        /// <summary>Of the fields with the same name, only the first with a value is written.</summary>
        public bool TryClaim(string name) => _written is null || !RepeatedNames.Contains(name) || _written.Add(name);
    }
}
