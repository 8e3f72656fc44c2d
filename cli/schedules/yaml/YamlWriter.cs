using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Sched.Cli.Schedules;

/// <summary>Writes YAML with comments, which YamlDotNet cannot do.</summary>
internal sealed class YamlWriter(TextWriter writer)
{
    private const string Indent = "  ";

    // Some YAML readers parse these strings as booleans, numbers or null.
    private static readonly string[] Words =
        ["true", "false", "yes", "no", "on", "off", "y", "n", "null", "~", "", ".inf", ".nan"];

    public void Comment(int depth, string text)
    {
        foreach (var line in text.Split('\n'))
        {
            Line(depth, line.Length > 0 ? $"# {Printable(line)}" : "#");
        }
    }

    public void Line(int depth, string text) =>
        writer.WriteLine(string.Concat(Enumerable.Repeat(Indent, depth)) + text);

    public void Entry(int depth, string key, string value) => Line(depth, $"{Scalar(key)}: {Scalar(value)}");

    public void Entry(int depth, string key, JsonNode value)
    {
        foreach (var line in LinesOf(key, value))
        {
            Line(depth, line);
        }
    }

    /// <summary>Quotes a string if some YAML reader could misread it.</summary>
    public static string Scalar(string text) => IsPlain(text) ? text : Quoted(text);

    private static IEnumerable<string> LinesOf(string key, JsonNode? value) => IsBlock(value)
        ? BlockOf(value!).Select(static line => Indent + line).Prepend($"{Scalar(key)}:")
        : [$"{Scalar(key)}: {Inline(value)}"];

    private static bool IsBlock(JsonNode? value) =>
        value is JsonObject { Count: > 0 } || (value is JsonArray list && list.Any(IsBlock));

    private static IEnumerable<string> BlockOf(JsonNode value) => value is JsonObject map
        ? map.SelectMany(static entry => LinesOf(entry.Key, entry.Value))
        : value.AsArray().SelectMany(static item => (IsBlock(item) ? BlockOf(item!) : [Inline(item)])
            .Select(static (line, index) => (index == 0 ? "- " : Indent) + line));

    private static string Inline(JsonNode? value) => value switch
    {
        null => "null",
        JsonArray list => $"[{string.Join(", ", list.Select(Inline))}]",
        _ => value.GetValueKind() == JsonValueKind.String ? Scalar((string)value!) : value.ToJsonString(),
    };

    private static bool IsPlain(string text) =>
        !Words.Contains(text.ToLowerInvariant())
        && char.IsAsciiLetter(text[0])
        && text[^1] != ' '
        && text.All(IsPlain);

    private static bool IsPlain(char letter) =>
        char.IsAsciiLetterOrDigit(letter) || " _-./+@=".Contains(letter, StringComparison.Ordinal);

    private static string Quoted(string text)
    {
        var quoted = new StringBuilder("\"");
        foreach (var letter in text)
        {
            quoted.Append(letter switch
            {
                '"' => "\\\"",
                '\\' => @"\\",
                '\n' => "\\n",
                '\r' => "\\r",
                '\t' => "\\t",
                < ' ' or '\u007f' or '\u0085' or '\u2028' or '\u2029' or '\ufeff' => $"\\u{(int)letter:X4}",
                _ when char.IsSurrogate(letter) && !IsPair(text) => "\\uFFFD",
                _ => letter.ToString(),
            });
        }

        return quoted.Append('"').ToString();
    }

    private static bool IsPair(string text) =>
        Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text)) == text;

    private static string Printable(string text) =>
        string.Concat(text.Select(static letter => char.IsControl(letter) ? '?' : letter));
}
