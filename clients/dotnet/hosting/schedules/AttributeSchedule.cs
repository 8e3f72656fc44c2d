using System.Reflection;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>The schedule that the <c>[Cron]</c> or <c>[FixedDelay]</c> attributes of a handler declare.</summary>
internal sealed record AttributeSchedule(ScheduleTimes Times, TimeSpan? LateAfter)
{
    /// <summary>Reads the handler's attributes; null if there are none.</summary>
    /// <exception cref="ArgumentException">The attributes contradict each other, or a duration is invalid.</exception>
    public static AttributeSchedule? Of(Type handler)
    {
        CronAttribute[] all = [.. handler.GetCustomAttributes<CronAttribute>()];
        if (handler.GetCustomAttribute<FixedDelayAttribute>() is { } delay)
        {
            return all.Length == 0
                ? Of(handler, "FixedDelay", new ScheduleTimes { FixedDelay = delay.Delay }, delay.LateAfter)
                : throw new ArgumentException($"{handler} has both [Cron] and [FixedDelay]. Remove one.");
        }

        if (all.Length == 0)
        {
            return null;
        }

        var policies = all.Select(
            static each => each.NonBusinessDay == 0 ? null : (NonBusinessDayPolicy?)each.NonBusinessDay);
        var businessDays = all.Select(static each => each.BusinessDay == 0 ? null : (int?)each.BusinessDay);
        var times = new ScheduleTimes
        {
            Cron = [.. all.Select(static each => each.Pattern)],
            TimeZone = SharedValue(all.Select(static each => each.TimeZone), "time zone", handler)!,
            Calendar = SharedValue(all.Select(static each => each.Calendar), "Calendar", handler),
            NonBusinessDay = SharedValue(policies, "NonBusinessDay", handler),
            BusinessDay = SharedValue(businessDays, "BusinessDay", handler) ?? 0,
        };
        return Of(handler, "Cron", times, SharedValue(all.Select(static each => each.LateAfter), "LateAfter", handler));
    }

    private static AttributeSchedule Of(Type handler, string attribute, ScheduleTimes times, string? lateAfter) =>
        lateAfter is null ? new AttributeSchedule(times, null)
        : DurationFormat.TryParse(lateAfter, out var span) ? new AttributeSchedule(times, span)
        : throw new ArgumentException(
            $"[{attribute}] on {handler} has an invalid LateAfter value '{lateAfter}'. Use {DurationFormat.Forms}.");

    private static T? SharedValue<T>(IEnumerable<T?> values, string name, Type handler) =>
        values.Where(static value => value is not null).Distinct().ToArray() switch
        {
            [] => default,
            [var value] => value,
            var several => throw new ArgumentException(
                $"The [Cron] attributes on {handler} have more than one {name}: {string.Join(", ", several)}. They "
                + "form one schedule, so use the same value in each."),
        };
}
