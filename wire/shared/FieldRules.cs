using System.Text;

namespace Sched;

/// <summary>
/// The rules for the text fields of a request, which both nodes and the SDK apply. Each method returns what is wrong
/// with a value; null if it is valid.
/// </summary>
public static class FieldRules
{
    public const int MaxNameChars = 128;
    public const int MaxNoteChars = 200;

    /// <summary>The maximum number of headers, and of labels, per job.</summary>
    private const int MaxMapEntries = 32;

    /// <summary>The maximum total size of a job's headers, and of its labels.</summary>
    private const int MaxMapBytes = 4 * 1024;

    /// <summary>Checks a required single line.</summary>
    public static string? CheckName(ReadOnlySpan<char> name, int maxChars = MaxNameChars) =>
        name.IsEmpty ? "it is empty." : CheckLine(name, maxChars);

    /// <summary>Checks an optional single line.</summary>
    public static string? CheckLine(ReadOnlySpan<char> text, int maxChars = MaxNameChars) =>
        text.Length > maxChars ? $"it is longer than {maxChars} characters."
        : text.ContainsAnyInRange('\0', '\x1F') || text.ContainsAnyInRange('\x7F', '\x9F')
            ? "it contains a control character."
        : null;

    /// <summary>Checks headers or labels.</summary>
    public static string? CheckMap(IReadOnlyDictionary<string, string> map)
    {
        ArgumentNullException.ThrowIfNull(map);
        if (map.Count == 0)
        {
            return null;
        }

        if (map.Count > MaxMapEntries)
        {
            return $"it has more than {MaxMapEntries} entries.";
        }

        var bytes = map.Sum(pair => Encoding.UTF8.GetByteCount(pair.Key) + Encoding.UTF8.GetByteCount(pair.Value));
        if (bytes > MaxMapBytes)
        {
            return $"it has {bytes} bytes; the limit is {MaxMapBytes}.";
        }

        return map.ContainsKey("") ? "an entry has no name." : null;
    }
}
