using System.Text;
using System.Text.Json;

namespace Sched;

/// <summary>A signal's value as a person types it.</summary>
public static class SignalText
{
    /// <summary>Returns JSON as it is, other text as a JSON string, and no bytes for no text.</summary>
    /// <exception cref="FormatException">The text starts like an object, array or string, but is not JSON.</exception>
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
                : text.Length == 0 ? []
                : [(byte)'"', .. JsonEncodedText.Encode(text).EncodedUtf8Bytes, (byte)'"'];
        }
    }
}
