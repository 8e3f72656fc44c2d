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

/// <summary>An element of BYDAY, such as <c>-1FR</c>.</summary>
/// <param name="DayOfWeek">0 is Sunday, 6 is Saturday.</param>
/// <param name="Ordinal">Which of these weekdays, counted from the end if negative; 0 for all.</param>
internal readonly record struct RRuleWeekday(int DayOfWeek, int Ordinal);

/// <summary>Reads an RRULE of RFC 5545 and checks each part.</summary>
internal sealed class ParsedRRule
{
    private static readonly string[] SubDailyFrequencies = ["SECONDLY", "MINUTELY", "HOURLY"];
    private static readonly string[] TimeOfDayLists = ["BYHOUR", "BYMINUTE", "BYSECOND"];
    private static readonly string[] WeekdayCodes = ["SU", "MO", "TU", "WE", "TH", "FR", "SA"];
    private static readonly string[] DateTimeFormats = ["yyyyMMdd'T'HHmmss", "yyyyMMdd"];

    private readonly string _text;
    private readonly SortedDictionary<string, string> _partsByName = new(StringComparer.Ordinal);
    private string? _dtStartText;

    private ParsedRRule(string text) => _text = text;

    public RRuleFrequency Frequency { get; private set; }

    /// <summary>DTSTART as local time. Default: 1970-01-01T00:00.</summary>
    public DateTime DtStart { get; private set; } = DateTime.UnixEpoch;

    public long StartLocalSeconds => ToLocalSeconds(DtStart);

    /// <summary>UNTIL; <see cref="long.MaxValue"/> if the rule has none.</summary>
    public long UntilLocalSeconds { get; private set; } = long.MaxValue;

    /// <summary>The value of COUNT; 0 if the rule has none.</summary>
    public int Count { get; private set; }

    public int Interval { get; private set; } = 1;

    /// <summary>WKST: 0 is Sunday. Default: Monday.</summary>
    public int WeekStart => Array.IndexOf(WeekdayCodes, _partsByName.GetValueOrDefault("WKST", "MO"));

    public static ParsedRRule Parse(string text)
    {
        if (text.Length > Limits.MaxPatternLength)
        {
            throw new CalendarException(
                CalendarError.Invalid,
                "RRULE",
                0,
                $"The rule has more than {Limits.MaxPatternLength} characters. Shorten it.");
        }

        var rule = new ParsedRRule(RRuleSpec.Normalize(text));
        rule.ReadParts();
        rule.ParseFrequency();
        rule.ValidateParts();
        rule.ValidatePartCombinations();
        return rule;
    }

    public bool Has(string part) => _partsByName.ContainsKey(part);

    /// <summary>The distinct numbers of a BY list, in order; empty if the rule omits it.</summary>
    public int[] GetNumbers(string list) => [.. GetElements(list).Select(ToNumber).Distinct().Order()];

    public RRuleWeekday[] GetWeekdays() =>
    [
        .. GetElements("BYDAY").Distinct().Select(static element => new RRuleWeekday(
            Array.IndexOf(WeekdayCodes, element[^2..]), element.Length == 2 ? 0 : ToNumber(element[..^2]))),
    ];

    /// <summary>The times of day, in order. What the rule omits comes from DTSTART.</summary>
    public int[] GetSecondsOfDay()
    {
        var (minutes, seconds) = (GetOr("BYMINUTE", DtStart.Minute), GetOr("BYSECOND", DtStart.Second));
        return
        [
            .. from hour in GetOr("BYHOUR", DtStart.Hour)
               from minute in minutes
               from second in seconds
               select (hour * 3_600) + (minute * 60) + second,
        ];

        int[] GetOr(string list, int fromStart) => Has(list) ? GetNumbers(list) : [fromStart];
    }

    public CalendarException CreateError(string part, string message) =>
        CreateError(part, FindPartPosition(part), message);

    private string[] GetElements(string list) => _partsByName.TryGetValue(list, out var value) ? value.Split(',') : [];

