namespace Sched.Calendar;

/// <summary>Reads the day elements that depend on the month: <c>L</c>, <c>W</c> and <c>#</c>.</summary>
internal static class CronSpecialDayParser
{
    /// <summary>Returns false if the element is an ordinary value or range.</summary>
    public static bool TryParseElement(in CronElement element, bool isList, ref CronMasks masks)
    {
        if (element.Field == CronField.DayOfMonth)
        {
            return TryParseDayOfMonth(in element, isList, ref masks);
        }

        if (element.Field == CronField.DayOfWeek)
        {
            return TryParseDayOfWeek(in element, ref masks);
        }

        if (element.Text.Contains('#'))
        {
            throw element.CreateError(
                "has '#', which is allowed only in the day of week", element.Field.AllowedValuesText);
        }

        return false;
    }

    private static bool TryParseDayOfMonth(in CronElement element, bool isList, ref CronMasks masks)
    {
        var text = element.Text;
        var last = char.ToUpperInvariant(text[^1]);
        if (last == 'W')
        {
            ParseNearestWeekday(in element, isList, ref masks);
            return true;
        }

        if (char.ToUpperInvariant(text[0]) == 'L')
        {
            ParseLastDayOfMonth(in element, ref masks);
            return true;
        }

        if (last == 'L')
        {
            throw element.CreateError("is day-of-week syntax", $"L-{text[..^1]}, or {text} as day of week");
        }

        if (text.Contains('#'))
        {
            throw element.CreateError(
                "has '#', which is allowed only in the day of week", element.Field.AllowedValuesText);
        }

        return false;
    }

    private static void ParseLastDayOfMonth(in CronElement element, ref CronMasks masks)
    {
        var text = element.Text;
        if (text.Length == 1)
        {
            masks.DaysBeforeMonthEnd |= 1;
            return;
        }

        if (text[1] != '-' || !CronElement.TryParseNumber(text[2..], out var before))
        {
            throw element.CreateError("is not valid", "L, L-n or LW");
        }

        if (before > 30)
        {
            throw element.CreateError("is more than 30 days before the last day", "L-0 to L-30");
        }

        masks.DaysBeforeMonthEnd |= 1u << before;
    }

    private static void ParseNearestWeekday(in CronElement element, bool isList, ref CronMasks masks)
    {
        var day = element.Text[..^1];
        if (isList || day.Contains('-') || day.Contains('/'))
        {
            throw element.CreateError(
                "has W in a list or range", "a single day, as in 15W, and one schedule for each day");
        }

        if (day is "L" or "l")
        {
            masks.NearestWeekdayDayOfMonth = CronMasks.LastDayMarker;
            return;
        }

        if (day.Length == 0)
        {
            throw element.CreateError("has no day", "nW, as in 15W, or LW");
        }

        masks.NearestWeekdayDayOfMonth = (byte)element.ParseValue(day);
    }

    private static bool TryParseDayOfWeek(in CronElement element, ref CronMasks masks)
    {
        var text = element.Text;
        var hash = text.IndexOf('#');
        if (hash >= 0)
        {
            AddNthWeekday(in element, text[..hash], text[(hash + 1)..], ref masks);
            return true;
        }

        if (char.ToUpperInvariant(text[^1]) == 'L')
        {
            if (text.Length == 1)
            {
                throw element.CreateError("is ambiguous", "6 for every Saturday, or 6L for the last Saturday");
            }

            AddNthWeekday(in element, text[..^1], "L", ref masks);
            return true;
        }

        if (char.ToUpperInvariant(text[^1]) == 'W')
        {
            throw element.CreateError(
                "has W, which is allowed only in the day of month", "MON-FRI for the working days");
        }

        return false;
    }

    private static void AddNthWeekday(
        in CronElement element, ReadOnlySpan<char> weekday, ReadOnlySpan<char> nth, ref CronMasks masks)
    {
        if (weekday.Contains('-') || weekday.Contains('/'))
        {
            throw element.CreateError("applies '#' to a range", $"each weekday separately, as in 1#{nth},2#{nth}");
        }

        var number = CronMasks.LastWeekdayOrdinal;
        if (nth is not ("L" or "l") && (!CronElement.TryParseNumber(nth, out number) || number is < 1 or > 5))
        {
            throw element.CreateError(
                "is not a valid nth weekday", $"{weekday}#1 to {weekday}#5, or {weekday}#L for the last");
        }

        masks.NthWeekdays |= 1ul << ((element.ParseValue(weekday) % 7 * CronMasks.LastWeekdayOrdinal) + number - 1);
    }
}
