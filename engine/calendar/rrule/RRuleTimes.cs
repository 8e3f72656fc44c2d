using Ical.Net.CalendarComponents;
using Ical.Net.DataTypes;
using Ical.Net.Evaluation;

namespace Sched.Calendar;

/// <summary>
/// The local times of an RRULE, expanded by Ical.Net. Each result costs microseconds and allocates kilobytes, so
/// results are expanded in pages, and recent pages are cached. <see cref="ZonedTimes"/> handles clock changes.
/// </summary>
internal sealed class RRuleTimes : LocalTimes
{
    // The factor by which a backward search enlarges its window.
    private const int WindowGrowth = 8;

    // The most times that a backward search expands to find out whether a large window has few or many.
    private const int TimesPerProbe = 16;

    private const int DaysPerWeek = 7;

    private readonly ParsedRRule _parsedRule;
    private readonly RRuleCostEstimator _costEstimator;
    private readonly StepBudget? _stepBudget;
    private readonly int _maxSearchPeriods;
    private readonly bool _searchCoversAllYears;

    // Each direction has its own page, because callers alternate between them. Pages are immutable and replaced as a
    // whole, so threads can read them without a lock.
    private volatile Page _forwardPage = Page.Empty;
    private volatile Page _backwardPage = Page.Empty;

    private RRuleTimes(ParsedRRule text, StepBudget? budget)
    {
        (_parsedRule, _costEstimator, _stepBudget) = (text, new RRuleCostEstimator(text), budget);

        // An upper bound on the number of recurrence periods from 1970 to 2199. A rule with no match in that many
        // periods never fires again.
        var allPeriods = text.Frequency switch
        {
            RRuleFrequency.Daily => 90_000,
            RRuleFrequency.Weekly => 13_000,
            RRuleFrequency.Monthly => 3_000,
            _ => 300,
        };
        var affordable = (int)Math.Max(4, Limits.MaxRRuleSearchSteps / text.DaysPerPeriod / text.CandidatesPerEmptyDay);
        _searchCoversAllYears = allPeriods <= affordable;
        _maxSearchPeriods = Math.Min(allPeriods, affordable);
    }

    public override bool IsIntervalLike => false;

    private long UntilLocalSeconds => RRuleCostEstimator.ToLocalSeconds(_parsedRule.Until);

    /// <summary>Reads a rule. A rule with COUNT is expanded completely.</summary>
    /// <exception cref="CalendarException">The rule is not valid, or never fires.</exception>
    public static LocalTimes Parse(string text, StepBudget? budget = null)
    {
        var rule = new RRuleTimes(ParsedRRule.Parse(text), budget);
        var hasCount = rule._parsedRule.HasCount;
        var first = rule.ExpandOccurrences(0, Limits.EndUnixSeconds - 1, hasCount ? Limits.MaxRRuleCount : 1);
        if (first.Length == 0)
        {
            throw new CalendarException(
                CalendarError.NeverFires, "RRULE", 0, $"'{text}' never fires from 1970 to 2199. Correct the rule.");
        }

        rule._forwardPage = new Page(0, first[0], first);
        return hasCount ? new ListedTimes(first) : rule;
    }

    /// <inheritdoc cref="RRuleSpec.EstimateStoredTimes"/>
    public static long EstimateStoredTimes(string text)
    {
        var rule = ParsedRRule.Parse(text);
        return rule.HasCount
            ? rule.Count
            : Limits.RRuleTimesPerPage + ((CountBackwardPageDays(rule) + 1) * rule.TimesOfDayCount);
    }

