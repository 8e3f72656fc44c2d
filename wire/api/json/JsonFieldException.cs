namespace Sched.Wire.Api.Json;

/// <summary>Thrown when JSON is not a valid message. The exception message suggests a fix.</summary>
public sealed class JsonFieldException : FormatException
{
    // Paths and texts are truncated because they echo the input, and each enclosing object copies them.
    private const int MaxChars = 2_000;

    /// <param name="path">The field path, such as <c>job.retry.backoff</c>. Empty for the whole message.</param>
    /// <param name="why">The error text, which follows the field name in the message.</param>
    public JsonFieldException(string path, string why)
        : base(path.Length == 0 ? $"The message {Short(why)}" : $"Field \"{Short(path)}\" {Short(why)}") =>
        (Path, Why) = (Short(path), Short(why));

    /// <summary>Combines several errors.</summary>
    private JsonFieldException(JsonFieldException[] all)
        : base(string.Join('\n', all.Select(static each => each.Message))) => (Path, All) = (all[0].Path, all);

    public string Path { get; } = "";

    /// <summary>The error text, which follows the field name in the message.</summary>
    public string Why { get; } = "";

    /// <summary>Whether the field or its enum value is unknown, as opposed to malformed.</summary>
    public bool IsUnknown { get; init; }

    /// <summary>All errors in the message, so that they can be fixed together.</summary>
    public IReadOnlyList<JsonFieldException> All => field ?? [this];

    public static void ThrowIfAny(List<JsonFieldException> mistakes)
    {
        if (mistakes.Count > 0)
        {
            throw mistakes.Count == 1 ? mistakes[0] : new JsonFieldException([.. mistakes]);
        }
    }

    /// <summary>An unknown field. The message suggests the closest known name.</summary>
    public static JsonFieldException Unknown(string path, string name, IEnumerable<string> known)
    {
        var names = known.ToArray();
        var hint = NameSuggester.Of(name, names) is { } meant
            ? $"Did you mean \"{meant}\"?"
            : $"Known fields: {string.Join(", ", names)}.";
        return new JsonFieldException(path, $"is unknown. {hint}") { IsUnknown = true };
    }

    private static string Short(string text) => text.Length <= MaxChars
        ? text
        : $"{text.AsSpan(0, char.IsLowSurrogate(text[MaxChars]) ? MaxChars - 1 : MaxChars)}...";
}
