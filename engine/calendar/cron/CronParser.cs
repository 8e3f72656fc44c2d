using System.Text.RegularExpressions;

namespace Sched.Calendar;

/// <summary>
/// Parses cron patterns as defined by the Open Cron Pattern Specification (1.0 of 2025-07-03, and the drafts up to 1.4
/// of the same day), plus Jenkins' <c>H</c> and the forms of <see cref="CronShorthand"/>. Errors suggest a fix.
/// </summary>
internal static class CronParser
{
    private static readonly CronField[] Fields =
    [
        CronField.Second, CronField.Minute, CronField.Hour, CronField.DayOfMonth, CronField.Month,
        CronField.DayOfWeek, CronField.Year,
    ];

    public static CronMasks Parse(string text, in HashKey key)
    {
        text = TrimLineBreaks(text);
        if (text.Length > Limits.MaxPatternLength)
        {
            throw CreateError(
                0, $"The pattern has {text.Length} characters. The maximum is {Limits.MaxPatternLength}.");
        }

        if (text.AsSpan().Contains('?') && CronDialects.DescribeInvalid(text) is { } otherDialect)
        {
            throw CreateError(0, otherDialect);
        }

        ValidateCharacters(text);
        var trimmed = text.AsSpan().Trim(" \t");
        if (trimmed.Length == 0)
        {
            throw CreateError(0, "The pattern is empty. Specify five fields, such as '30 2 * * *'.");
        }

        return trimmed[0] == '@' ? ParseFields(ExpandNickname(trimmed), in key) : ParseFields(text, in key);
    }

    /// <summary>Rejects a pattern that Quartz would read differently, or that is too long to store.</summary>
    public static void ValidateNew(string text)
    {
        text = TrimLineBreaks(text);
        if (text.Length <= Limits.MaxPatternLength && CronDialects.DescribeQuartz(text) is { } quartz)
        {
            throw CreateError(0, quartz);
        }

        if (Normalize(text).Length is > Limits.MaxPatternLength and var length)
        {
            throw CreateError(
                0, $"The pattern has {length} characters with its ranges written out. The maximum is "
                + $"{Limits.MaxPatternLength}.");
        }
    }

    /// <summary>Trims line breaks, and replaces each <see cref="CronShorthand"/> of a valid pattern.</summary>
    public static string Normalize(string text)
    {
        text = TrimLineBreaks(text);
        var words = new Range[Fields.Length + 1];
        var count = SplitFields(text, words);
        try
        {
            return count is < 5 or > 7 ? text : Regex.Replace(text, @"[^ \t,+]+", element =>
            {
                var index = words.Take(count).Count(word => word.End.GetOffset(text.Length) <= element.Index);
                var field = Fields[count == 5 ? index + 1 : index];
                return CronShorthand.Expand(new CronElement(field, element.Value.AsSpan(), 0)) ?? element.Value;
            });
        }
        catch (CalendarException)
        {
            return text;
        }
    }

    /// <summary>Reads five to seven fields.</summary>
    public static CronMasks ParseFields(string text, in HashKey key)
    {
        Span<Range> words = stackalloc Range[Fields.Length + 1];
        var count = SplitFields(text, words);
        if (count is < 5 or > 7)
        {
            throw CreateError(
                0,
                $"The pattern has {(count > 7 ? "more than 7" : count)} fields. Use 5 (minute hour day month "
                + "weekday), 6 (second first) or 7 (second first, year last).");
        }

        // Omitted fields have defaults: second 0, every year.
        var masks = new CronMasks { SecondsMask = count == 5 ? 1ul : 0, Years = count == 7 ? default : YearMask.All };
        var days = default(DayFields);
        for (var i = 0; i < count; i++)
        {
            var field = Fields[count == 5 ? i + 1 : i];
            var (start, length) = words[i].GetOffsetAndLength(text.Length);
            new CronFieldReader(field, key).ParseField(text.AsSpan(start, length), start + 1, ref masks, ref days);
        }

        masks.DayMatchRule = days.MatchRule;
        return masks;
    }

