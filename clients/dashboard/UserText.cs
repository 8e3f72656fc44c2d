using System.Text;
using System.Text.Json;
using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>Formats user-supplied text for display.</summary>
public static class UserText
{
    private const int LineMax = 300;
    private const int PayloadMax = 16 * 1024;
    private const int PreviewBytesMax = 100;

    private static readonly JsonSerializerOptions Indented = new()
    {
        WriteIndented = true,

        // Relaxed escaping is safe here, because the Razor renderer HTML-encodes the text.
        Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>The line of an error that says what went wrong.</summary>
    public static string Headline(string error) => Short(ErrorText.Headline(TerminalText.Plain(error)));

    /// <summary>
    /// Removes the suggested schedctl command from the end of a server message, because the dashboard offers that
    /// action separately.
    /// </summary>
    public static string WithoutCommand(string text)
    {
        var command = text.IndexOf("schedctl", StringComparison.Ordinal);
        return command < 0 ? text : text[..(text.LastIndexOf(". ", command, StringComparison.Ordinal) + 1)];
    }

    /// <summary>Collapses text to one line and truncates it.</summary>
    public static string Short(string text)
    {
        var line = text.ReplaceLineEndings(" ");
        return line.Length > LineMax ? $"{line[..LineMax]}…" : line;
    }

    /// <summary>Splits an error into its headline and the rest, such as a stack trace.</summary>
    public static (string Headline, string Others) Split(string error)
    {
        error = TerminalText.Plain(EncodedValue.WithoutData(error));
        var headline = ErrorText.Headline(error);
        return error.StartsWith(headline, StringComparison.Ordinal)
            ? (headline, error[headline.Length..])
            : (headline, $"\n{error}");
    }

    /// <summary>Formats a payload or result: text as is, JSON indented, and binary data as its size.</summary>
    public static string Readable(ReadOnlyMemory<byte> bytes)
    {
        if (EncodedValue.Describe(bytes.Span) is { } encoded)
        {
            return encoded;
        }

        if (bytes.Length > PayloadMax)
        {
            return $"{NumberFormatter.Bytes(bytes.Length)}. It begins with:\n{Readable(First(bytes, 1024))}";
        }

        try
        {
            if (bytes.Span.TrimStart(" \r\n\t"u8) is [(byte)'{' or (byte)'[', ..])
            {
                return JsonSerializer.Serialize(JsonSerializer.Deserialize<JsonElement>(bytes.Span), Indented);
            }
        }
        catch (JsonException)
        {
            // Not valid JSON after all. Show it as text.
        }

        var text = Encoding.UTF8.GetString(bytes.Span);
        return text.AsSpan().TrimEnd('\uFFFD').ContainsAny('\uFFFD', '\0')
            ? $"{NumberText.Count(bytes.Length, "byte")} of binary data: "
                + $"{Convert.ToHexStringLower(First(bytes, 32).Span)}…"
            : text;
    }

    /// <summary>The start of a payload on one line, or the size of binary data.</summary>
    public static string Preview(ReadOnlyMemory<byte> bytes)
    {
        if (EncodedValue.Describe(bytes.Span) is { } encoded)
        {
            return encoded;
        }

        // The cut may fall within a character, which then decodes as a replacement character.
        var text = Encoding.UTF8.GetString(First(bytes, PreviewBytesMax).Span);
        var isCut = bytes.Length > PreviewBytesMax;
        text = isCut && text.EndsWith('\uFFFD') ? text[..^1] : text;
        return text.Any(static each => each == '\uFFFD' || (char.IsControl(each) && !char.IsWhiteSpace(each)))
            ? $"{NumberText.Count(bytes.Length, "byte")} of binary data"
            : $"{text.ReplaceLineEndings(" ")}{(isCut ? "…" : "")}";
    }

    private static ReadOnlyMemory<byte> First(ReadOnlyMemory<byte> bytes, int count) =>
        bytes[..Math.Min(count, bytes.Length)];
}
