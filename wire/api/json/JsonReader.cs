using System.Collections;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;

namespace Sched.Wire.Api.Json;

/// <summary>
/// Reads messages from hand-written JSON. Unlike protobuf's own parser, it rejects unknown fields, and each error
/// suggests a fix.
/// </summary>
public static partial class JsonReader
{
    // The maximum number of items in a list or map, because a three-byte JSON item can take half a kilobyte of memory
    // once parsed. It is higher than any per-request limit, so that a moderately oversized request gets the more
    // specific validation error.
    private const int MaxItems = 10_000;

    // The maximum number of errors to report. Each error costs time and memory, and users fix only a few at a time.
    private const int MaxMistakes = 100;

    private static readonly JsonDocumentOptions Strict = new() { MaxDepth = Nesting.MaxLevels };

    /// <summary>Sets a message's fields from a JSON object.</summary>
    /// <exception cref="JsonFieldException">The input is not JSON, or a field is unknown or invalid.</exception>
    public static void Read(ReadOnlyMemory<byte> utf8, IMessage message)
    {
        JsonDocument document;
        try
        {
            // Some editors write a byte order mark.
            utf8 = utf8.Span.StartsWith(Encoding.UTF8.Preamble) ? utf8[Encoding.UTF8.Preamble.Length..] : utf8;
            document = JsonDocument.Parse(utf8, Strict);
        }
        catch (JsonException) when (IsTooDeep(utf8.Span))
        {
            throw new JsonFieldException(Nesting.Field, Nesting.Error);
        }
        catch (JsonException error)
        {
            var hint = !utf8.Span.TrimStart(" \t\r\n"u8).StartsWith("{"u8)
                ? """Use an object: {"type": "mail"}."""
                : "Is a comma, a quotation mark or a bracket missing there?";
            throw new JsonFieldException(
                "",
                $"is not valid JSON at line {error.LineNumber + 1}, at byte {error.BytePositionInLine + 1}. {hint}");
        }

        using (document)
        {
            Read(document.RootElement, message);
        }
    }

    /// <inheritdoc cref="Read(ReadOnlyMemory{byte}, IMessage)"/>
    /// <param name="path">The message's path, for errors.</param>
    /// <param name="main">
    /// The required field whose value is accepted as shorthand for the whole message; null if none.
    /// </param>
    public static void Read(JsonElement value, IMessage message, string path = "", FieldDescriptor? main = null) =>
        Read(value, message, path, main, seen: []);

    private static void Read(
        JsonElement value, IMessage message, string path, FieldDescriptor? main, HashSet<FieldDescriptor> seen)
    {
        var shape = JsonShape.Of(message.Descriptor);
        if (value.ValueKind != JsonValueKind.Object)
        {
            if (main is null || value.ValueKind != JsonValueKind.String)
            {
                throw new JsonFieldException(path, $"must be an object, not {Kind(value)}.");
            }

            main.Accessor.SetValue(message, Text(value, path));
            return;
        }

        var mistakes = new List<JsonFieldException>();
        foreach (var property in value.EnumerateObject())
        {
            try
            {
                Read(property, shape, message, path, seen);
            }
            catch (JsonFieldException mistake)
            {
                mistakes.AddRange(mistake.All);
            }

            if (mistakes.Count >= MaxMistakes)
            {
                break;
            }
        }

        // Do not report a missing field if there is an unknown field, which may be a misspelling of it.
        if (main?.Accessor.GetValue(message) is ""
            && !mistakes.Exists(static mistake => mistake.Why.StartsWith("is unknown", StringComparison.Ordinal)))
        {
            mistakes.Add(new($"{path}.{main.Name}", "is missing."));
        }

        JsonFieldException.ThrowIfAny(mistakes);
    }

