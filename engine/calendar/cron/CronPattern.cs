using System.Numerics;

namespace Sched.Calendar;

/// <summary>
/// Finds the next and previous local times that match a cron pattern. Each field is a bitmask, so its next allowed
/// value is found with a single trailing-zero count. The search only loops to skip months that have no matching day.
/// </summary>
internal sealed class CronPattern : LocalTimes
{
    private readonly CronMasks _masks;
    private readonly int _firstSecondOfDay;
    private readonly int _lastSecondOfDay;

    public CronPattern(in CronMasks masks)
    {
        _masks = masks;
        _firstSecondOfDay = ToSecondOfDay(
            BitOperations.TrailingZeroCount(masks.HoursMask),
            BitOperations.TrailingZeroCount(masks.MinutesMask),
            BitOperations.TrailingZeroCount(masks.SecondsMask));
        _lastSecondOfDay = ToSecondOfDay(
            BitOperations.Log2(masks.HoursMask),
            BitOperations.Log2(masks.MinutesMask),
            BitOperations.Log2(masks.SecondsMask));
    }

    public override bool IsIntervalLike => _masks.IsIntervalLike;

    /// <summary>Reads a pattern of 5, 6 or 7 fields, or a nickname.</summary>
    /// <exception cref="CalendarException">The pattern is not valid, or never matches.</exception>
    public static CronPattern Parse(string text, in HashKey key)
    {
        var pattern = new CronPattern(CronParser.Parse(text, in key));
        return pattern.FindAtOrAfter(0) != NoNextMatch
            ? pattern
            : throw new CalendarException(
                CalendarError.NeverFires,
                "",
                0,
                $"'{text}' never fires: no day from {Limits.MinYear} to {Limits.MaxYear} matches it. Use a day that "
                + "exists in that month.");
    }

    public override long FindAtOrAfter(long local)
    {
        if (local < 0)
        {
            local = 0;
        }

        if (local >= Limits.EndUnixSeconds)
        {
            return NoNextMatch;
        }

        var day = (int)((ulong)local / EpochDays.SecondsPerDay);
        EpochDays.ToDate(day, out var year, out var month, out var dayOfMonth);
        var days = GetMatchingDaysMask(year, month);
        if ((days >> dayOfMonth & 1) != 0)
        {
            var second = FindTimeOfDayAtOrAfter((int)(local - ((long)day * EpochDays.SecondsPerDay)));
            if (second >= 0)
            {
                return ((long)day * EpochDays.SecondsPerDay) + second;
            }
        }

        days &= (uint)(ulong.MaxValue << (dayOfMonth + 1));
        while (days == 0)
        {
            if (!TryMoveToNextMonth(ref year, ref month))
            {
                return NoNextMatch;
            }

            days = CronDays.GetMatchingDaysMask(in _masks, year, month);
        }

        var found = EpochDays.FromDate(year, month, BitOperations.TrailingZeroCount(days));
        return ((long)found * EpochDays.SecondsPerDay) + _firstSecondOfDay;
    }

    public override long FindAtOrBefore(long local)
    {
        if (local < 0)
        {
            return NoPreviousMatch;
        }

        if (local >= Limits.EndUnixSeconds)
        {
            local = Limits.EndUnixSeconds - 1;
        }

        var day = (int)((ulong)local / EpochDays.SecondsPerDay);
        EpochDays.ToDate(day, out var year, out var month, out var dayOfMonth);
        var days = GetMatchingDaysMask(year, month);
        if ((days >> dayOfMonth & 1) != 0)
        {
            var second = FindTimeOfDayAtOrBefore((int)(local - ((long)day * EpochDays.SecondsPerDay)));
            if (second >= 0)
            {
                return ((long)day * EpochDays.SecondsPerDay) + second;
            }
        }

        days &= (1u << dayOfMonth) - 1;
        while (days == 0)
        {
            if (!TryMoveToPreviousMonth(ref year, ref month))
            {
                return NoPreviousMatch;
            }

            days = CronDays.GetMatchingDaysMask(in _masks, year, month);
        }

        var found = EpochDays.FromDate(year, month, BitOperations.Log2(days));
        return ((long)found * EpochDays.SecondsPerDay) + _lastSecondOfDay;
    }

    /// <summary>
    /// Counts the matching local times in an inclusive range without enumerating them: the number of matching days
    /// times the matches per day, adjusted for the partial first and last day.
    /// </summary>
    public override long? CountMatches(long first, long last)
    {
        var (firstDay, lastDay) = (EpochDays.FromSeconds(first), EpochDays.FromSeconds(last));
        var timesOfDay = (long)BitOperations.PopCount(_masks.HoursMask) * MatchesPerHour;
        return (CountMatchingDays(firstDay, lastDay) * timesOfDay)
            + CountTimesOfDayBefore((int)(last - ((long)lastDay * EpochDays.SecondsPerDay)))
            - CountTimesOfDayBefore((int)(first - ((long)firstDay * EpochDays.SecondsPerDay)))
            + 1;
    }

    private int MatchesPerHour =>
        BitOperations.PopCount(_masks.MinutesMask) * BitOperations.PopCount(_masks.SecondsMask);

    /// <summary>Number of matching days from the first day (included) to the last (excluded).</summary>
    private long CountMatchingDays(int first, int last)
    {
        var count = 0L;
        EpochDays.ToDate(first, out var year, out var month, out _);
        for (var begin = EpochDays.FromDate(year, month, 1); begin < last; begin = EpochDays.FromDate(year, month, 1))
        {
            // Bit 1 stands for the first day of the month.
            var days = GetMatchingDaysMask(year, month) & (uint)MaskUpToBit(Math.Min(31, last - begin));
            days &= (uint)(ulong.MaxValue << Math.Max(0, first - begin + 1));
            count += BitOperations.PopCount(days);
            (year, month) = month == 12 ? (year + 1, 1) : (year, month + 1);
        }

        return count;
    }