    public override long FindAtOrAfter(long local)
    {
        local = Math.Max(local, 0);
        var backward = _backwardPage;
        if (backward.TryFindAtOrAfter(local, out var found))
        {
            return found;
        }

        local = backward.Covers(local) ? backward.ToLocalSeconds + 1 : local;
        if (local >= Limits.EndUnixSeconds)
        {
            return NoNextMatch;
        }

        var page = _forwardPage;
        if (!page.TryFindAtOrAfter(local, out found))
        {
            // Start with a small page, because most callers need only one or two results. Grow it as a caller keeps
            // iterating.
            var maxTimes = Math.Clamp(4 * page.Times.Length, 4, Limits.RRuleTimesPerPage);
            var times = ExpandOccurrences(local, Limits.EndUnixSeconds - 1, maxTimes);
            var isLast = times.Length < maxTimes;
            _forwardPage = new Page(local, isLast ? Limits.EndUnixSeconds - 1 : times[^1], times);
            found = times.Length > 0 ? times[0] : NoNextMatch;
        }

        return found;
    }

    public override long FindAtOrBefore(long local)
    {
        if (local < 0)
        {
            return NoPreviousMatch;
        }

        local = Math.Min(local, Limits.EndUnixSeconds - 1);
        var forward = _forwardPage;
        if (forward.TryFindAtOrBefore(local, out var found))
        {
            return found;
        }

        local = forward.Covers(local) ? forward.FromLocalSeconds - 1 : local;
        if (!_backwardPage.TryFindAtOrBefore(local, out found))
        {
            var page = _backwardPage = ExpandPageEndingAt(local);
            found = page.Times.Length > 0 ? page.Times[^1] : NoPreviousMatch;
        }

        return found;
    }

    private static long CountBackwardPageDays(ParsedRRule rule) =>
        Math.Clamp(Limits.RRuleTimesPerPage / rule.TimesOfDayCount, 2, 64);

    // Ical.Net can only search forwards. So enlarge a window until it contains a match, and then halve it until only a
    // page is left, because a large window can contain far too many times to expand.
    private Page ExpandPageEndingAt(long local)
    {
        var pageSeconds = CountBackwardPageDays(_parsedRule) * EpochDays.SecondsPerDay;
        var end = Math.Min(local, UntilLocalSeconds);
        var (from, to) = (Math.Max(0, end - pageSeconds), end);
        var times = ExpandOccurrences(from, to, int.MaxValue);
        if (times.Length > 0)
        {
            return new Page(from, local, times);
        }

        // From here on, there is no match after 'to'.
        while (times.Length == 0 && from > 0)
        {
            (from, to) = (Math.Max(0, end - (WindowGrowth * (end - from))), from - 1);
            times = ExpandOccurrences(from, to, TimesPerProbe);
        }

        while (times.Length == TimesPerProbe && to - from > pageSeconds)
        {
            var middle = (from + to) / 2;
            var later = ExpandOccurrences(middle, to, TimesPerProbe);
            (from, to, times) = later.Length > 0 ? (middle, to, later) : (from, middle - 1, times);
        }

        return new Page(from, local, times.Length < TimesPerProbe ? times : ExpandOccurrences(from, to, int.MaxValue));
    }