    // Returns whether the JSON exceeds the nesting limit. Throws if it finds a syntax error first; the caller is an
    // exception filter, so that counts as false.
    private static bool IsTooDeep(ReadOnlySpan<byte> utf8)
    {
        var reader = new Utf8JsonReader(utf8, new JsonReaderOptions { MaxDepth = Nesting.MaxLevels + 1 });
        while (reader.Read())
        {
            if (reader.CurrentDepth == Nesting.MaxLevels
                && reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray)
            {
                return true;
            }
        }

        return false;
    }

    private static void Read(
        JsonProperty property, JsonShape shape, IMessage message, string path, HashSet<FieldDescriptor> seen)
    {
        var name = Name(property, path);
        var whole = path.Length == 0 ? name : $"{path}.{name}";
        var (field, isBase64) = Find(shape, name, whole);
        if (!seen.Add(field.Field))
        {
            throw new JsonFieldException(whole, name == field.Name && !isBase64
                ? "occurs twice."
                : $"and \"{field.Name}\" are mutually exclusive. Remove one.");
        }

        // A JSON null leaves the field unset. The exception is a bytes field in a oneof, where null selects the field
        // with an empty value: {"success": null} completes a job without a result.
        if (property.Value.ValueKind == JsonValueKind.Null
            && field.Field is not { FieldType: FieldType.Bytes, RealContainingOneof: not null }
            && !JsonShape.IsJsonValue(field.Field))
        {
            return;
        }

        var owner = field.MakeOwnerIn(message);
        if (field.IsInline)
        {
            // An inlined message's fields may appear in the outer object or the nested one, as in {"time_zone": "UTC",
            // "times": {"cron": "@daily"}}. Both objects share the set of seen fields, so that duplicates are rejected.
            Read(property.Value, JsonField.GetOrAdd(owner, field.Field), whole, main: null, seen);
        }
        else
        {
            Set(owner, field.Field, property.Value, whole, isBase64);
        }
    }

    private static (JsonField Field, bool IsBase64) Find(JsonShape shape, string name, string path)
    {
        if (shape.Find(name) is { } field)
        {
            return (field, false);
        }

        if (name.EndsWith(JsonShape.Base64Suffix, StringComparison.Ordinal)
            && shape.Find(name[..^JsonShape.Base64Suffix.Length]) is { Field.FieldType: FieldType.Bytes } bytes)
        {
            return (bytes, true);
        }

        throw shape.Fields.FirstOrDefault(each => JsonShape.HasInside(each.Field, name)) is { } outer
            ? new JsonFieldException(path, $"is unknown here. It belongs in \"{outer.Name}\".") { IsUnknown = true }
            : JsonFieldException.Unknown(path, name, shape.Names);
    }

    private static void Set(IMessage owner, FieldDescriptor field, JsonElement value, string path, bool isBase64)
    {
        if (field.RealContainingOneof?.Accessor.GetCaseFieldDescriptor(owner) is { } other && other != field)
        {
            throw new JsonFieldException(path, $"and \"{other.Name}\" are mutually exclusive. Remove one.");
        }

        if (field.IsMap)
        {
            ReadMap((IDictionary)field.Accessor.GetValue(owner), field, value, path);
        }
        else if (field.IsRepeated)
        {
            // A single value is shorthand for a one-element list.
            ThrowIfTooMany(value.ValueKind == JsonValueKind.Array ? value.GetArrayLength() : 1, path, field);
            var list = (IList)field.Accessor.GetValue(owner);
            JsonElement[] items = value.ValueKind == JsonValueKind.Array ? [.. value.EnumerateArray()] : [value];
            for (var i = 0; i < items.Length; i++)
            {
                list.Add(Value(field, items[i], items.Length == 1 ? path : $"{path}[{i}]"));
            }
        }
        else if (field.FieldType == FieldType.Bytes)
        {
            field.Accessor.SetValue(owner, isBase64 ? Base64(value, path)
                : JsonShape.IsJsonValue(field) ? ByteString.CopyFrom(JsonMarshal.GetRawUtf8Value(value))
                : Bytes(value, path));
        }
        else
        {
            field.Accessor.SetValue(owner, Value(field, value, path));
        }
    }

