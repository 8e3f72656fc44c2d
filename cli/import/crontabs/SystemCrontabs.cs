using System.Text.RegularExpressions;

namespace Sched.Cli.Import;

/// <summary>Determines which system crontabs cron runs, and which tools manage them.</summary>
internal static partial class SystemCrontabs
{
    /// <summary>Why cron does not run a system crontab; null if it does.</summary>
    /// <param name="environment">Used to run external programs.</param>
    /// <param name="file">The file's path.</param>
    /// <param name="text">Its text.</param>
    public static async Task<string?> WhyIgnoredAsync(CliEnvironment environment, string file, string text)
    {
        if (text.Length > 0 && text[^1] != '\n')
        {
            return "its last line has no line break";
        }

        if (!Plain().IsMatch(Path.GetFileName(file)) && !await MayHaveDotsAsync(environment, file))
        {
            return "its name has characters other than letters, digits, '_' and '-'";
        }

        var safe = await environment.RunProgram(
            ["find", "-L", file, "-maxdepth", "0", "-type", "f", "-user", "root", "!", "-perm", "/022"], default);
        return safe.Out.Length > 0 ? null : "it is not owned by root, or is writable by others";
    }

    /// <summary>Finds the comments left by tools that manage a crontab.</summary>
    public static IReadOnlyList<string> WritersOf(string text) =>
    [
        .. text.Split('\n').Index().Where(static line => !CrontabMarks.Has(line.Item) && Writer().IsMatch(line.Item))
            .Select(static line => $"line {line.Index + 1}: {line.Item}"),
    ];

    // Whether cron reads this file despite dots or other special characters in its name. Cronie (Red Hat and
    // derivatives) accepts any name except those of hidden and backup files.
    private static async Task<bool> MayHaveDotsAsync(CliEnvironment environment, string file) =>
        !OldCopy().IsMatch(Path.GetFileName(file)) && await HostDaemon.IsCronieAsync(environment);

    [GeneratedRegex("^[A-Za-z0-9_-]+$")]
    private static partial Regex Plain();

    [GeneratedRegex(@"^[.#]|~$|\.rpm(save|orig|new)$")]
    private static partial Regex OldCopy();

    [GeneratedRegex(@"^\s*#.*(\b(ansible|puppet|chef|cfengine|managed by)\b|salt_cron)", RegexOptions.IgnoreCase)]
    private static partial Regex Writer();
}
