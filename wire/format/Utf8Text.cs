namespace Sched.Wire.Format;

/// <summary>Helpers for UTF-8 strings.</summary>
public static class Utf8Text
{
    /// <summary>Returns a prefix, truncated at a character boundary.</summary>
    public static ReadOnlyMemory<byte> Cut(ReadOnlyMemory<byte> text, int maxBytes)
    {
        if (text.Length <= maxBytes)
        {
            return text;
        }

        while (maxBytes > 0 && (text.Span[maxBytes] & 0xC0) == 0x80)
        {
            maxBytes--;
        }

        return text[..maxBytes];
    }

    /// <summary>Returns a suffix that starts at a character boundary.</summary>
    public static ReadOnlyMemory<byte> End(ReadOnlyMemory<byte> text, int maxBytes)
    {
        var from = Math.Max(0, text.Length - maxBytes);
        while (from > 0 && from < text.Length && (text.Span[from] & 0xC0) == 0x80)
        {
            from++;
        }

        return text[from..];
    }
}
