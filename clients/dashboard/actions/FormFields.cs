using Microsoft.Extensions.Primitives;

namespace Sched.Dashboard;

/// <summary>
/// The values and validation errors of a form's fields. Before the form is submitted the fields hold the object's
/// current values; afterwards they hold what the user entered.
/// </summary>
/// <param name="sent">The form fields or query parameters.</param>
public sealed class FormFields(IEnumerable<KeyValuePair<string, StringValues>> sent)
{
    /// <summary>The field name of the submit button, present in every submission.</summary>
    private const string Button = "do";

    /// <summary>Starts the name of a hidden field with the text that a field had when the form was opened.</summary>
    private const string OriginalPrefix = "was-";

    // Normalizes line endings, because HTML forms send "\r\n".
    private readonly Dictionary<string, string> _sent = sent.ToDictionary(
        static field => field.Key,
        static field => field.Value.ToString().ReplaceLineEndings("\n"),
        StringComparer.Ordinal);

    private readonly Dictionary<string, string> _texts = [];
    private readonly Dictionary<string, string> _wrong = [];
    private readonly Dictionary<string, string> _originals = [];

    /// <summary>False if the form has not been submitted yet.</summary>
    public bool IsSent => _sent.ContainsKey(Button);

    public bool AreValid => _wrong.Count == 0;

    /// <summary>The fields as query parameters, for reopening the form.</summary>
    public IEnumerable<(string Name, string Value)> Sent =>
        _sent.Where(static each => each.Key != "namespace").Select(static each => (each.Key, each.Value));

    /// <summary>The hidden fields that <see cref="IsChanged"/> needs in a submission.</summary>
    public IEnumerable<(string Name, string Value)> Originals =>
        _originals.Select(static each => (OriginalPrefix + each.Key, each.Value));

    public string this[string name] => _texts.GetValueOrDefault(name) ?? _sent.GetValueOrDefault(name, "");

    /// <summary>A field's validation error; empty if it is valid.</summary>
    public string WrongIn(string name) => _wrong.GetValueOrDefault(name, "");

    /// <summary>Whether the user has edited a field that was read, even if its value has changed meanwhile.</summary>
    public bool IsChanged(string name) => _texts[name] != _originals[name];

    public void Reject(string name, string whatToDo) => _wrong.TryAdd(name, whatToDo);

    /// <summary>
    /// Reads a field. If the user left its text unchanged, returns the current value as is, because formatting and
    /// reparsing it could lose precision.
    /// </summary>
    /// <param name="name">The name of the field.</param>
    /// <param name="present">The current value.</param>
    /// <param name="textOf">Formats a value.</param>
    /// <param name="read">Parses the input; false if it is invalid.</param>
    /// <param name="whatToDo">The error message for invalid input.</param>
    public T Read<T>(
        string name, T present, Func<T, string> textOf, Func<string, (bool IsCorrect, T Value)> read,
        string whatToDo = "")
    {
        var text = textOf(present);
        var typed = IsSent || _sent.ContainsKey(name) ? _sent.GetValueOrDefault(name, "").Trim() : text;
        (_texts[name], _originals[name]) = (typed, _sent.GetValueOrDefault(OriginalPrefix + name, text));
        if (typed == text.Trim())
        {
            return present;
        }

        var (isCorrect, value) = read(typed);
        if (isCorrect)
        {
            return value;
        }

        Reject(name, whatToDo);
        return present;
    }

    /// <summary>Reads a free-text field.</summary>
    public string Text(string name, string present) =>
        Read(name, present, static text => text, static text => (true, text));

    /// <summary>Reads an optional value; an empty field means none.</summary>
    public T? Optional<T>(string name, T? present, Func<T?, string> textOf, Func<string, T?> read, string whatToDo) =>
        Read(name, present, textOf, text => text.Length == 0
            ? (true, default)
            : read(text) is { } value ? (true, value) : (false, default(T?)), whatToDo);

    /// <summary>Reads a duration; null if the field is empty.</summary>
    public TimeSpan? Span(string name, TimeSpan? present, DurationRange range) => Optional(
        name, present, DurationFormat.Of,
        text => InputParser.Span(text) is { } span && range.Contains(span) ? span : null,
        $"Enter a duration from {range}, such as 90s, 15m or 1h30m.");

    /// <summary>Reads a whole number; null if the field is empty.</summary>
    public int? Number(string name, int? present, NumberRange range) => Optional(
        name, present, static number => $"{number}",
        text => InputParser.Number(text) is { } number && range.Contains(number) ? number : null,
        $"Enter a whole number from {range.Min} to {NumberText.Count(range.Max)}.");

    /// <summary>Reads an enum value by name. A missing or empty field keeps the current value.</summary>
    public T Choice<T>(string name, T present)
        where T : struct, Enum =>
        Read(name, present, static each => $"{each}", text =>
            text.Length == 0 ? (true, present) : (Enum.TryParse<T>(text, out var value), value));
}