    // A pasted pattern often has line breaks around it. Any other pattern keeps its spaces, as it is stored with them.
    private static string TrimLineBreaks(string text) =>
        text.AsSpan().IndexOfAny('\r', '\n') < 0 ? text : text.Trim(' ', '\t', '\r', '\n');

    private static int SplitFields(string text, Span<Range> words)
    {
        var count = 0;
        var position = 0;
        while (count < words.Length)
        {
            while (position < text.Length && text[position] is ' ' or '\t')
            {
                position++;
            }

            if (position == text.Length)
            {
                break;
            }

            var start = position;
            while (position < text.Length && text[position] is not (' ' or '\t'))
            {
                position++;
            }

            words[count++] = start..position;
        }

        return count;
    }

    private static void ValidateCharacters(string text)
    {
        if (text.StartsWith("CRON_TZ=", StringComparison.Ordinal) || text.StartsWith("TZ=", StringComparison.Ordinal))
        {
            throw CreateError(1, "A pattern cannot contain a time zone. Set the schedule's time zone instead.");
        }

        if (text.StartsWith("rate(", StringComparison.Ordinal))
        {
            throw CreateError(1, $"'{text}' is an EventBridge rate, not a cron pattern. Set the duration in 'every'.");
        }

        for (var i = 0; i < text.Length; i++)
        {
            if (!char.IsAsciiLetterOrDigit(text[i]) && !" \t*,-/?#+@()".Contains(text[i], StringComparison.Ordinal))
            {
                var shown = text[i] is > ' ' and <= '~' ? $"'{text[i]}'" : $"U+{(int)text[i]:X4}";
                var instead = text[i] == '~' ? "H(a-b) for a~b" : "digits, names and * , - / ? # + L W H";
                throw CreateError(i + 1, $"{shown} is not allowed in a pattern. Use {instead}.");
            }
        }
    }

    private static string ExpandNickname(ReadOnlySpan<char> text)
    {
        var pattern = GetNicknamePattern(text);
        if (pattern.Length > 0)
        {
            return pattern;
        }

        Span<char> lower = stackalloc char[text.Length];
        text.ToLowerInvariant(lower);
        throw lower switch
        {
            "@reboot" =>
                CreateError(1, "'@reboot' is not supported: a schedule has no fixed machine. Specify fire times."),
            _ when GetNicknamePattern(lower).Length > 0 =>
                CreateError(1, $"'{text}' must be in lower case. Use {lower}."),
            _ when lower.StartsWith("@every") =>
                CreateError(1, $"'{text}' is not a cron pattern. Set the duration in 'every'."),
            _ => CreateError(
                1,
                $"'{text}' is unknown. Use @yearly, @annually, @monthly, @weekly, @daily, @midnight or @hourly."),
        };
    }

    private static string GetNicknamePattern(ReadOnlySpan<char> nickname) => nickname switch
    {
        "@yearly" or "@annually" => "0 0 1 1 *",
        "@monthly" => "0 0 1 * *",
        "@weekly" => "0 0 * * 0",
        "@daily" or "@midnight" => "0 0 * * *",
        "@hourly" => "0 * * * *",
        _ => "",
    };

    private static CalendarException CreateError(int position, string message) =>
        new(CalendarError.Invalid, "pattern", position, message);
}

/// <summary>Parser state for the two day fields. The day match rule depends on both.</summary>
internal struct DayFields
{
    public bool IsAnyDayOfMonth;
    public bool IsAnyWeekday;
    public bool RequiresBothFields;

    public readonly DayMatchRule MatchRule => (IsAnyDayOfMonth, IsAnyWeekday) switch
    {
        (true, true) => DayMatchRule.EveryDay,
        (false, true) => DayMatchRule.ByDayOfMonth,
        (true, false) => DayMatchRule.ByWeekday,
        _ => RequiresBothFields ? DayMatchRule.BothFields : DayMatchRule.EitherField,
    };
}
