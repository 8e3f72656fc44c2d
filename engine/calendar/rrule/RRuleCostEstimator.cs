namespace Sched.Calendar;

/// <summary>
/// Estimates the cost of expanding an RRULE, in steps of about a microsecond. The cost depends on the number of
/// candidate times, because Ical.Net generates every day and time of a FREQ period before it filters them.
/// </summary>
internal sealed class RRuleCostEstimator(ParsedRRule text)
{
    // Costs in steps, based on measurements of many kinds of rules: at most 5 µs per candidate time, and 20 to 40 µs
    // per result.
    private const int StepsPerCandidate = 4;
    private const int StepsPerOccurrence = 32;
    private const int StepsPerLookup = 64;

    // The number of periods between DTSTART and the requested time that Ical.Net can skip in one step.
    private const int SkippedPeriodsPerStep = 16;

    private readonly long _periodSeconds = text.Interval * EpochDays.SecondsPerDay * text.DaysPerPeriod;
    private readonly long _start = ToLocalSeconds(text.DtStart);

    public long MaxTimesPerPeriod { get; } = CountCandidateDays(text) * text.TimesOfDayCount;

    public long StepsPerPeriod => StepsPerCandidate * MaxTimesPerPeriod;

    /// <summary>Estimated cost, in steps, of finding the first occurrence.</summary>
    public long EstimateStepsToFirst(long from) =>
        StepsPerLookup + StepsPerPeriod + (Math.Max(0, from - _start) / _periodSeconds / SkippedPeriodsPerStep);

    /// <summary>The number of steps needed to advance from one occurrence to the next.</summary>
    /// <remarks>The periods before DTSTART cost nothing, because Ical.Net does not generate them.</remarks>
    public long EstimateStepsBetween(long last, long next) => StepsPerOccurrence
        + (((next / _periodSeconds) - (Math.Min(Math.Max(last, _start), next) / _periodSeconds)) * StepsPerPeriod);

    /// <summary>The cost of a search after the last occurrence, up to the rule's end or a number of periods.</summary>
    public long EstimateStepsToEnd(long last, int maxPeriods) =>
        Math.Min(EstimateStepsBetween(last, ToLocalSeconds(text.Until)), maxPeriods * StepsPerPeriod);

    public static long ToLocalSeconds(DateTime time) =>
        (time.Ticks - DateTime.UnixEpoch.Ticks) / TimeSpan.TicksPerSecond;

    private static long CountCandidateDays(ParsedRRule text)
    {
        var isYearly = text.Frequency == RRuleFrequency.Yearly;
        var months = text.CountListValues("BYMONTH");
        var days = text.CountListValues("BYMONTHDAY") is > 0 and var monthDays
            ? monthDays * (isYearly ? months == 0 ? 12 : months : 1)
            : text.CountListValues("BYYEARDAY") is > 0 and var yearDays ? yearDays
            : text.CountListValues("BYDAY") + text.CountListValues("BYWEEKNO") == 0 ? Math.Max(1, isYearly ? months : 1)
            : isYearly && months > 0 ? 31 * months
            : text.DaysPerPeriod;
        return Math.Min(days, text.DaysPerPeriod);
    }
}
