using System.Text.RegularExpressions;

namespace Sched;

/// <summary>Keeps secrets out of messages that quote a user's input.</summary>
public static partial class SecretText
{
    /// <summary>Hides a URL's user and password, and an API token that was given instead of a URL.</summary>
    public static string Redact(string text) => Secret().Replace(text, "***$1");

    /// <summary>
    /// Hides API tokens. Unlike <see cref="Redact"/>, it suits any text, because it keeps IDs such as
    /// <c>welcome:anna@example</c>.
    /// </summary>
    public static string RedactTokens(string text) => Token().Replace(text, "***");

    [GeneratedRegex(@"sched_[\w-]{43}")]
    private static partial Regex Token();

    [GeneratedRegex(@"sched_[\w-]{43}|[^/\s']+:[^/\s]+(@)", RegexOptions.NonBacktracking)]
    private static partial Regex Secret();
}