    /// <summary>Counts the matching times of day before the given second.</summary>
    private long CountTimesOfDayBefore(int secondOfDay)
    {
        var (hour, rest) = Math.DivRem(secondOfDay, 3_600);
        var (minute, second) = Math.DivRem(rest, 60);
        var count = (long)BitOperations.PopCount(_masks.HoursMask & (uint)MaskUpToBit(hour - 1)) * MatchesPerHour;
        if ((_masks.HoursMask >> hour & 1) != 0)
        {
            count += BitOperations.PopCount(_masks.MinutesMask & MaskUpToBit(minute - 1))
                * BitOperations.PopCount(_masks.SecondsMask);
            count += (_masks.MinutesMask >> minute & 1) != 0
                ? BitOperations.PopCount(_masks.SecondsMask & MaskUpToBit(second - 1))
                : 0;
        }

        return count;
    }

    private uint GetMatchingDaysMask(int year, int month) =>
        (_masks.MonthsMask >> month & 1) != 0 && _masks.Years.Contains(year)
            ? CronDays.GetMatchingDaysMask(in _masks, year, month)
            : 0;

    /// <summary>
    /// Moves to the next month that the pattern allows, which may be years later. Returns false after the last year.
    /// </summary>
    private bool TryMoveToNextMonth(ref int year, ref int month)
    {
        var months = _masks.Years.Contains(year) ? _masks.MonthsMask & (uint)(ulong.MaxValue << (month + 1)) : 0;
        while (months == 0)
        {
            if (++year > Limits.MaxYear)
            {
                return false;
            }

            months = _masks.Years.Contains(year) ? _masks.MonthsMask : 0u;
        }

        month = BitOperations.TrailingZeroCount(months);
        return true;
    }

    private bool TryMoveToPreviousMonth(ref int year, ref int month)
    {
        var months = _masks.Years.Contains(year) ? _masks.MonthsMask & ((1u << month) - 1) : 0;
        while (months == 0)
        {
            if (--year < Limits.MinYear)
            {
                return false;
            }

            months = _masks.Years.Contains(year) ? _masks.MonthsMask : 0u;
        }

        month = BitOperations.Log2(months);
        return true;
    }

    /// <summary>The first matching second of the day, starting from the given second; -1 if there is none.</summary>
    private int FindTimeOfDayAtOrAfter(int secondOfDay)
    {
        if (secondOfDay <= _firstSecondOfDay)
        {
            return _firstSecondOfDay;
        }

        if (secondOfDay > _lastSecondOfDay)
        {
            return -1;
        }

        var (hour, rest) = Math.DivRem(secondOfDay, 3_600);
        var (minute, second) = Math.DivRem(rest, 60);
        if ((_masks.HoursMask >> hour & 1) != 0)
        {
            if ((_masks.MinutesMask >> minute & 1) != 0 && _masks.SecondsMask >> second is > 0 and var seconds)
            {
                return ToSecondOfDay(hour, minute, second + BitOperations.TrailingZeroCount(seconds));
            }

            // The minute is at most 59, so the shift count stays below 64.
            if (_masks.MinutesMask >> (minute + 1) is > 0 and var minutes)
            {
                var next = minute + 1 + BitOperations.TrailingZeroCount(minutes);
                return ToSecondOfDay(hour, next, BitOperations.TrailingZeroCount(_masks.SecondsMask));
            }
        }

        var later = _masks.HoursMask >> (hour + 1);
        return ToSecondOfDay(
            hour + 1 + BitOperations.TrailingZeroCount(later),
            BitOperations.TrailingZeroCount(_masks.MinutesMask),
            BitOperations.TrailingZeroCount(_masks.SecondsMask));
    }

    private int FindTimeOfDayAtOrBefore(int secondOfDay)
    {
        if (secondOfDay >= _lastSecondOfDay)
        {
            return _lastSecondOfDay;
        }

        if (secondOfDay < _firstSecondOfDay)
        {
            return -1;
        }

        var (hour, rest) = Math.DivRem(secondOfDay, 3_600);
        var (minute, second) = Math.DivRem(rest, 60);
        if ((_masks.HoursMask >> hour & 1) != 0)
        {
            if ((_masks.MinutesMask >> minute & 1) != 0
                && (_masks.SecondsMask & MaskUpToBit(second)) is > 0 and var seconds)
            {
                return ToSecondOfDay(hour, minute, BitOperations.Log2(seconds));
            }

            if ((_masks.MinutesMask & MaskUpToBit(minute - 1)) is > 0 and var minutes)
            {
                return ToSecondOfDay(hour, BitOperations.Log2(minutes), BitOperations.Log2(_masks.SecondsMask));
            }
        }

        var earlier = _masks.HoursMask & (uint)MaskUpToBit(hour - 1);
        return ToSecondOfDay(
            BitOperations.Log2(earlier),
            BitOperations.Log2(_masks.MinutesMask),
            BitOperations.Log2(_masks.SecondsMask));
    }

    private static ulong MaskUpToBit(int bit) => (1ul << (bit + 1)) - 1;

    private static int ToSecondOfDay(int hour, int minute, int second) => (hour * 3_600) + (minute * 60) + second;
}
