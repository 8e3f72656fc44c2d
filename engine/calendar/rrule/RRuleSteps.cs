namespace Sched.Calendar;

/// <summary>
/// Estimates the cost of expanding an RRULE, in steps of about a microsecond. The cost depends on the number of
/// candidate times, because Ical.Net generates every day and time of a FREQ period before it filters them.
/// </summary>
internal sealed class RRuleSteps(RRuleText text)
{
    // Costs in steps, based on measurements of many kinds of rules: at most 5 µs per candidate time, and 20 to 40 µs
    // per result.
    private const int PerCandidate = 4;
    private const int PerTime = 32;
    private const int PerLookup = 64;

    // The number of periods between DTSTART and the requested time that Ical.Net can skip in one step.
    private const int PeriodsPerStep = 16;

    private readonly long _periodSeconds = text.Interval * EpochDays.DaySeconds * text.DaysPerPeriod;

    public long PerPeriod { get; } = PerCandidate * CandidateDays(text) * text.TimesOfDay;

    /// <summary>Estimated cost, in steps, of finding the first occurrence.</summary>
    public long CostToStart(long from)
    {
        var start = (text.Start.Ticks - DateTime.UnixEpoch.Ticks) / TimeSpan.TicksPerSecond;
        return PerLookup + PerPeriod + (Math.Max(0, from - start) / _periodSeconds / PeriodsPerStep);
    }

    /// <summary>The number of steps needed to advance from one occurrence to the next.</summary>
    public long CostBetween(long last, long next) =>
        PerTime + (((next / _periodSeconds) - (last / _periodSeconds)) * PerPeriod);

    private static long CandidateDays(RRuleText text)
    {
        var isYearly = text.Frequency == RRuleFrequency.Yearly;
        var months = text.CountOf("BYMONTH");
        var days = text.CountOf("BYMONTHDAY") is > 0 and var monthDays
            ? monthDays * (isYearly ? months == 0 ? 12 : months : 1)
            : text.CountOf("BYYEARDAY") is > 0 and var yearDays ? yearDays
            : text.CountOf("BYDAY") + text.CountOf("BYWEEKNO") == 0 ? Math.Max(1, isYearly ? months : 1)
            : isYearly && months > 0 ? 31 * months
            : text.DaysPerPeriod;
        return Math.Min(days, text.DaysPerPeriod);
    }
}
