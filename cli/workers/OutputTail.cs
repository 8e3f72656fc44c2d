using System.Text;
using Sched.Sdk;

namespace Sched.Cli.Workers;

/// <summary>
/// Keeps the last 16 KiB of a command's combined output, because errors usually come last. That is enough for a long
/// stack trace together with the error message above it.
/// </summary>
internal sealed class OutputTail
{
    private const int MaxBytes = 16 * 1_024;
    private const int MaxResultBytes = 4_096;

    private readonly Lock _bytesLock = new();
    private readonly List<byte> _bytes = [];
    private readonly List<byte> _errors = [];

    public void Add(ReadOnlySpan<byte> bytes, bool isError = false)
    {
        lock (_bytesLock)
        {
            Add(bytes, _bytes);
            Add(isError ? bytes : [], _errors);
        }
    }

    /// <summary>The end of the output, as the job's result.</summary>
    public byte[] ToResult()
    {
        var bytes = ToBytes(_bytes);
        return bytes.Length > MaxResultBytes ? FromLetter(bytes.AsSpan()[^MaxResultBytes..]).ToArray() : bytes;
    }

    /// <summary>
    /// The line that explains the failure, from standard error or, if that is empty, standard output.
    /// </summary>
    public string LastErrorLine()
    {
        var errors = Encoding.UTF8.GetString(ToBytes(_errors));
        return ErrorText.LastErrorLine(string.IsNullOrWhiteSpace(errors) ? ToText(MaxBytes) : errors);
    }

    /// <summary>
    /// The last <paramref name="maxBytes"/> bytes as text, starting at the beginning of a line if possible. Framework
    /// frames are removed from stack traces.
    /// </summary>
    public string ToText(int maxBytes)
    {
        var own = ErrorText.TrimFrameworkFrames(Encoding.UTF8.GetString(ToBytes(_bytes)));
        var text = Encoding.UTF8.GetBytes(own).AsSpan().TrimEnd((byte)'\n');
        if (text.Length > maxBytes)
        {
            text = text[^maxBytes..];
            text = text[(text.IndexOf((byte)'\n') + 1)..];
        }

        return Encoding.UTF8.GetString(FromLetter(text));
    }

    // Skips the leading bytes of a UTF-8 character that was split by truncation.
    private static ReadOnlySpan<byte> FromLetter(ReadOnlySpan<byte> text)
    {
        while (text.Length > 0 && (text[0] & 0xC0) == 0x80)
        {
            text = text[1..];
        }

        return text;
    }

    private static void Add(ReadOnlySpan<byte> bytes, List<byte> to)
    {
        to.AddRange(bytes[^Math.Min(bytes.Length, MaxBytes)..]);
        to.RemoveRange(0, Math.Max(0, to.Count - MaxBytes));
    }

    private byte[] ToBytes(List<byte> part)
    {
        lock (_bytesLock)
        {
            return [.. part];
        }
    }
}
