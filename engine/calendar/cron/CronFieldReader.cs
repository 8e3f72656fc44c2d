namespace Sched.Calendar;

/// <summary>Parses one field of a cron pattern into a bitmask.</summary>
internal readonly ref struct CronFieldReader(CronField field, HashKey key)
{
    private readonly CronField _field = field;
    private readonly HashKey _hashKey = key;

    public void ParseField(ReadOnlySpan<char> text, int position, ref CronMasks masks, ref DayFields days)
    {
        RecordFieldFlags(text, position, ref masks, ref days);
        if (_field == CronField.DayOfWeek && text[0] == '+')
        {
            text = text[1..];
            position++;
        }

        var isList = text.Contains(',');
        while (true)
        {
            var comma = text.IndexOf(',');
            var element = new CronElement(_field, comma < 0 ? text : text[..comma], position);
            ParseElement(element, isList, ref masks);
            if (comma < 0)
            {
                return;
            }

            text = text[(comma + 1)..];
            position += comma + 1;
        }
    }

    /// <summary>
    /// Records the properties of a field that affect the whole pattern: whether a day field is a wildcard, whether '+'
    /// requires both day fields to match, and whether the minute or hour repeats at an interval, such as */15.
    /// </summary>
    private void RecordFieldFlags(ReadOnlySpan<char> text, int position, ref CronMasks masks, ref DayFields days)
    {
        var comma = text.IndexOf(',');
        var isAny = (comma < 0 ? text : text[..comma]) is "*" or "?" or "+*" or "+?";
        if (_field == CronField.DayOfMonth)
        {
            days.IsAnyDayOfMonth = isAny;
        }
        else if (_field == CronField.DayOfWeek)
        {
            days.IsAnyWeekday = isAny;
            days.RequiresBothFields = text[0] == '+';
        }
        else if (_field == CronField.Minute || _field == CronField.Hour)
        {
            masks.IsIntervalLike |=
                text[0] == '*' || text.StartsWith("H/") || (text[0] == '0' && text.TrimStart('0').StartsWith("/"));
        }

        if (text.LastIndexOf('+') is >= 0 and var plus && (plus > 0 || _field != CronField.DayOfWeek))
        {
            throw new CronElement(_field, text, position).CreateError(
                "has '+', which is allowed only before the day of week", "it there, as in '0 12 1 * +MON'");
        }
    }

    private void ParseElement(in CronElement element, bool isList, ref CronMasks masks)
    {
        var text = element.Text;
        if (text.Length == 0)
        {
            throw element.CreateError(
                "is an empty element", $"a value of {_field.AllowedValuesText}, or remove the comma");
        }

        switch (text[0])
        {
            case '*':
                AddRangeWithStep(in element, text[1..], _field.Min, _field.Max, ref masks);
                break;
            case '?':
                ParseQuestionMark(in element, ref masks);
                break;
            case '/':
                throw element.CreateError("is a step without a range", $"*{text}");
            case 'H' or 'h':
                ParseHashElement(in element, ref masks);
                break;
            default:
                if (!CronSpecialDayParser.TryParseElement(in element, isList, ref masks))
                {
                    ParseValuesOrShorthand(in element, ref masks);
                }

                break;
        }
    }

    private void ParseQuestionMark(in CronElement element, ref CronMasks masks)
    {
        if (!_field.IsDayField)
        {
            throw element.CreateError("is allowed only in the day fields", $"*{element.Text[1..]}");
        }

        if (element.Text.Length > 1)
        {
            throw element.CreateError("has unexpected characters after the '?'", $"*{element.Text[1..]}");
        }

        AddRangeWithStep(in element, "", _field.Min, _field.Max, ref masks);
    }

    private void ParseValuesOrShorthand(in CronElement element, ref CronMasks masks)
    {
        if (CronShorthand.Expand(in element) is not { } list)
        {
            ParseValueOrRange(in element, ref masks);
            return;
        }

        foreach (var standard in list.Split(','))
        {
            ParseElement(new CronElement(_field, standard.AsSpan(), element.Position), isList: true, ref masks);
        }
    }

    /// <summary>Parses <c>a</c>, <c>a-b</c> and <c>a-b/n</c>.</summary>
    private void ParseValueOrRange(in CronElement element, ref CronMasks masks)
    {
        var text = element.Text;
        var slash = text.IndexOf('/');
        var range = slash < 0 ? text : text[..slash];
        var dash = range.IndexOf('-');
        var from = element.ParseValue(dash < 0 ? range : range[..dash]);
        if (dash < 0)
        {
            SetValueBit(from, ref masks);
            return;
        }

        var to = element.ParseValue(range[(dash + 1)..]);
        AddRangeWithStep(in element, slash < 0 ? "" : text[slash..], from, to, ref masks);
    }

    /// <summary>Parses <c>H</c>, <c>H/n</c>, <c>H(a-b)</c> and <c>H(a-b)/n</c>.</summary>
    private void ParseHashElement(in CronElement element, ref CronMasks masks)
    {
        var text = element.Text;
        if (text[0] == 'h')
        {
            throw element.CreateError("has a lower-case h", $"H{text[1..]}");
        }

        if (_field == CronField.Year)
        {
            throw element.CreateError("is not allowed for the year", _field.AllowedValuesText);
        }

        var rest = text[1..];
        var (from, to) = _field.HashedValueRange;
        if (rest.StartsWith("("))
        {
            var end = rest.IndexOf(')');
            var dash = rest.IndexOf('-');
            if (end < 0 || dash < 0 || dash > end)
            {
                throw element.CreateError("is not a valid H with a range", $"H({from}-{to})");
            }

            (from, to) = (element.ParseValue(rest[1..dash]), element.ParseValue(rest[(dash + 1)..end]));
            rest = rest[(end + 1)..];
            if (from > to)
            {
                throw element.CreateError("is a range that wraps", $"H({to}-{from})");
            }
        }

        var count = to - from + 1;
        if (rest.Length == 0)
        {
            SetValueBit(from + _hashKey.HashToRange(_field.Name, count), ref masks);
            return;
        }

        if (rest[0] != '/')
        {
            throw element.CreateError("has unexpected characters after the H", "H, H/n, H(a-b) or H(a-b)/n");
        }

        var step = element.ParseStep(rest[1..]);
        AddRangeWithStep(
            in element, rest, from + _hashKey.HashToRange(_field.Name, Math.Min(step, count)), to, ref masks);
    }

    /// <summary>
    /// Adds a range of values to the masks. <paramref name="suffix"/> is the text that follows the range: empty, or a
    /// step such as "/5".
    /// </summary>
    private void AddRangeWithStep(
        in CronElement element, ReadOnlySpan<char> suffix, int from, int to, ref CronMasks masks)
    {
        var step = 1;
        if (suffix.Length > 0)
        {
            if (suffix[0] != '/')
            {
                throw element.CreateError(
                    "has unexpected characters after the '*'", $"* or */n, or a list with a comma");
            }

            step = element.ParseStep(suffix[1..]);
        }

        // End the range at 6, so that a step does not count Sunday twice, as 0 and as 7.
        if (_field == CronField.DayOfWeek && from == 0 && to == 7)
        {
            to = 6;
        }

        for (var value = from; value <= to; value += step)
        {
            SetValueBit(value, ref masks);
        }
    }

    private void SetValueBit(int value, ref CronMasks masks)
    {
        if (_field == CronField.Second)
        {
            masks.SecondsMask |= 1ul << value;
        }
        else if (_field == CronField.Minute)
        {
            masks.MinutesMask |= 1ul << value;
        }
        else if (_field == CronField.Hour)
        {
            masks.HoursMask |= 1u << value;
        }
        else if (_field == CronField.DayOfMonth)
        {
            masks.DaysOfMonth |= 1u << value;
        }
        else if (_field == CronField.Month)
        {
            masks.MonthsMask |= (ushort)(1 << value);
        }
        else if (_field == CronField.DayOfWeek)
        {
            masks.WeekdaysMask |= (byte)(1 << (value % 7));
        }
        else
        {
            masks.Years.Add(value);
        }
    }
}
