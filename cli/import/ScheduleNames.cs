using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace Sched.Cli.Import;

/// <summary>
/// Generates names for imported crontab entries: host, program, and a hash of the whole command. Names do not depend on
/// an entry's times or on other commands, so a repeated import finds the same schedules.
/// </summary>
internal sealed partial class ScheduleNames(ImportOptions options)
{
    // The maximum number of command words in a schedule name: the program and two arguments, as in 'php artisan
    // schedule:run'.
    private const int MaxWords = 3;
    private const int MaxCharacters = 30;
    private const int HashCharacters = 6;

    // Words that may precede the program's name.
    private static readonly string[] Prefixes =
    [
        "", "!", "{", "if", "then", "else", "do", "nice", "ionice", "sudo", "exec", "command", "time", "timeout", "env",
        "flock", "nohup", "chronic",
    ];

    // Setup commands that precede the real work.
    private static readonly string[] Preparations =
        ["test", "cd", "sleep", "export", "source", "umask", "set", "echo", "date", "mkdir"];

    // Generic programs whose name does not identify the task.
    private static readonly string[] Interpreters =
        ["sh", "bash", "perl", "python", "python3", "ruby", "php", "node", "java", "curl", "wget"];

    // Maps each generated name to the command, user and time zone it was generated for, to detect hash collisions.
    private readonly Dictionary<string, string> _identities = new(StringComparer.Ordinal);

    // Maps each generated name to the environment variables of the first entry that received it.
    private readonly Dictionary<string, string> _taken = new(StringComparer.Ordinal);

    /// <summary>
    /// Derives an entry's schedule name from its user, command and CRON_TZ. Other variables are ignored, so that
    /// changing MAILTO does not rename every schedule. If an earlier entry has the same command but different
    /// variables, a hash of the variables is appended.
    /// </summary>
    public string Of(string user, string command, IReadOnlyList<(string Name, string Value)> variables)
    {
        var zone = string.Concat(variables.Where(static variable => variable.Name == "CRON_TZ")
            .Select(static variable => $"\n{variable.Value}"));
        var identity = $"{options.Set}\n{user}\n{command}{zone}";
        var name = $"{options.Host}-{WordsOf(command)}-{Hash(identity)}";

        // Resolve hash collisions. The hash is short, so a crontab with 1,000 similar commands has a 3% chance of a
        // collision.
        while (!_identities.TryAdd(name, identity) && _identities[name] != identity)
        {
            name = $"{name}-{Hash($"{name}\n{identity}")}";
        }

        var values = string.Join('\n', variables
            .OrderBy(static variable => variable.Name, StringComparer.Ordinal)
            .Select(static variable => $"{variable.Name}={variable.Value}"));
        return _taken.TryAdd(name, values) || _taken[name] == values ? name : $"{name}-{Hash(values)}";
    }

    /// <summary>
    /// Returns the readable part of a schedule name: the command's main program and its first simple arguments. Skips
    /// leading commands and wrappers such as <c>test</c>, <c>sleep</c> and <c>sudo</c>.
    /// </summary>
    public static string WordsOf(string command)
    {
        string[][] parts =
            [.. Separator().Split(command).Select(WordsOfPart).Where(static words => words.Length > 0)];
        var words = Array.Find(parts, static words => !Preparations.Contains(words[0])
            && (words.Length > 1 || !Interpreters.Contains(words[0]))) ?? parts.FirstOrDefault() ?? [];
        var name = string.Join('-', words).ToLowerInvariant().Replace(':', '-');
        name = (name.Length > MaxCharacters ? name[..MaxCharacters] : name).Trim('-', '.', '_');
        return name.Length > 0 ? name : "entry";
    }

    private static string[] WordsOfPart(string part)
    {
        var words = new List<string>();
        var before = "";
        foreach (var word in part.Split([' ', '\t', '(', ')'], StringSplitOptions.RemoveEmptyEntries))
        {
            var plain = word.Trim('"', '\'');
            if (words.Count > 0 || !IsBefore(plain, before))
            {
                // Stop at the first option: its value may be a password.
                if (words.Count == MaxWords || plain.Length == 0 || plain[0] == '-' || !plain.All(IsPlain))
                {
                    break;
                }

                words.Add(Path.GetFileName(plain.TrimEnd('/')));
            }

            before = plain;
        }

        // If the name is just an interpreter, append the script or host name, as in 'php -f /srv/cron.php' or 'curl -s
        // https://example.org'. Unlike other arguments, these are unlikely to be secret.
        return words is [var program] && Interpreters.Contains(program)
            && Target().Match(part) is { Success: true } target
                ? [program, target.Groups["name"].Value]
                : [.. words];
    }

    private static string Hash(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..HashCharacters];

    private static bool IsBefore(string word, string before) =>
        before is "-u" or "-g"
        || word.EndsWith(".lock", StringComparison.Ordinal)
        || word.Contains('=', StringComparison.Ordinal)
        || Prefixes.Contains(Path.GetFileName(word))
        || word.StartsWith('-')
        || (char.IsAsciiDigit(word[0]) && word.TrimEnd('s', 'm', 'h').All(char.IsAsciiDigit));

    private static bool IsPlain(char letter) => char.IsAsciiLetterOrDigit(letter) || "/._:-".Contains(letter);

    [GeneratedRegex(@"&&|\|\|?|;")]
    private static partial Regex Separator();

    [GeneratedRegex(
        @"[\s/'""](?<name>[\w.-]+\.(php|py|pl|rb|sh|js|jar))(?=$|[\s'""])|https?://([^/\s@]*@)?(?<name>[\w.-]+)",
        RegexOptions.ECMAScript)]
    private static partial Regex Target();
}