    private static void ReadMap(IDictionary map, FieldDescriptor field, JsonElement value, string path)
    {
        if (value.ValueKind != JsonValueKind.Object)
        {
            throw new JsonFieldException(path, $"must be an object with string values, not {Kind(value)}.");
        }

        ThrowIfTooMany(value.GetPropertyCount(), path, field);
        foreach (var property in value.EnumerateObject())
        {
            var name = Name(property, path);
            if (map.Contains(name))
            {
                throw new JsonFieldException($"{path}.{name}", "occurs twice.");
            }

            map.Add(name, Value(field.MessageType.FindFieldByNumber(2), property.Value, $"{path}.{name}"));
        }
    }

    private static void ThrowIfTooMany(int items, string path, FieldDescriptor? field = null)
    {
        if (items > MaxItems)
        {
            var max = (field is null ? null : new V1.DeclaredRanges(field).Length?.Max) ?? MaxItems;
            throw new JsonFieldException(path, $"has {items} items; the maximum is {max}.");
        }
    }

    private static object Value(FieldDescriptor field, JsonElement value, string path) => field.FieldType switch
    {
        FieldType.String => Text(value, path),
        FieldType.Bool => Flag(value, path),
        FieldType.Int32 => (int)Number(value, path, JsonShape.IsPositive(field) ? 1 : 0, int.MaxValue), // Counts.
        FieldType.SInt32 => (int)Number(value, path, int.MinValue, int.MaxValue),
        FieldType.Int64 => Number(value, path, long.MinValue, long.MaxValue),
        FieldType.Enum => Word(field.EnumType, Text(value, path), path),
        FieldType.Message => Message(field, value, path),
        _ => throw new NotSupportedException($"{field.FullName} has a type that is not supported in public messages."),
    };

    private static IMessage Message(FieldDescriptor field, JsonElement value, string path)
    {
        var type = field.MessageType;
        if (type == Timestamp.Descriptor)
        {
            return Instant(Text(value, path), path);
        }

        if (type == Duration.Descriptor)
        {
            return Span(value, path);
        }

        var message = type.Parser.ParseFrom(ByteString.Empty);
        if (message is FieldMask mask)
        {
            ThrowIfTooMany(
                value.ValueKind == JsonValueKind.Array ? value.GetArrayLength() : Text(value, path).AsSpan().Count(','),
                path);
            mask.Paths.AddRange(value.ValueKind == JsonValueKind.Array
                ? value.EnumerateArray().Select(each => Text(each, path))
                : Text(value, path).Split(','));
            return mask;
        }

        Read(value, message, path, JsonShape.ShortOf(field));
        return message;
    }

