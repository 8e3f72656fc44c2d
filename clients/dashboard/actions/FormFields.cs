using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Primitives;
using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>
/// The values and validation errors of a form's fields. A field holds the object's current value unless the user has
/// edited it, so a save keeps what others have changed since the form was opened. If both have changed a field, it gets
/// an error with the other value, and the reopened form can replace that value.
/// </summary>
/// <param name="sent">The form fields or query parameters.</param>
public sealed class FormFields(IEnumerable<KeyValuePair<string, StringValues>> sent)
{
    /// <summary>The field name of the submit button, present in every submission.</summary>
    private const string Button = "do";

    /// <summary>Starts the name of a hidden field with the hash of a field's text when the form was opened.</summary>
    private const string OriginalPrefix = "was-";

    // Normalizes line endings, because HTML forms send "\r\n".
    private readonly Dictionary<string, string> _sent = sent.ToDictionary(
        static field => field.Key,
        static field => field.Value.ToString().Replace("\r\n", "\n", StringComparison.Ordinal),
        StringComparer.Ordinal);

    private readonly Dictionary<string, string> _texts = [];
    private readonly Dictionary<string, string> _wrong = [];
    private readonly Dictionary<string, string> _originals = [];
    private readonly HashSet<string> _changed = [];

    // The parts of an edited value. They keep their submitted texts, even those that the user has not touched.
    private readonly HashSet<string> _joined = [];

    // The fields in which outer whitespace counts.
    private readonly HashSet<string> _verbatim = [];

    /// <summary>False if the form has not been submitted yet.</summary>
    public bool IsSent => _sent.ContainsKey(Button);

    public bool AreValid => _wrong.Count == 0;

    /// <summary>The fields as query parameters, for reopening the form.</summary>
    public IEnumerable<(string Name, string Value)> Sent =>
        _sent.Where(static each => each.Key is not ("namespace" or "operation_id"))
            .Select(static each => (each.Key, each.Value));

    /// <summary>The hidden fields that tell the user's edits from other changes. Render them in the form.</summary>
    public IEnumerable<(string Name, string Value)> Originals =>
        _originals.Select(static each => (OriginalPrefix + each.Key, each.Value));

    public string this[string name] => _texts.GetValueOrDefault(name) ?? _sent.GetValueOrDefault(name, "");

    /// <summary>A field's validation error; empty if it is valid.</summary>
    public string WrongIn(string name) => _wrong.GetValueOrDefault(name, "");

    /// <summary>Whether the user has edited a field that was read, and it differs from the current value.</summary>
    public bool IsChanged(string name) => _changed.Contains(name);

    /// <summary>Whether a field's submitted text differs from the text that the form was opened with.</summary>
    public bool IsEdited(string name) =>
        _sent.TryGetValue(OriginalPrefix + name, out var original) && _sent.TryGetValue(name, out var typed)
        && Hash(typed) != original && Hash(Trim(name, typed)) != original;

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
        (_texts[name], _originals[name]) = (text, Hash(Trim(name, text)));
        var original = _joined.Contains(name) ? _originals[name] : GetOriginal(name);
        if (FindTyped(name) is not { } typed || Hash(typed) == original || Hash(typed) == _originals[name])
        {
            return present;
        }

        _texts[name] = typed;
        _changed.Add(name);
        if (original != _originals[name])
        {
            RejectConflict(name, text);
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

    /// <summary>Reads text of several lines as it was typed. It keeps the current text's kind of line ends.</summary>
    public string Lines(string name, string present)
    {
        _verbatim.Add(name);
        var typed = Text(name, present);
        if (!IsChanged(name))
        {
            return present;
        }

        var crlfCount = present.AsSpan().Count("\r\n");
        return crlfCount > 0 && crlfCount == present.AsSpan().Count('\n')
            ? typed.Replace("\n", "\r\n", StringComparison.Ordinal)
            : typed;
    }

    /// <summary>Reads one value from several fields. Editing any of them counts as editing all.</summary>
    /// <param name="parts">The fields. The first one shows the errors.</param>
    /// <param name="present">The current value.</param>
    /// <param name="read">Reads the fields, and combines them.</param>
    public string ReadJoined(string[] parts, string present, Func<string> read)
    {
        var (name, isEdited) = ($"all-{parts[0]}", parts.Any(IsEdited));
        _joined.UnionWith(isEdited ? parts : []);
        _originals[name] = Hash(present);
        var value = read();
        if (isEdited && value != present && GetOriginal(name) != _originals[name])
        {
            RejectConflict(parts[0], present);
        }

        return value;
    }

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

    /// <summary>Reads a rate limit and its burst from two fields; null if they are empty.</summary>
    public RateLimit? Rate(string name, string burst, RateLimit? present)
    {
        var rate = Optional(
            name, present, InputParser.Of,
            static text =>
                InputParser.Rate(text) is { } limit && FieldRanges.Rate.Count.Contains(limit.Count)
                && FieldRanges.Rate.Period.Contains(limit.Period) ? limit : null,
            "Enter a number of jobs and a period, such as 50/s, 5/m or 1/10m.");
        var together = Number(burst, present?.Burst is > 1 ? present.Burst : null, FieldRanges.Rate.Burst);
        if (together is not null && rate is null)
        {
            Reject(burst, "A burst requires a rate limit. Set one, or leave this field empty.");
        }

        return rate is null ? null : rate with { Burst = together ?? 1 };
    }

    /// <summary>Reads an enum value by name. A missing or empty field keeps the current value.</summary>
    public T Choice<T>(string name, T present)
        where T : struct, Enum =>
        Read(name, present, static each => $"{each}", text =>
            text.Length == 0 ? (true, present) : (Enum.TryParse<T>(text, out var value), value));

    // A browser changes line ends. A hash keeps the preview's URL short, because that has all fields.
    private static string Hash(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text.ReplaceLineEndings("\n"))), 0, 8);

    private string Trim(string name, string text) => _verbatim.Contains(name) ? text : text.Trim();

    private string GetOriginal(string name) => _sent.GetValueOrDefault(OriginalPrefix + name, _originals[name]);

    // Returns null for a field that the form did not have. Without hidden originals, a missing field counts as empty.
    private string? FindTyped(string name) => (_sent.TryGetValue(name, out var text) ? Trim(name, text) : null)
        ?? (IsSent && !_sent.Keys.Any(static key => key.StartsWith(OriginalPrefix, StringComparison.Ordinal))
            ? ""
            : null);

    private void RejectConflict(string name, string other) => Reject(
        name,
        $"Someone else has {(other.Length == 0 ? "cleared this" : $"changed this to '{other}'")} since you opened the "
            + "form. Save again to replace that with your value.");
}
