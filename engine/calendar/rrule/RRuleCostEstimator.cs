namespace Sched.Calendar;

/// <summary>
/// Estimates the cost of expanding an RRULE, in steps of about a microsecond. The cost depends on the number of
/// candidates. In each FREQ period, Ical.Net generates and filters the days, then generates every time of day on the
/// remaining days, and then applies BYSETPOS.
/// </summary>
internal sealed class RRuleCostEstimator(ParsedRRule text)
{
    // Costs in steps, based on measurements of many kinds of rules: at most 5 µs per candidate time, and 20 to 40 µs
    // per result. Each lookup parses the rule again, which takes up to a step per character.
    private const int StepsPerCandidate = 4;
    private const int StepsPerOccurrence = 32;
    private const int MinStepsPerLookup = 64;

    // The number of periods between DTSTART and the requested time that Ical.Net can skip in one step.
    private const int SkippedPeriodsPerStep = 16;

    // The number of list values with which Ical.Net can compare a candidate in one step.
    private const int ListValuesPerStep = 16;

    private static readonly string[] FilterLists = ["BYMONTH", "BYMONTHDAY", "BYDAY", "BYSETPOS"];
    private static readonly string[] DayLists = ["BYWEEKNO", "BYYEARDAY", "BYMONTHDAY", "BYDAY"];

    private readonly long _periodSeconds = (long)text.Interval * EpochDays.SecondsPerDay * text.DaysPerPeriod;
    private readonly long _start = ToLocalSeconds(text.DtStart);
    private readonly long _stepsPerLookup = Math.Max(MinStepsPerLookup, text.NormalizedRule.Length);
    private readonly long _stepsPerFilter = FilterLists.Sum(text.CountListValues) / ListValuesPerStep;
    private readonly long _checkedDays = Math.Max(CountCandidateDays(text), CountGeneratedDays(text));

    /// <summary>The cost of a period without an occurrence.</summary>
    public long StepsPerEmptyPeriod =>
        (StepsPerCandidate * _checkedDays * text.CandidatesPerEmptyDay) + _stepsPerFilter;

    private long StepsPerPeriod => (StepsPerCandidate * _checkedDays * text.TimesOfDayCount) + _stepsPerFilter;

    /// <summary>Estimated cost, in steps, of finding the first occurrence.</summary>
    public long EstimateStepsToFirst(long from) =>
        _stepsPerLookup + StepsPerPeriod + (Math.Max(0, from - _start) / _periodSeconds / SkippedPeriodsPerStep);

    /// <summary>The number of steps needed to advance from one occurrence to the next.</summary>
    /// <remarks>The periods before DTSTART cost nothing, because Ical.Net does not generate them.</remarks>
    public long EstimateStepsBetween(long last, long next) =>
        StepsPerOccurrence + EstimateStepsForPeriods(CountPeriods(last, next));

    /// <summary>The cost of a search after the last occurrence, up to the rule's end or a number of periods.</summary>
    public long EstimateStepsToEnd(long last, int maxPeriods) =>
        EstimateStepsForPeriods(Math.Min(CountPeriods(last, ToLocalSeconds(text.Until)), maxPeriods));

    public static long ToLocalSeconds(DateTime time) =>
        (time.Ticks - DateTime.UnixEpoch.Ticks) / TimeSpan.TicksPerSecond;

    private long CountPeriods(long last, long next) =>
        (next / _periodSeconds) - (Math.Min(Math.Max(last, _start), next) / _periodSeconds);

    // A search ends at the first period that is not empty.
    private long EstimateStepsForPeriods(long count) =>
        count == 0 ? 0 : ((count - 1) * StepsPerEmptyPeriod) + StepsPerPeriod;

    // The days that long BY lists generate in a period, including repeated days and those that another list rejects.
    private static long CountGeneratedDays(ParsedRRule text)
    {
        if (text.Frequency == RRuleFrequency.Daily)
        {
            return 1;
        }

        var isYearly = text.Frequency == RRuleFrequency.Yearly;
        var isWholeYear = isYearly && !Has("BYMONTH");
        var daysPerCombination = Has("BYWEEKNO") ? 7
            : Has("BYYEARDAY") || text.Frequency == RRuleFrequency.Weekly ? 1
            : Has("BYMONTHDAY") ? (isWholeYear ? 12 : 1)
            : Has("BYDAY") ? (isWholeYear ? 53 : 5)
            : 1;
        return DayLists.Aggregate(isYearly ? Count("BYMONTH") : 1, (product, list) => product * Count(list))
            * daysPerCombination;

        int Count(string list) => Math.Max(1, text.CountListValues(list));
        bool Has(string list) => text.CountListValues(list) > 0;
    }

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