    private static Timestamp Instant(string text, string path) =>
        Rfc3339().IsMatch(text)
            && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.None, out var instant)
                ? Timestamp.FromDateTimeOffset(instant)
                : throw new JsonFieldException(
                    path, $"must be a time with a UTC offset, such as 2031-07-01T06:00:00Z, not '{text}'.");

    private static Duration Span(JsonElement value, string path)
    {
        var text = value.ValueKind == JsonValueKind.Number ? value.GetRawText() : Text(value, path);
        return DurationFormat.TryParseLimit(text, out var span)
            ? Duration.FromTimeSpan(span)
            : throw new JsonFieldException(path, $"must be {DurationFormat.Forms}, not '{text}'.");
    }

    /// <summary>
    /// Parses an enum value case-insensitively, with or without the enum's prefix: both <c>skip</c> and
    /// <c>OVERLAP_SKIP</c> are accepted.
    /// </summary>
    private static object Word(EnumDescriptor type, string text, string path)
    {
        var wanted = text.Replace('-', '_');
        var value = type.Values.FirstOrDefault(each =>
            wanted.Equals(each.Name, StringComparison.OrdinalIgnoreCase)
            || wanted.Equals(JsonShape.NameOf(each), StringComparison.OrdinalIgnoreCase));
        if (value is { Number: > 0 })
        {
            return System.Enum.ToObject(type.ClrType, value.Number);
        }

        var names = string.Join(", ", type.Values.Where(static each => each.Number > 0).Select(JsonShape.NameOf));
        throw new JsonFieldException(path, $"must be one of {names}, not '{text}'.") { IsUnknown = value is null };
    }

    private static string Name(JsonProperty property, string path)
    {
        try
        {
            return property.Name;
        }
        catch (InvalidOperationException)
        {
            throw HalfCharacter(path);
        }
    }

    private static string Text(JsonElement value, string path)
    {
        try
        {
            return value.ValueKind == JsonValueKind.String
                ? value.GetString()!
                : throw new JsonFieldException(path, $"must be a string, not {Kind(value)}. Put it in quotes.");
        }
        catch (InvalidOperationException)
        {
            throw HalfCharacter(path);
        }
    }

    private static JsonFieldException HalfCharacter(string path) =>
        new(path, "is not valid text: it has an unpaired surrogate (\\ud800 to \\udfff) or invalid UTF-8.");

    private static bool Flag(JsonElement value, string path) => value.ValueKind switch
    {
        JsonValueKind.True => true,
        JsonValueKind.False => false,
        JsonValueKind.String when bool.TryParse(Text(value, path), out var flag) => flag,
        _ => throw new JsonFieldException(path, $"must be true or false, not {Kind(value)}."),
    };

    // Parses an integer from a JSON number or string. Strings are accepted because JavaScript numbers cannot represent
    // integers beyond 2^53.
    private static long Number(JsonElement value, string path, long min, long max)
    {
        var text = value.ValueKind is JsonValueKind.Number ? value.GetRawText() : Text(value, path);
        return long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            && number >= min && number <= max
                ? number
                : throw new JsonFieldException(path, $"must be a whole number from {min} to {max}.");
    }

    /// <summary>
    /// Converts a JSON value for a bytes field. A string gives its UTF-8 content, null gives no bytes, and any other
    /// value gives its raw JSON text.
    /// </summary>
    private static ByteString Bytes(JsonElement value, string path) => value.ValueKind switch
    {
        JsonValueKind.Null => ByteString.Empty,
        JsonValueKind.String => Unescape(value, path),
        _ => ByteString.CopyFrom(JsonMarshal.GetRawUtf8Value(value)),
    };

    // A payload is not converted to UTF-16 and back.
    private static ByteString Unescape(JsonElement value, string path)
    {
        var reader = new Utf8JsonReader(JsonMarshal.GetRawUtf8Value(value));
        reader.Read();
        var bytes = GC.AllocateUninitializedArray<byte>(reader.ValueSpan.Length);
        try
        {
            return UnsafeByteOperations.UnsafeWrap(bytes.AsMemory(0, reader.CopyString(bytes)));
        }
        catch (InvalidOperationException)
        {
            throw HalfCharacter(path);
        }
    }

    private static ByteString Base64(JsonElement value, string path)
    {
        try
        {
            return ByteString.FromBase64(Text(value, path));
        }
        catch (FormatException error) when (error is not JsonFieldException)
        {
            throw new JsonFieldException(path, "is not valid base64. For text, use the name without \"_base64\".");
        }
    }

    private static string Kind(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Null => "null",
        JsonValueKind.Number => "a number",
        JsonValueKind.True or JsonValueKind.False => "true or false",
        JsonValueKind.Array => "a list",
        JsonValueKind.Object => "an object",
        _ => "a string",
    };

    [GeneratedRegex(@"^\d{4}-\d{2}-\d{2}[Tt ]\d{2}:\d{2}(:\d{2}(\.\d{1,7})?)?([Zz]|[+-]\d{2}:\d{2})\z")]
    private static partial Regex Rfc3339();
}
