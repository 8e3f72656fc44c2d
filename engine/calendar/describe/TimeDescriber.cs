using System.Globalization;
using System.Numerics;

namespace Sched.Calendar;

/// <summary>Describes the times of day at which a cron pattern fires.</summary>
/// <param name="Words">The description, such as <c>at 02:30</c> or <c>every 15 minutes</c>.</param>
/// <param name="IsInterval">Whether the description starts with "every".</param>
internal readonly record struct TimeDescriber(string Words, bool IsInterval)
{
    private const int ListedMax = 4;
    private const int HourSeconds = 3_600;

    /// <summary>Describes the pattern's times of day. Returns null if there is no short description.</summary>
    public static TimeDescriber? Of(in CronMasks masks) =>
        DescribeSteps(in masks)
        ?? (TimesOf(masks).Take(ListedMax + 1).ToArray() is { Length: <= ListedMax } few
            ? new TimeDescriber($"at {WordList.And(few.Select(Clock))}", IsInterval: false)
            : DescribeHourly(in masks));

    /// <summary>An interval such as <c>every 2 hours</c>.</summary>
    public static string Every(long seconds)
    {
        var (count, unit) = seconds % HourSeconds == 0 ? (seconds / HourSeconds, "hour")
            : seconds % 60 == 0 ? (seconds / 60, "minute")
            : (seconds, "second");
        return count == 1 ? $"every {unit}" : string.Create(CultureInfo.InvariantCulture, $"every {count} {unit}s");
    }

    public static string Clock(int secondOfDay) => TimeOnly.MinValue.Add(TimeSpan.FromSeconds(secondOfDay))
        .ToString(secondOfDay % 60 == 0 ? "HH:mm" : "HH:mm:ss", CultureInfo.InvariantCulture);

    /// <summary>Describes evenly spaced times.</summary>
    private static TimeDescriber? DescribeSteps(in CronMasks masks)
    {
        if (TimesOf(masks).Take(2).ToArray() is not [var first, var second])
        {
            return null;
        }

        var step = second - first;
        var (last, count) = (first - step, 0);
        foreach (var time in TimesOf(masks))
        {
            if (time - last != step)
            {
                return null;
            }

            (last, count) = (time, count + 1);
        }

        var isWholeDay = first == 0 && last + step == EpochDays.DaySeconds;
        return count > 2 && isWholeDay ? new TimeDescriber(Every(step), IsInterval: true)
            : count > ListedMax && (step != HourSeconds || last - first < 23 * HourSeconds)
                ? new TimeDescriber($"{Every(step)} from {Clock(first)} to {Clock(last)}", IsInterval: true)
            : null;
    }

    /// <summary>Describes a pattern that fires at the same few offsets in every hour.</summary>
    private static TimeDescriber? DescribeHourly(in CronMasks masks)
    {
        var hours = masks.Hours;
        var (from, to) = (BitOperations.TrailingZeroCount(hours), BitOperations.Log2(hours));
        var firstHour = masks with { Hours = 1 };
        int[] times = [.. TimesOf(firstHour).Take(ListedMax + 1)];
        if (times.Length > ListedMax || BitOperations.PopCount(hours) != to - from + 1)
        {
            return null;
        }

        var words = $"every hour at {WordList.And(times.Select(static time => Clock(time)[2..]))}";
        return new TimeDescriber(
            to - from == 23
                ? words
                : $"{words}, from {Clock((from * HourSeconds) + times[0])} to {Clock((to * HourSeconds) + times[^1])}",
            IsInterval: true);
    }

    private static IEnumerable<int> TimesOf(CronMasks masks)
    {
        for (var hour = 0; hour < 24; hour++)
        {
            for (var minute = 0; minute < 60 && (masks.Hours >> hour & 1) != 0; minute++)
            {
                for (var second = 0; second < 60 && (masks.Minutes >> minute & 1) != 0; second++)
                {
                    if ((masks.Seconds >> second & 1) != 0)
                    {
                        yield return (hour * HourSeconds) + (minute * 60) + second;
                    }
                }
            }
        }
    }
}
