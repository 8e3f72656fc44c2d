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
    public const int AttemptsLookedAt = 64;

    // Headlines are truncated to this length, because long lines usually differ only in trailing job data.
    private const int CharsMax = 200;

    // How much of a headline is searched for quoted values. It is more than CharsMax, so that a long value is not cut
    // off from its closing quotation mark.
    private const int ScannedCharsMax = 2_000;

    private const int FingerprintChars = 8;

    /// <summary>Whether an attempt failed, as opposed to being released or snoozed.</summary>
    public static bool IsFailure(AttemptOutcome end) =>
        end is AttemptOutcome.Failed or AttemptOutcome.WorkerLost or AttemptOutcome.TimedOut;

    /// <summary>The line of an error that states the problem, in at most 200 characters.</summary>
    public static string Headline(string error) => Cut(ErrorText.Headline(error), CharsMax);

    /// <summary>
    /// Returns the error's headline in quotation marks followed by a period, for use at the end of a sentence.
    /// </summary>
    public static string Quote(string error) => $"\"{Headline(error).TrimEnd('.')}\".";

    /// <summary>Truncates a string without splitting a surrogate pair, which could not be encoded as UTF-8.</summary>
    public static string Cut(ReadOnlySpan<char> text, int charsMax) => text.Length <= charsMax
        ? text.ToString()
        : text[..(char.IsHighSurrogate(text[charsMax - 1]) ? charsMax - 1 : charsMax)].ToString();

    /// <summary>A short hash that is equal for similar errors.</summary>
    public static string FingerprintOf(string type, string error)
    {
        var text = new StringBuilder();
        var headline = WithoutQuotedValues(Cut(ErrorText.Headline(error), ScannedCharsMax));
        foreach (var word in headline.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            text.Append(IsData(word) ? "#" : word).Append(' ');
        }

        var hash = ContentHash.Hash(Encoding.UTF8.GetBytes($"{type}\n{Cut(text.ToString(), CharsMax)}"));
        return hash.ToString("x16", CultureInfo.InvariantCulture)[..FingerprintChars];
    }

    // Replaces each quoted value with "#". A quotation mark without a partner is ordinary text.
    private static string WithoutQuotedValues(string line)
    {
        var text = new StringBuilder();
        for (var i = 0; i < line.Length; i++)
        {
            var end = EndOfQuote(line, i);
            text.Length -= end >= 0 && i > 0 && IsBytesPrefix(line, i - 1) ? 1 : 0;
            text.Append(end < 0 ? line[i] : '#');
            i = Math.Max(i, end);
        }

        return text.ToString();
    }

    // Returns the position of the mark that closes a quotation that opens at the given position; -1 if none does. An
    // apostrophe within a word, as in "can't" or "O'Brien", neither opens nor closes a quotation.
    private static int EndOfQuote(string line, int start)
    {
        var closers = line[start] switch
        {
            '\'' when !IsInWord(line, start - 1) || IsBytesPrefix(line, start - 1) => "'",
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
            : FindCloser(line, start, closers, hasEscapes: true) is >= 0 and var end ? end
            : FindCloser(line, start, closers, hasEscapes: false);
    }

    private static int FindCloser(string line, int start, string closers, bool hasEscapes)
    {
        for (var i = start + 1; i < line.Length; i++)
        {
            if (hasEscapes && line[i] == '\\')
            {
                i++;
            }
            else if (closers.Contains(line[i], StringComparison.Ordinal)
                && !(line[i] is '\'' or '’' && IsInWord(line, i + 1)))
            {
                return i;
            }
        }

        return -1;
    }

    private static bool IsInWord(string line, int at) => at >= 0 && at < line.Length && char.IsLetterOrDigit(line[at]);

    // Python prints bytes as b'value'.
    private static bool IsBytesPrefix(string line, int at) => line[at] == 'b' && !IsInWord(line, at - 1);

    // Whether a word is variable data that the fingerprint ignores: it contains a digit (a number, ID, time or
    // address), an @ (an email address) or two slashes (a path or URL).
    private static bool IsData(string word) =>
        word.AsSpan().ContainsAnyInRange('0', '9') || word.Contains('@') || word.AsSpan().Count('/') > 1;
}
