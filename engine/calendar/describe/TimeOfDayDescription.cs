using System.Globalization;
using System.Numerics;

namespace Sched.Calendar;

/// <summary>Describes the times of day at which a cron pattern fires.</summary>
/// <param name="Text">The description, such as <c>at 02:30</c> or <c>every 15 minutes</c>.</param>
/// <param name="IsInterval">Whether the description starts with "every".</param>
internal readonly record struct TimeOfDayDescription(string Text, bool IsInterval)
{
    private const int MaxListedTimes = 4;
    private const int SecondsPerHour = 3_600;

    /// <summary>Describes the pattern's times of day. Returns null if there is no short description.</summary>
    public static TimeOfDayDescription? Describe(in CronMasks masks) =>
        DescribeEvenlySpaced(in masks)
        ?? (EnumerateSecondsOfDay(masks).Take(MaxListedTimes + 1).ToArray() is { Length: <= MaxListedTimes } few
            ? new TimeOfDayDescription($"at {WordList.JoinWithAnd(few.Select(FormatTimeOfDay))}", IsInterval: false)
            : DescribeHourly(in masks));

    /// <summary>An interval such as <c>every 2 hours</c>.</summary>
    public static string FormatInterval(long seconds)
    {
        var (count, unit) = seconds % SecondsPerHour == 0 ? (seconds / SecondsPerHour, "hour")
            : seconds % 60 == 0 ? (seconds / 60, "minute")
            : (seconds, "second");
        return count == 1 ? $"every {unit}" : string.Create(CultureInfo.InvariantCulture, $"every {count} {unit}s");
    }

    public static string FormatTimeOfDay(int secondOfDay) => TimeOnly.MinValue.Add(TimeSpan.FromSeconds(secondOfDay))
        .ToString(secondOfDay % 60 == 0 ? "HH:mm" : "HH:mm:ss", CultureInfo.InvariantCulture);

    /// <summary>Describes evenly spaced times.</summary>
    private static TimeOfDayDescription? DescribeEvenlySpaced(in CronMasks masks)
    {
        if (EnumerateSecondsOfDay(masks).Take(2).ToArray() is not [var first, var second])
        {
            return null;
        }

        var step = second - first;
        var (last, count) = (first - step, 0);
        foreach (var time in EnumerateSecondsOfDay(masks))
        {
            if (time - last != step)
            {
                return null;
            }

            (last, count) = (time, count + 1);
        }

        var isWholeDay = first == 0 && last + step == EpochDays.SecondsPerDay;
        return count > 2 && isWholeDay ? new TimeOfDayDescription(FormatInterval(step), IsInterval: true)
            : count > MaxListedTimes && (step != SecondsPerHour || last - first < 23 * SecondsPerHour)
                ? new TimeOfDayDescription(
                    $"{FormatInterval(step)} from {FormatTimeOfDay(first)} to {FormatTimeOfDay(last)}",
                    IsInterval: true)
            : null;
    }

    /// <summary>Describes a pattern that fires at the same few offsets in every hour.</summary>
    private static TimeOfDayDescription? DescribeHourly(in CronMasks masks)
    {
        var hours = masks.HoursMask;
        var (from, to) = (BitOperations.TrailingZeroCount(hours), BitOperations.Log2(hours));
        var firstHour = masks with { HoursMask = 1 };
        int[] times = [.. EnumerateSecondsOfDay(firstHour).Take(MaxListedTimes + 1)];
        if (times.Length > MaxListedTimes || BitOperations.PopCount(hours) != to - from + 1)
        {
            return null;
        }

        var words = $"every hour at {WordList.JoinWithAnd(times.Select(static time => FormatTimeOfDay(time)[2..]))}";
        return new TimeOfDayDescription(
            to - from == 23
                ? words
                : $"{words}, from {FormatTimeOfDay((from * SecondsPerHour) + times[0])} "
                    + $"to {FormatTimeOfDay((to * SecondsPerHour) + times[^1])}",
            IsInterval: true);
    }

    private static IEnumerable<int> EnumerateSecondsOfDay(CronMasks masks)
    {
        for (var hour = 0; hour < 24; hour++)
        {
            for (var minute = 0; minute < 60 && (masks.HoursMask >> hour & 1) != 0; minute++)
            {
                for (var second = 0; second < 60 && (masks.MinutesMask >> minute & 1) != 0; second++)
                {
                    if ((masks.SecondsMask >> second & 1) != 0)
                    {
                        yield return (hour * SecondsPerHour) + (minute * 60) + second;
                    }
                }
            }
        }
    }
}
