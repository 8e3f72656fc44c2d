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
internal sealed class ParsedRRule
{
    // Ical.Net loses the rest of a period if the next one is after the year 9999. Longer intervals are shortened to
    // these 1,000 years, which changes no fire time before 2200.
    private const int MaxIntervalDays = 366_000;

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

    /// <summary>UNTIL as local time. Default: the end of the year 9999, where Ical.Net stops.</summary>
    public DateTime Until { get; private set; } = DateTime.MaxValue;

    /// <summary>The value of COUNT; 0 if the rule has none.</summary>
    public int Count { get; private set; }

    public bool HasCount => _partsByName.ContainsKey("COUNT");

    public int Interval { get; private set; } = 1;

    /// <summary>Number of times of day in the rule.</summary>
    public long TimesOfDayCount { get; private set; }

    /// <summary>
    /// The number of candidates to check on a day of a period without an occurrence: the day itself, or each of its
    /// times if BYSETPOS can reject a period that has a matching day.
    /// </summary>
    public long CandidatesPerEmptyDay { get; private set; }

    /// <summary>The rule without DTSTART, with its parts in a fixed order.</summary>
    public string NormalizedRule => string.Join(
        ';',
        _partsByName.Where(static part => part.Key == "FREQ")
            .Concat(_partsByName.Where(static part => part.Key != "FREQ"))
            .Select(static part => $"{part.Key}={part.Value}"));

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
        foreach (var (name, value) in _partsByName.ToList())
        {
            switch (name)
            {
                case "FREQ":
                    break;
                case "INTERVAL":
                    ValidateNumber(name, value, 1, 100_000, isSigned: false);
                    var periods = int.Parse(value, CultureInfo.InvariantCulture);
                    Interval = Math.Min(periods, MaxIntervalDays / DaysPerPeriod);
                    _partsByName[name] = Interval.ToString(CultureInfo.InvariantCulture);
                    break;
                case "COUNT":
                    ValidateNumber(name, value, 1, Limits.MaxRRuleCount, isSigned: false);
                    Count = int.Parse(value, CultureInfo.InvariantCulture);
                    break;
                case "UNTIL":
                    Until = ReadDateTime(name, value, FindPartPosition(name), endOfDay: true);
                    _partsByName[name] = Until.ToString("yyyyMMdd'T'HHmmss", CultureInfo.InvariantCulture);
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

        TimesOfDayCount = times;
        CandidatesPerEmptyDay = CanSetPositionsRejectMatchingDays() ? times : 1;
        if (times * DaysPerPeriod > Limits.MaxRRuleCandidatesPerPeriod)
        {
            throw CreateError(
                "RRULE",
                0,
                $"The times of day produce more than {Limits.MaxRRuleCandidatesPerPeriod} candidates per period. Use "
                + "fewer, or a shorter period.");
        }
    }

    // A matching day has every time of day, so a position up to their number always selects an occurrence.
    private bool CanSetPositionsRejectMatchingDays()
    {
        var times = TimeOfDayLists.Aggregate(1, (product, list) => product * ReadNumbers(list).Distinct().Count());
        return ReadNumbers("BYSETPOS").All(position => Math.Abs(position) > times);

        IEnumerable<int> ReadNumbers(string list) => _partsByName.GetValueOrDefault(list, "0").Split(',')
            .Select(static number => int.Parse(number, CultureInfo.InvariantCulture));
    }

    /// <summary>The length of a BY list; 0 if the rule omits it.</summary>
    public int CountListValues(string list) =>
        _partsByName.TryGetValue(list, out var value) ? value.AsSpan().Count(',') + 1 : 0;

    public int DaysPerPeriod => Frequency switch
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
        RejectPartIf("UNTIL", HasCount, "and COUNT are mutually exclusive");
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
