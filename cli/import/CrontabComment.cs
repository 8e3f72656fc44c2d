using System.Text.RegularExpressions;

namespace Sched.Cli.Import;

/// <summary>The comment above a crontab line, which often describes its purpose.</summary>
internal sealed partial class CrontabComment
{
    private const int MaxCharacters = 100;

    private readonly List<string> _lines = [];

    /// <param name="line">A line that is empty or a comment.</param>
    public void Add(string line)
    {
        var text = line.Trim(' ', '\t', '#');
        if (text.Length == 0 || !char.IsLetter(text[0]) || Heading().IsMatch(text)
            || CrontabMarks.Has(line))
        {
            // Discard comments that do not describe the next line: disabled or migrated entries, ASCII art and column
            // headings.
            _lines.Clear();
        }
        else
        {
            _lines.Add(text);
        }
    }

    /// <summary>Returns and clears the accumulated comment.</summary>
    public string Take()
    {
        var text = string.Join(' ', _lines).TrimEnd('.', ':');
        _lines.Clear();
        return text.Length > MaxCharacters ? $"{text[..MaxCharacters]}..." : text;
    }

    // Matches the column heading "m h  dom mon dow   command", which precedes the first entry of most crontabs.
    [GeneratedRegex(@"^(m|min|minute)\s+(h|hour)\b", RegexOptions.IgnoreCase)]
    private static partial Regex Heading();
}
