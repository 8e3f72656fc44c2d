using System.Text;

namespace Sched.Sdk;

/// <summary>
/// Extracts an error's headline, the line that describes the failure. Lists show it, and errors are grouped by it. An
/// error can be a .NET exception, a Python traceback, command output, or any text.
/// </summary>
public static class ErrorText
{
    private const string Traceback = "Traceback (most recent call last):";
    private const string GroupTraceback = $"+ Exception Group {Traceback}";
    private const string Rethrown = "--- End of stack trace from previous location ---";
    private const string InnerEnd = "   --- End of inner exception stack trace ---";

    // The maximum number of lines in a Python exception message. Later lines are treated as separate output.
    private const int MaxMessageLines = 5;

    private static readonly string[] ForeignFrames =
        ["   at System.", "   at Microsoft.", "   at Sched.Sdk.", "   at Sched.Hosting."];

    // The prefixes of .NET and Go crash messages. The stack trace follows on the next lines.
    private static readonly string[] Crashes = ["Unhandled exception. ", "panic: "];

    /// <summary>
    /// Returns the line that summarizes a job's error: the first line or, for a Python traceback, the line that names
    /// the exception.
    /// </summary>
    /// <param name="error">The error, as in <see cref="JobInfo.Error"/>.</param>
    public static string Headline(string error)
    {
        ArgumentNullException.ThrowIfNull(error);
        var text = error.AsSpan().Trim();
        var end = text.IndexOfAny('\r', '\n');
        var first = (end < 0 ? text : text[..end]).TrimEnd();
        return first is not (Traceback or GroupTraceback) ? first.ToString()
            : LinesOf(error) is var lines && RaisedAt(lines) is { } raised ? lines[raised].Trim(' ', '|')
            : lines[^1].Trim();
    }

    /// <summary>
    /// Returns the headline of a command's standard error: the last line, or the message above a stack trace.
    /// </summary>
    /// <param name="output">The tail of the command's output.</param>
    public static string LastErrorLine(string output)
    {
        var lines = LinesOf(output);
        if (RaisedAt(lines) is { } raised && lines.Length - raised <= MaxMessageLines)
        {
            return lines[raised].Trim(' ', '|');
        }

        foreach (var crash in Crashes)
        {
            if (Array.FindLast(lines, line => line.StartsWith(crash, StringComparison.Ordinal)) is { } found)
            {
                return found[crash.Length..].Trim();
            }
        }

        // Node.js and Java print the stack trace below the message, so scan upward past the stack frames.
        var top = lines.Length - 1;
        while (top > 0 && (lines[top].Length == 0 || lines[top][0] is ' ' or '\t' or '}'
            || lines[top].StartsWith("Node.js v", StringComparison.Ordinal)))
        {
            top--;
        }

        // Skip lines without letters or digits, such as a "   ^" caret marker.
        return Array.FindIndex(lines, top, IsFrame) >= 0
            ? lines[top].Trim()
            : (Array.FindLast(lines, static line => line.Any(char.IsLetterOrDigit)) ?? lines[^1]).Trim();
    }

    /// <summary>Removes framework frames from .NET stack traces. They are the same for most errors.</summary>
    /// <param name="text">A string containing stack traces.</param>
    public static string TrimFrameworkFrames(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        var kept = new List<string>();
        foreach (var line in text.ReplaceLineEndings("\n").Split('\n'))
        {
            // Also drop an "End of inner exception" marker if all frames of that inner exception were removed.
            var isNoise = line == Rethrown
                || ForeignFrames.Any(start => line.StartsWith(start, StringComparison.Ordinal))
                || (line == InnerEnd && kept.Count > 0 && kept[^1].StartsWith(" ---> ", StringComparison.Ordinal));
            if (!isNoise)
            {
                kept.Add(line);
            }
        }

        return string.Join('\n', kept);
    }

    /// <summary>
    /// Returns an error as the cluster stores it: the headline first, and at most <see cref="JobResult.MaxErrorBytes"/>
    /// bytes.
    /// </summary>
    /// <param name="error">The error reported by a worker.</param>
    public static string Truncate(string error)
    {
        var headline = Headline(error);
        return Cut(error.AsSpan().TrimStart().StartsWith(headline, StringComparison.Ordinal)
            ? error
            : $"{headline}\n{error}");
    }

    // Splits text into lines, dropping trailing blank lines. Always returns at least one line.
    private static string[] LinesOf(string text) => text.ReplaceLineEndings("\n").TrimEnd().Split('\n');

    // Matches Node and Java stack frames, such as "    at main (/app/mail.js:7:9)". Java indents with a tab.
    private static bool IsFrame(string line) =>
        line.Length > 0 && line[0] is ' ' or '\t' && line.TrimStart().StartsWith("at ", StringComparison.Ordinal);

    /// <summary>The index of the exception line in the last Python traceback; null if there is no traceback.</summary>
    private static int? RaisedAt(string[] lines)
    {
        // Skip indented tracebacks, which belong to the members of a Python exception group. The group's own lines are
        // prefixed with '|'.
        var start = Array.FindLastIndex(lines, static line => line.EndsWith(Traceback, StringComparison.Ordinal)
            && !line.StartsWith("    ", StringComparison.Ordinal));
        var raised = start < 0 ? -1 : Array.FindIndex(
            lines, start + 1, static line => (line.StartsWith("  | ", StringComparison.Ordinal) ? line[4..] : line)
                is [not (' ' or '\t'), ..]);
        return raised < 0 ? null : raised;
    }

    private static string Cut(string text)
    {
        if (Encoding.UTF8.GetByteCount(text) <= JobResult.MaxErrorBytes)
        {
            return text;
        }

        var bytes = 0;
        var cut = new StringBuilder();
        foreach (var rune in text.EnumerateRunes())
        {
            bytes += rune.Utf8SequenceLength;
            if (bytes > JobResult.MaxErrorBytes)
            {
                break;
            }

            cut.Append(rune.ToString());
        }

        return cut.ToString();
    }
}
