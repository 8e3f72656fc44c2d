using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Sched.Wire.Api.Json;

namespace Sched.Cli.Schedules;

/// <summary>
/// Parses a YAML mapping by converting it to JSON and passing that to the API's JSON parser, so that files accept the
/// same fields as API requests. Errors include the YAML line number.
/// </summary>
internal static partial class YamlJson
{
    // The maximum size of the generated JSON, which is more than any valid request needs. Without a limit, YAML aliases
    // could make a small file expand without bound.
    private const int MaxBytes = 4 << 20;

    private static readonly JsonWriterOptions Relaxed = new()
    {
        Encoder = MinimalJsonEncoder.Instance,
        SkipValidation = true,
    };

    public static T Read<T>(YamlMap map, Func<string, T> read)
    {
        var output = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(output, Relaxed))
        {
            Write(json, map);
        }

        try
        {
            return read(Encoding.UTF8.GetString(output.WrittenSpan));
        }
        catch (JsonFieldException error)
        {
            throw new UsageException(error, each => $"Line {LineOf(map, each.Path)}: ");
        }
    }

    private static void Write(Utf8JsonWriter json, YamlNode node, Values values = Values.Fields)
    {
        if (json.BytesCommitted + json.BytesPending > MaxBytes)
        {
            throw new UsageException($"Line {node.Line}: the schedule is too long.");
        }

        switch (node)
        {
            case YamlMap map:
                json.WriteStartObject();
                foreach (var (key, value) in map.Entries)
                {
                    json.WritePropertyName(key);
                    Write(json, value, values == Values.Fields ? ValuesOf(key, value) : values);
                }

                json.WriteEndObject();
                break;
            case YamlList list:
                json.WriteStartArray();
                foreach (var item in list.Items)
                {
                    Write(json, item, values);
                }

                json.WriteEndArray();
                break;
            case YamlText { IsNull: true } when values != Values.Texts:
                json.WriteNullValue();
                break;
            case YamlText { IsQuoted: false } text when values == Values.Data && Literal().IsMatch(text.Value):
                json.WriteRawValue(text.Value, skipInputValidation: true);
                break;
            case YamlText text:
                json.WriteStringValue(text.Value);
                break;
        }
    }

    private static Values ValuesOf(string key, YamlNode value) => key switch
    {
        "labels" or "headers" => Values.Texts,
        "payload" when value is not YamlText => Values.Data,
        _ => Values.Fields,
    };

    /// <summary>
    /// The line number of a field such as <c>job.retry.delays[1]</c>, or of its parent if the field is missing.
    /// </summary>
    private static int LineOf(YamlNode node, string path)
    {
        foreach (var part in path.Split('.', '[', ']'))
        {
            node = node switch
            {
                YamlMap map => map[part] ?? node,
                YamlList list when int.TryParse(part, CultureInfo.InvariantCulture, out var index) =>
                    list.Items.ElementAtOrDefault(index) ?? node,
                _ => node,
            };
        }

        return node.Line;
    }

    private enum Values
    {
        /// <summary>
        /// Request fields. Scalars are written as JSON strings, which the API's JSON parser also accepts for numbers
        /// and booleans.
        /// </summary>
        Fields,

        /// <summary>
        /// Label and header values. They are always written as strings, even if the text is <c>null</c>.
        /// </summary>
        Texts,

        /// <summary>A payload, in which numbers and booleans keep their JSON types.</summary>
        Data,
    }

    // Matches JSON numbers and booleans.
    [GeneratedRegex(@"^(true|false|-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][+-]?[0-9]+)?)\z")]
    private static partial Regex Literal();
}
