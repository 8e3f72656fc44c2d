using System.Globalization;

namespace Sched.Calendar;

/// <summary>The FREQ of an RRULE.</summary>
internal enum RRuleFrequency
{
    Daily,
    Weekly,
    Monthly,
    Yearly,
}

/// <summary>
/// Reads an RRULE of RFC 5545 and checks each part, so that Ical.Net only receives rules that it can handle.
/// </summary>
internal sealed class RRuleText
{
    private static readonly string[] SubDaily = ["SECONDLY", "MINUTELY", "HOURLY"];
    private static readonly string[] Weekdays = ["SU", "MO", "TU", "WE", "TH", "FR", "SA"];
    private static readonly string[] DateTimeFormats = ["yyyyMMdd'T'HHmmss", "yyyyMMdd"];

    private readonly string _text;
    private readonly SortedDictionary<string, string> _parts = new(StringComparer.Ordinal);
    private string? _start;

    private RRuleText(string text) => _text = text;

    public RRuleFrequency Frequency { get; private set; }

    /// <summary>DTSTART as local time. Default: 1970-01-01T00:00.</summary>
    public DateTime Start { get; private set; } = DateTime.UnixEpoch;

    public bool HasCount => _parts.ContainsKey("COUNT");

    public int Interval { get; private set; } = 1;

    /// <summary>Number of times of day in the rule.</summary>
    public long TimesOfDay { get; private set; }

    /// <summary>The maximum number of candidate times (days × times of day) in one FREQ period.</summary>
    public long CandidatesPerPeriod { get; private set; }

    /// <summary>The rule without DTSTART, with its parts in a fixed order.</summary>
    public string Rule => string.Join(
        ';', _parts.Where(static part => part.Key == "FREQ").Concat(_parts.Where(static part => part.Key != "FREQ"))
            .Select(static part => $"{part.Key}={part.Value}"));

    public static RRuleText Parse(string text)
    {
        if (text.Length > Limits.PatternCharactersMax)
        {
            throw new CalendarException(
                CalendarError.Invalid,
                "RRULE",
                0,
                $"The rule has more than {Limits.PatternCharactersMax} characters. Shorten it.");
        }

        var rule = new RRuleText(text);
        rule.ReadParts();
        rule.CheckFrequency();
        rule.CheckParts();
        rule.CheckCombinations();
        return rule;
    }

    private void ReadParts()
    {
        var at = 0;
        foreach (var part in _text.Split([';', '\n', '\r', ' ']))
        {
            ReadPart(part.StartsWith("RRULE:", StringComparison.Ordinal) ? part[6..] : part, at + 1);
            at += part.Length + 1;
        }
    }

    private void ReadPart(string part, int position)
    {
        if (part.Length == 0)
        {
            return;
        }

        if (part.StartsWith("DTSTART", StringComparison.Ordinal) && part.Length > 8 && part[7] is ':' or '=')
        {
            if (_start is not null)
            {
                throw Reject("DTSTART", position, "There is more than one DTSTART. Specify only one.");
            }

            _start = part[8..];
            Start = ReadDateTime("DTSTART", _start, position, endOfDay: false);
            return;
        }

        if (part == "DTSTART")
        {
            throw Reject("DTSTART", position, "DTSTART has parameters. Set the schedule's time zone instead.");
        }

        var equals = part.IndexOf('=', StringComparison.Ordinal);
        if (equals <= 0 || equals == part.Length - 1)
        {
            throw Reject("RRULE", position, $"'{part}' is not a valid rule part. Use NAME=VALUE.");
        }

        if (!_parts.TryAdd(part[..equals], part[(equals + 1)..]))
        {
            throw Reject(part[..equals], position, $"{part[..equals]} appears twice. Use a single list.");
        }
    }

    private void CheckFrequency()
    {
        var frequency = _parts.GetValueOrDefault("FREQ", "");
        if (SubDaily.Contains(frequency))
        {
            throw Reject(
                "FREQ",
                PositionOf("FREQ"),
                $"'{frequency}' is more frequent than daily. Use a cron pattern or 'every'.");
        }

        Frequency = frequency switch
        {
            "DAILY" => RRuleFrequency.Daily,
            "WEEKLY" => RRuleFrequency.Weekly,
            "MONTHLY" => RRuleFrequency.Monthly,
            "YEARLY" => RRuleFrequency.Yearly,
            _ => throw Reject(
                "FREQ", PositionOf("FREQ"), $"'{frequency}' is not valid. Use DAILY, WEEKLY, MONTHLY or YEARLY."),
        };
    }

    private void CheckParts()
    {
        var product = 1L;
        var times = 1L;
        foreach (var (name, value) in _parts.ToList())
        {
            switch (name)
            {
                case "FREQ":
                    break;
                case "INTERVAL":
                    CheckNumber(name, value, 1, 100_000, isSigned: false);
                    Interval = int.Parse(value, CultureInfo.InvariantCulture);
                    break;
                case "COUNT":
                    CheckNumber(name, value, 1, Limits.RRuleCountMax, isSigned: false);
                    break;
                case "UNTIL":
                    var until = ReadDateTime(name, value, PositionOf(name), endOfDay: true);
                    _parts[name] = until.ToString("yyyyMMdd'T'HHmmss", CultureInfo.InvariantCulture);
                    break;
                case "WKST" when Weekdays.Contains(value):
                    break;
                default:
                    var count = CheckList(name, value);
                    product *= count;
                    times *= name is "BYHOUR" or "BYMINUTE" or "BYSECOND" ? count : 1;
                    break;
            }

            if (product > Limits.RRuleProductMax)
            {
                throw Reject(
                    "RRULE", 0, $"The BYxxx rule parts expand to more than {Limits.RRuleProductMax} combinations. "
                    + "List fewer values.");
            }
        }

        TimesOfDay = times;
        CandidatesPerPeriod = times * DaysPerPeriod;
        if (CandidatesPerPeriod > Limits.RRuleCandidatesMax)
        {
            throw Reject(
                "RRULE",
                0,
                $"The times of day produce more than {Limits.RRuleCandidatesMax} candidates per period. Use "
                + "fewer, or a shorter period.");
        }
    }

