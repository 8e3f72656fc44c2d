using System.Globalization;
using Sched.Calendar;

namespace Sched.Cli.Import;

/// <summary>
/// Converts the schedule of a CronJob, which follows the Go library robfig/cron: a question mark equals an asterisk in
/// every field, <c>N/step</c> runs to the end of the range, and an asterisk in a list makes the whole field an
/// asterisk.
/// </summary>
internal static class KubernetesPattern
{
    private static readonly int[] Max = [59, 23, 31, 12, 6];

    /// <summary>Returns a cron pattern or a fixed interval, and the time zone if the text names one.</summary>
    public static (string Cron, string Every, string Zone) Convert(string text, List<string> differences)
    {
        var words = text.Split([' ', '\t', '\n', '\r'], StringSplitOptions.RemoveEmptyEntries);
        var zone = "";
        if (words.Length > 0 && (words[0].StartsWith("TZ=", StringComparison.Ordinal)
            || words[0].StartsWith("CRON_TZ=", StringComparison.Ordinal)))
        {
            zone = words[0][(words[0].IndexOf('=', StringComparison.Ordinal) + 1)..];
            words = words[1..];
            differences.Add(
                "the schedule contains the time zone, which newer clusters reject; it is imported as time_zone");
        }

        if (words.Length == 2 && words[0] == "@every")
        {
            differences.Add(
                $"'@every {words[1]}' counts from the controller's last check; here it counts from 1970-01-01T00:00Z, "
                + "so the "
                + "times never move");
            return ("", Duration(words[1]), zone);
        }

        if (words.Length == 1 && words[0].StartsWith('@'))
        {
            CrontabPattern.Check(words[0]);
            return (words[0], "", zone);
        }

        if (words.Length != 5)
        {
            throw new RejectedEntryException(
                $"schedule: '{text}' has {words.Length} fields, not five. {CronSpec.DescribeOtherDialect(text)}"
                    .TrimEnd());
        }

        if (CronSpec.DescribeOtherDialect(string.Join(' ', words)) is { } hint)
        {
            differences.Add($"{hint} Kubernetes interprets it as imported here");
        }

        var pattern = string.Join(' ', words.Select(ConvertField));
        CrontabPattern.Check(pattern);
        return (pattern, "", zone);
    }

    private static string ConvertField(string field, int index)
    {
        string[] elements =
        [
            .. field.Split(',', StringSplitOptions.RemoveEmptyEntries)
                .Select(element => ConvertElement(element, Max[index])),
        ];
        return elements.Contains("*") || elements.Length == 0 ? "*" : string.Join(',', elements);
    }

    private static string ConvertElement(string element, int max)
    {
        var slash = element.IndexOf('/', StringComparison.Ordinal);
        var range = slash < 0 ? element : element[..slash];
        var step = slash < 0 ? "" : element[(slash + 1)..];
        if (range is "*" or "?")
        {
            return step is "" or "1" ? "*" : $"*/{step}";
        }

        var isSingle = !range.Contains('-', StringComparison.Ordinal);
        return slash < 0 ? range : isSingle ? $"{range}-{max}/{step}" : $"{range}/{step}";
    }

    /// <summary>Converts a Go duration, which may have fractions: <c>1.5h</c> becomes <c>1h30m</c>.</summary>
    private static string Duration(string text)
    {
        var totalMs = 0m;
        var at = 0;
        while (at < text.Length)
        {
            var start = at;
            while (at < text.Length && (char.IsAsciiDigit(text[at]) || text[at] == '.'))
            {
                at++;
            }

            var number = text[start..at];
            start = at;
            while (at < text.Length && char.IsAsciiLetter(text[at]))
            {
                at++;
            }

            var unitMs = text[start..at] switch { "ms" => 1, "s" => 1_000, "m" => 60_000, "h" => 3_600_000, _ => 0 };
            const NumberStyles Style = NumberStyles.AllowDecimalPoint;
            if (unitMs == 0 || number.Length > 9
                || !decimal.TryParse(number, Style, CultureInfo.InvariantCulture, out var count))
            {
                throw new RejectedEntryException($"schedule: '@every {text}' is not a valid duration.");
            }

            totalMs += count * unitMs;
        }

        // Round down to whole seconds, with a minimum of one second, as robfig/cron does.
        var seconds = (long)Math.Max(1, Math.Floor(totalMs / 1_000));
        var (hours, rest) = Math.DivRem(seconds, 3_600);
        var (minutes, left) = Math.DivRem(rest, 60);
        return $"{(hours > 0 ? $"{hours}h" : "")}{(minutes > 0 ? $"{minutes}m" : "")}{(left > 0 ? $"{left}s" : "")}";
    }
}