    /// <summary>The local times in [from, to] in order, at most <paramref name="maxTimes"/>.</summary>
    private long[] ExpandOccurrences(long from, long to, int maxTimes)
    {
        var times = new List<long>();
        to = Math.Min(to, UntilLocalSeconds);
        _stepBudget?.ConsumeSteps(_costEstimator.EstimateStepsToFirst(from));
        var maxPeriods = (int)Math.Min(
            _maxSearchPeriods,
            1 + ((_stepBudget?.RemainingSteps ?? long.MaxValue - 1) / _costEstimator.StepsPerEmptyPeriod));
        var last = from;
        try
        {
            // A year's last week can end in January, and Ical.Net can miss those days if it starts among them.
            var leadSeconds = _parsedRule.CountListValues("BYWEEKNO") > 0 ? DaysPerWeek * EpochDays.SecondsPerDay : 1;
            var begin = ToDateTime(Math.Max(0, from - leadSeconds));
            var options = new EvaluationOptions { MaxUnmatchedIncrementsLimit = maxPeriods };
            foreach (var occurrence in CreateIcalEvent().GetOccurrences(new CalDateTime(begin, null), options))
            {
                var local = RRuleCostEstimator.ToLocalSeconds(occurrence.Period.StartTime.Value);
                _stepBudget?.ConsumeSteps(_costEstimator.EstimateStepsBetween(last, local));
                last = local;
                if (local > to || times.Count == maxTimes)
                {
                    return [.. times];
                }

                if (local >= from && (times.Count == 0 || local > times[^1]))
                {
                    times.Add(local);
                }
            }
        }
        catch (EvaluationLimitExceededException)
        {
            // Ical.Net hit the iteration limit. If the search already covered all supported years, the rule never fires
            // again.
            _stepBudget?.ConsumeSteps(maxPeriods * _costEstimator.StepsPerEmptyPeriod);
            return _searchCoversAllYears ? [.. times] : throw TooManyStepsError();
        }
        catch (EvaluationOutOfRangeException)
        {
            // Ical.Net reached its maximum year, so the rule never fires again.
        }
        catch (Exception error) when (error is not (OutOfMemoryException or CalendarException))
        {
            // The library fails on some rules although they are well-formed. Report the rule as not valid.
            throw new CalendarException(
                CalendarError.Invalid, "RRULE", 0,
                $"'{_parsedRule.NormalizedRule}' cannot be expanded: {error.Message}");
        }

        // Unless it has reached COUNT, Ical.Net has searched in vain until the rule's end.
        if (!_parsedRule.HasCount || times.Count < _parsedRule.Count)
        {
            _stepBudget?.ConsumeSteps(_costEstimator.EstimateStepsToEnd(last, maxPeriods));
        }

        return [.. times];
    }

    private CalendarException TooManyStepsError() => new(
        CalendarError.BudgetExceeded,
        "RRULE",
        0,
        $"'{_parsedRule.NormalizedRule}' checks more than {Limits.MaxRRuleSearchSteps} candidates "
        + "without a match. Simplify the rule.");

    private CalendarEvent CreateIcalEvent()
    {
        // Ical.Net can omit the whole period that contains UNTIL. So it gets a later one, and the caller ends earlier.
        var pattern = new RecurrencePattern(_parsedRule.NormalizedRule);
        pattern.Until = pattern.Until?.AddDays(_parsedRule.DaysPerPeriod + DaysPerWeek);
        return new CalendarEvent { Start = new CalDateTime(_parsedRule.DtStart, null), RecurrenceRule = pattern };
    }

    private static DateTime ToDateTime(long local) =>
        DateTime.SpecifyKind(DateTime.UnixEpoch, DateTimeKind.Unspecified).AddSeconds(local);

    /// <summary>
    /// All times of the rule in [<paramref name="FromLocalSeconds"/>, <paramref name="ToLocalSeconds"/>].
    /// </summary>
    private sealed record Page(long FromLocalSeconds, long ToLocalSeconds, long[] Times)
    {
        public static readonly Page Empty = new(0, -1, []);

        public bool Covers(long local) => local >= FromLocalSeconds && local <= ToLocalSeconds;

        public bool TryFindAtOrAfter(long local, out long found)
        {
            found = NoNextMatch;
            if (!Covers(local))
            {
                return false;
            }

            var index = Array.BinarySearch(Times, local);
            index = index < 0 ? ~index : index;
            if (index < Times.Length)
            {
                found = Times[index];
                return true;
            }

            return ToLocalSeconds == Limits.EndUnixSeconds - 1;
        }

        public bool TryFindAtOrBefore(long local, out long found)
        {
            found = NoPreviousMatch;
            if (!Covers(local))
            {
                return false;
            }

            var index = Array.BinarySearch(Times, local);
            index = index < 0 ? ~index - 1 : index;
            if (index >= 0)
            {
                found = Times[index];
                return true;
            }

            return FromLocalSeconds == 0;
        }
    }
}