    /// <summary>The length of a BY list; 0 if the rule omits it.</summary>
    public int CountOf(string list) => _parts.TryGetValue(list, out var value) ? value.AsSpan().Count(',') + 1 : 0;

    public int DaysPerPeriod => Frequency switch
    {
        RRuleFrequency.Daily => 1,
        RRuleFrequency.Weekly => 7,
        RRuleFrequency.Monthly => 31,
        _ => 366,
    };

    private int CheckList(string name, string value)
    {
        var elements = value.Split(',');
        foreach (var element in elements)
        {
            switch (name)
            {
                case "BYSECOND" or "BYMINUTE":
                    CheckNumber(name, element, 0, 59, isSigned: false);
                    break;
                case "BYHOUR":
                    CheckNumber(name, element, 0, 23, isSigned: false);
                    break;
                case "BYDAY":
                    CheckWeekday(element);
                    break;
                case "BYMONTHDAY":
                    CheckNumber(name, element, 1, 31, isSigned: true);
                    break;
                case "BYYEARDAY" or "BYSETPOS":
                    CheckNumber(name, element, 1, 366, isSigned: true);
                    break;
                case "BYWEEKNO":
                    CheckNumber(name, element, 1, 53, isSigned: true);
                    break;
                case "BYMONTH":
                    CheckNumber(name, element, 1, 12, isSigned: false);
                    break;
                default:
                    throw Reject(
                        name, PositionOf(name), $"'{name}' is an unknown rule part or has an invalid value. Specify "
                        + "it as in RFC 5545.");
            }
        }

        return elements.Length;
    }

    private void CheckWeekday(string element)
    {
        if (element.Length < 2 || !Weekdays.Contains(element[^2..]))
        {
            throw Reject(
                "BYDAY", PositionOf("BYDAY"), $"'{element}' is not a valid weekday. Use MO, 2MO or -1FR.");
        }

        if (element.Length == 2)
        {
            return;
        }

        CheckNumber("BYDAY", element[..^2], 1, 53, isSigned: true);
        if (Frequency is RRuleFrequency.Daily or RRuleFrequency.Weekly || _parts.ContainsKey("BYWEEKNO"))
        {
            throw Reject(
                "BYDAY", PositionOf("BYDAY"), $"'{element}' has a number. Numbers are allowed only with MONTHLY or "
                + "YEARLY.");
        }
    }

    private void CheckCombinations()
    {
        Forbid("BYWEEKNO", Frequency != RRuleFrequency.Yearly, "is allowed only with YEARLY");
        Forbid("BYYEARDAY", Frequency != RRuleFrequency.Yearly, "is allowed only with YEARLY");
        Forbid("BYMONTHDAY", Frequency == RRuleFrequency.Weekly, "is not allowed with WEEKLY");
        Forbid("UNTIL", HasCount, "and COUNT are mutually exclusive");
        Forbid("COUNT", _start is null, "needs DTSTART");
        var hasOther = _parts.Keys.Any(
            static name => name.StartsWith("BY", StringComparison.Ordinal) && name != "BYSETPOS");
        Forbid("BYSETPOS", !hasOther, "needs another BY list");
    }

    private void Forbid(string name, bool isForbidden, string why)
    {
        if (isForbidden && _parts.ContainsKey(name))
        {
            throw Reject(name, PositionOf(name), $"{name} {why}. Correct the rule.");
        }
    }

    private void CheckNumber(string name, string text, int min, int max, bool isSigned)
    {
        var digits = isSigned && text.Length > 0 && text[0] is '+' or '-' ? text[1..] : text;
        if (digits.Length is 0 or > 6 || !digits.All(char.IsAsciiDigit)
            || int.Parse(digits, CultureInfo.InvariantCulture) is var value && (value < min || value > max))
        {
            var range = isSigned ? $"{min} to {max}, or -{max} to -{min}" : $"{min} to {max}";
            throw Reject(name, PositionOf(name), $"'{text}' is out of range. Use {range}.");
        }
    }

    private static DateTime ReadDateTime(string name, string text, int position, bool endOfDay)
    {
        if (text.EndsWith('Z'))
        {
            throw Reject(name, position, $"'{text}' is in UTC. Use local time, without the Z.");
        }

        if (!DateTime.TryParseExact(
                text, DateTimeFormats, CultureInfo.InvariantCulture, DateTimeStyles.None, out var clock)
            || clock.Year is < Limits.YearMin or > Limits.YearMax)
        {
            throw Reject(name, position, $"'{text}' is not a valid local time (1970-2199). Example: 20260301T090000.");
        }

        // If UNTIL is a date, that whole day is included.
        return endOfDay && text.Length == 8 ? clock.AddSeconds(EpochDays.DaySeconds - 1) : clock;
    }

    private int PositionOf(string name) => _text.IndexOf($"{name}=", StringComparison.Ordinal) + 1;

    private static CalendarException Reject(string field, int position, string message) =>
        new(CalendarError.Invalid, field, position, message);
}
