using System.Text;
using System.Text.Json;

namespace Sched;

/// <summary>A signal's value as a person types it.</summary>
public static class SignalText
{
    /// <summary>Returns JSON as it is, other text as a JSON string.</summary>
    /// <exception cref="FormatException">The text is empty, or looks like JSON but is not.</exception>
    public static byte[] ToJson(string text)
    {
        text = text.Trim();
        try
        {
            JsonDocument.Parse(text).Dispose();
            return Encoding.UTF8.GetBytes(text);
        }
        catch (JsonException error)
        {
            // The first signal wins, so a mistyped one could not be corrected.
            return text is ['{' or '[' or '"' or '“', ..]
                ? throw new FormatException($"The signal's value is not valid JSON. {error.Message}", error)
                : text.ToUpperInvariant() is "" or "TRUE" or "FALSE" or "NULL" or "NONE" or "UNDEFINED"
                ? throw new FormatException(
                    $"The signal's value '{text}' is ambiguous. Write true or false, or put text in double quotes.")
                : [(byte)'"', .. JsonEncodedText.Encode(text).EncodedUtf8Bytes, (byte)'"'];
        }
    }
}
