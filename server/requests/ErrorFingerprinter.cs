using System.Globalization;
using System.Text;
using Sched.Engine;
using ErrorText = Sched.Sdk.ErrorText;

namespace Sched.Server.Requests;

/// <summary>
/// Groups similar errors. Two errors are similar if they come from the same job type and their headlines (the line that
/// states the problem) differ only in quoted values, numbers, IDs and addresses.
/// </summary>
internal static class ErrorFingerprinter
{
    /// <summary>
    /// The maximum number of a job's attempts to scan for a failure. The latest attempts may not be failures, because
    /// releasing a job also records an attempt.
    /// </summary>
    public const int MaxAttemptsScanned = 64;

    // Headlines are truncated to this length, because long lines usually differ only in trailing job data.
    private const int MaxHeadlineChars = 200;

    // How much of a headline is searched for quoted values. It is more than MaxHeadlineChars, so that a long value is
    // not cut off from its closing quotation mark.
    private const int MaxScannedChars = 2_000;

    private const int FingerprintChars = 8;

    /// <summary>Whether an attempt failed, as opposed to being released or snoozed.</summary>
    public static bool IsFailedOutcome(AttemptOutcome end) =>
        end is AttemptOutcome.Failed or AttemptOutcome.WorkerLost or AttemptOutcome.TimedOut;

    /// <summary>The line of an error that states the problem, in at most 200 characters.</summary>
    public static string GetHeadline(string error) => Truncate(ErrorText.Headline(error), MaxHeadlineChars);

    /// <summary>
    /// Returns the error's headline in quotation marks followed by a period, for use at the end of a sentence.
    /// </summary>
    public static string QuoteHeadline(string error) => $"\"{GetHeadline(error).TrimEnd('.')}\".";

    /// <summary>Truncates a string without splitting a surrogate pair, which could not be encoded as UTF-8.</summary>
    public static string Truncate(ReadOnlySpan<char> text, int maxChars) => text.Length <= maxChars
        ? text.ToString()
        : text[..(char.IsHighSurrogate(text[maxChars - 1]) ? maxChars - 1 : maxChars)].ToString();

    /// <summary>A short hash that is equal for similar errors.</summary>
    public static string ComputeFingerprint(string type, string error)
    {
        var text = new StringBuilder();
        var headline = MaskQuotedValues(Truncate(ErrorText.Headline(error), MaxScannedChars));
        foreach (var word in headline.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            text.Append(IsVariableData(word) ? "#" : word).Append(' ');
        }

        var hash = ContentHash.HashBytes(
            Encoding.UTF8.GetBytes($"{type}\n{Truncate(text.ToString(), MaxHeadlineChars)}"));
        return hash.ToString("x16", CultureInfo.InvariantCulture)[..FingerprintChars];
    }

    // Replaces each quoted value with "#". A quotation mark without a partner is ordinary text.
    private static string MaskQuotedValues(string line)
    {
        var text = new StringBuilder();
        for (var i = 0; i < line.Length; i++)
        {
            var end = FindQuoteEnd(line, i);
            text.Length -= end >= 0 && i > 0 && IsPythonBytesPrefix(line, i - 1) ? 1 : 0;
            text.Append(end < 0 ? line[i] : '#');
            i = Math.Max(i, end);
        }

        return text.ToString();
    }

    // Returns the position of the mark that closes a quotation that opens at the given position; -1 if none does. An
    // apostrophe within a word, as in "can't" or "O'Brien", neither opens nor closes a quotation.
    private static int FindQuoteEnd(string line, int start)
    {
        var closers = line[start] switch
        {
            '\'' when !IsLetterOrDigitAt(line, start - 1) || IsPythonBytesPrefix(line, start - 1) => "'",
            '"' => "\"",
            '`' => line.IndexOf('`', start + 1) < 0 ? "'" : "`",
            '‘' or '‚' => "’‘",
            '“' or '„' or '”' => "”“",
            '«' => "»",
            '»' => "«",
            '「' => "」",
            _ => "",
        };

        // A backslash escapes the next character, unless it ends the value, as in a Windows path.
        return closers.Length == 0 ? -1
            : FindClosingMark(line, start, closers, hasEscapes: true) is >= 0 and var end ? end
            : FindClosingMark(line, start, closers, hasEscapes: false);
    }

    private static int FindClosingMark(string line, int start, string closers, bool hasEscapes)
    {
        for (var i = start + 1; i < line.Length; i++)
        {
            if (hasEscapes && line[i] == '\\')
            {
                i++;
            }
            else if (closers.Contains(line[i], StringComparison.Ordinal)
                && !(line[i] is '\'' or '’' && IsLetterOrDigitAt(line, i + 1)))
            {
                return i;
            }
        }

        return -1;
    }

    private static bool IsLetterOrDigitAt(string line, int at) =>
        at >= 0 && at < line.Length && char.IsLetterOrDigit(line[at]);

    // Python prints bytes as b'value'.
    private static bool IsPythonBytesPrefix(string line, int at) => line[at] == 'b' && !IsLetterOrDigitAt(line, at - 1);

    // Whether a word is variable data that the fingerprint ignores: it contains a digit (a number, ID, time or
    // address), an @ (an email address) or two slashes (a path or URL).
    private static bool IsVariableData(string word) =>
        word.AsSpan().ContainsAnyInRange('0', '9') || word.Contains('@') || word.AsSpan().Count('/') > 1;
}
