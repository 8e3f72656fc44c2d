namespace Sched;

/// <summary>Formats fairness keys for people.</summary>
public static class KeyText
{
    /// <summary>The maximum number of keys that an error group carries.</summary>
    public const int MaxKeysPerErrorGroup = 10;

    private const int MaxNamedKeys = 3;

    /// <summary>
    /// Returns <c>key 'a'</c>, <c>keys 'a', 'b'</c> or <c>keys 'a', 'b', 'c' and others</c>; empty if there is no key.
    /// Empty and repeated keys are ignored.
    /// </summary>
    public static string Describe(IEnumerable<string> keys)
    {
        string[] sorted = [.. keys.Where(static key => key.Length > 0).Distinct().Order(StringComparer.Ordinal)];
        var names = string.Join(", ", sorted.Take(MaxNamedKeys).Select(static key => $"'{key}'"));
        return sorted.Length switch
        {
            0 => "",
            1 => $"key {names}",
            <= MaxNamedKeys => $"keys {names}",
            _ => $"keys {names} and others",
        };
    }

    /// <summary>Returns a label followed by its keys, such as <c>resize (key 'a')</c>.</summary>
    public static string AppendTo(string label, IEnumerable<string> keys) =>
        Describe(keys) is { Length: > 0 } text ? $"{label} ({text})" : label;
}