    private static int ToNumber(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    private static long ToLocalSeconds(DateTime time) =>
        (time.Ticks - DateTime.UnixEpoch.Ticks) / TimeSpan.TicksPerSecond;

    private void ReadParts()
    {
        var offset = 0;
        foreach (var part in _text.Split([';', '\n', '\r', ' ']))
        {
            ReadPart(part.StartsWith("RRULE:", StringComparison.Ordinal) ? part[6..] : part, offset + 1);
            offset += part.Length + 1;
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
            if (_dtStartText is not null)
            {
                throw CreateError("DTSTART", position, "There is more than one DTSTART. Specify only one.");
            }

            _dtStartText = part[8..];
            DtStart = ReadDateTime("DTSTART", _dtStartText, position, endOfDay: false);
            return;
        }

        if (part == "DTSTART")
        {
            throw CreateError("DTSTART", position, "DTSTART has parameters. Set the schedule's time zone instead.");
        }

        var equals = part.IndexOf('=', StringComparison.Ordinal);
        if (equals <= 0 || equals == part.Length - 1)
        {
            throw CreateError("RRULE", position, $"'{part}' is not a valid rule part. Use NAME=VALUE.");
        }

        if (!_partsByName.TryAdd(part[..equals], part[(equals + 1)..]))
        {
            throw CreateError(part[..equals], position, $"{part[..equals]} appears twice. Use a single list.");
        }
    }

    private void ParseFrequency()
    {
        var frequency = _partsByName.GetValueOrDefault("FREQ", "");
        if (SubDailyFrequencies.Contains(frequency))
        {
            throw CreateError(
                "FREQ",
                FindPartPosition("FREQ"),
                $"'{frequency}' is more frequent than daily. Use a cron pattern or 'every'.");
        }

        Frequency = frequency switch
        {
            "DAILY" => RRuleFrequency.Daily,
            "WEEKLY" => RRuleFrequency.Weekly,
            "MONTHLY" => RRuleFrequency.Monthly,
            "YEARLY" => RRuleFrequency.Yearly,
            _ => throw CreateError(
                "FREQ", FindPartPosition("FREQ"), $"'{frequency}' is not valid. Use DAILY, WEEKLY, MONTHLY or YEARLY."),
        };
    }

    private void ValidateParts()
    {
        var product = 1L;
        var times = 1L;
        foreach (var (name, value) in _partsByName)
        {
            switch (name)
            {
                case "FREQ":
                    break;
                case "INTERVAL":
                    ValidateNumber(name, value, 1, 100_000, isSigned: false);
                    Interval = ToNumber(value);
                    break;
                case "COUNT":
                    ValidateNumber(name, value, 1, Limits.MaxRRuleCount, isSigned: false);
                    Count = ToNumber(value);
                    break;
                case "UNTIL":
                    UntilLocalSeconds =
                        ToLocalSeconds(ReadDateTime(name, value, FindPartPosition(name), endOfDay: true));
                    break;
                case "WKST" when WeekdayCodes.Contains(value):
                    break;
                default:
                    var count = ValidateByList(name, value);
                    product *= count;
                    times *= TimeOfDayLists.Contains(name) ? count : 1;
                    break;
            }

            if (product > Limits.MaxRRuleCombinations)
            {
                throw CreateError(
                    "RRULE", 0, $"The BYxxx rule parts expand to more than {Limits.MaxRRuleCombinations} combinations. "
                    + "List fewer values.");
            }
        }

        if (times * DaysPerPeriod > Limits.MaxRRuleCandidatesPerPeriod)
        {
            throw CreateError(
                "RRULE",
                0,
                $"The times of day produce more than {Limits.MaxRRuleCandidatesPerPeriod} candidates per period. Use "
                + "fewer, or a shorter period.");
        }
    }

    private int DaysPerPeriod => Frequency switch
    {
        RRuleFrequency.Daily => 1,
        RRuleFrequency.Weekly => 7,
        RRuleFrequency.Monthly => 31,
        _ => 366,
    };

    private int ValidateByList(string name, string value)
    {
        var elements = value.Split(',');
        foreach (var element in elements)
        {
            switch (name)
            {
                case "BYSECOND" or "BYMINUTE":
                    ValidateNumber(name, element, 0, 59, isSigned: false);
                    break;
                case "BYHOUR":
                    ValidateNumber(name, element, 0, 23, isSigned: false);
                    break;
                case "BYDAY":
                    ValidateWeekday(element);
                    break;
                case "BYMONTHDAY":
                    ValidateNumber(name, element, 1, 31, isSigned: true);
                    break;
                case "BYYEARDAY" or "BYSETPOS":
                    ValidateNumber(name, element, 1, 366, isSigned: true);
                    break;
                case "BYWEEKNO":
                    ValidateNumber(name, element, 1, 53, isSigned: true);
                    break;
                case "BYMONTH":
                    ValidateNumber(name, element, 1, 12, isSigned: false);
                    break;
                default:
                    throw CreateError(
                        name, FindPartPosition(name),
                        $"'{name}' is an unknown rule part or has an invalid value. Specify it as in RFC 5545.");
            }
        }

        return elements.Length;
    }

    private void ValidateWeekday(string element)
    {
        if (element.Length < 2 || !WeekdayCodes.Contains(element[^2..]))
        {
            throw CreateError(
                "BYDAY", FindPartPosition("BYDAY"), $"'{element}' is not a valid weekday. Use MO, 2MO or -1FR.");
        }

        if (element.Length == 2)
        {
            return;
        }

        ValidateNumber("BYDAY", element[..^2], 1, 53, isSigned: true);
        if (Frequency is RRuleFrequency.Daily or RRuleFrequency.Weekly || _partsByName.ContainsKey("BYWEEKNO"))
        {
            throw CreateError(
                "BYDAY", FindPartPosition("BYDAY"),
                $"'{element}' has a number. Numbers are allowed only with MONTHLY or YEARLY.");
        }
    }

    private void ValidatePartCombinations()
    {
        RejectPartIf("BYWEEKNO", Frequency != RRuleFrequency.Yearly, "is allowed only with YEARLY");
        RejectPartIf("BYYEARDAY", Frequency != RRuleFrequency.Yearly, "is allowed only with YEARLY");
        RejectPartIf("BYMONTHDAY", Frequency == RRuleFrequency.Weekly, "is not allowed with WEEKLY");
        RejectPartIf("UNTIL", Count > 0, "and COUNT are mutually exclusive");
        RejectPartIf("COUNT", _dtStartText is null, "needs DTSTART");
        var hasOther = _partsByName.Keys.Any(
            static name => name.StartsWith("BY", StringComparison.Ordinal) && name != "BYSETPOS");
        RejectPartIf("BYSETPOS", !hasOther, "needs another BY list");
    }

    private void RejectPartIf(string name, bool isForbidden, string problem)
    {
        if (isForbidden && _partsByName.ContainsKey(name))
        {
            throw CreateError(name, FindPartPosition(name), $"{name} {problem}. Correct the rule.");
        }
    }

    private void ValidateNumber(string name, string text, int min, int max, bool isSigned)
    {
        var digits = isSigned && text.Length > 0 && text[0] is '+' or '-' ? text[1..] : text;
        if (digits.Length is 0 or > 6 || !digits.All(char.IsAsciiDigit)
            || int.Parse(digits, CultureInfo.InvariantCulture) is var value && (value < min || value > max))
        {
            var range = isSigned ? $"{min} to {max}, or -{max} to -{min}" : $"{min} to {max}";
            throw CreateError(name, FindPartPosition(name), $"'{text}' is out of range. Use {range}.");
        }
    }

    private static DateTime ReadDateTime(string name, string text, int position, bool endOfDay)
    {
        if (text.EndsWith('Z'))
        {
            throw CreateError(name, position, $"'{text}' is in UTC. Use local time, without the Z.");
        }

        if (!DateTime.TryParseExact(
                text, DateTimeFormats, CultureInfo.InvariantCulture, DateTimeStyles.None, out var clock)
            || clock.Year is < Limits.MinYear or > Limits.MaxYear)
        {
            throw CreateError(
                name, position, $"'{text}' is not a valid local time (1970-2199). Example: 20260301T090000.");
        }

        // If UNTIL is a date, that whole day is included.
        return endOfDay && text.Length == 8 ? clock.AddSeconds(EpochDays.SecondsPerDay - 1) : clock;
    }

    private int FindPartPosition(string name) => _text.IndexOf($"{name}=", StringComparison.Ordinal) + 1;

    private static CalendarException CreateError(string field, int position, string message) =>
        new(CalendarError.Invalid, field, position, message);
}
