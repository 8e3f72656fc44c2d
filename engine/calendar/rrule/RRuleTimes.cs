namespace Sched.Calendar;

/// <summary>
/// The local times of an RRULE. A search goes from period to period in either direction, so the longest one tests each
/// of the 84,000 days from 1970 to 2199 once. <see cref="ZonedTimes"/> handles clock changes.
/// </summary>
internal sealed class RRuleTimes : LocalTimes
{
    // The number of days or set positions that can be tested in one step of the budget.
    private const int TestsPerStep = 32;

    // Fewer empty periods are searched again quickly enough.
    private const int MinRememberedPeriods = 8;

    private readonly RRuleDays _days;
    private readonly int[] _secondsOfDay;
    private readonly int[] _positions;
    private readonly StepBudget? _stepBudget;
    private readonly long _firstLocal;
    private readonly long _lastLocal;

    // A schedule searches all its rules for each fire time, so it would cross a rare rule's long gap again and again.
    // The range is replaced as a whole, so threads need no lock.
    private volatile PeriodRange _emptyPeriods = new(0, -1);

    private RRuleTimes(ParsedRRule rule, StepBudget? budget)
    {
        (_days, _secondsOfDay, _positions) = (new RRuleDays(rule), rule.GetSecondsOfDay(), rule.GetNumbers("BYSETPOS"));
        (_stepBudget, _firstLocal, UntilLocal) = (budget, rule.StartLocalSeconds, rule.UntilLocalSeconds);
        _lastLocal = rule.Count > 0 ? FindEndOfCount(rule.Count) : Math.Min(UntilLocal, Limits.EndUnixSeconds - 1);
    }

    public override bool IsIntervalLike => false;

    public override long UntilLocal { get; }

    /// <summary>Reads a rule.</summary>
    /// <param name="text">The rule.</param>
    /// <param name="budget">Limits this call and all searches.</param>
    /// <param name="isStored">See <see cref="ScheduleDefinition.IsStored"/>.</param>
    /// <exception cref="CalendarException">The rule is not valid, or never fires.</exception>
    public static RRuleTimes Parse(string text, StepBudget? budget = null, bool isStored = false)
    {
        var rule = new RRuleTimes(ParsedRRule.Parse(text), budget);
        return isStored || rule.FindAtOrAfter(0) != NoNextMatch
            ? rule
            : throw new CalendarException(
                CalendarError.NeverFires, "RRULE", 0, $"'{text}' never fires from 1970 to 2199. Correct the rule.");
    }

    public override long FindAtOrAfter(long local) =>
        Search(Math.Max(local, _firstLocal), direction: 1) is { } found && found <= _lastLocal ? found : NoNextMatch;

    public override long FindAtOrBefore(long local) =>
        Search(Math.Min(local, _lastLocal), direction: -1) is { } found && found >= _firstLocal
            ? found
            : NoPreviousMatch;

    private long? Search(long local, int direction)
    {
        if (local < _firstLocal || local > _lastLocal)
        {
            return null;
        }

        Span<int> buffer = stackalloc int[RRuleDays.MaxDaysPerPeriod];
        var (period, lastPeriod, known) = (FindPeriod(local), FindPeriod(_lastLocal), _emptyPeriods);
        var firstEmpty = period;
        for (; period >= 0 && period <= lastPeriod; period += direction)
        {
            if (period >= known.First && period <= known.Last)
            {
                period = direction > 0 ? known.Last : known.First;
            }
            else if (Expand(period, buffer) is { IsEmpty: false } times)
            {
                RememberEmptyPeriods(firstEmpty, period, direction);
                firstEmpty = period + direction;
                if (times.TryFind(local, direction, out var found))
                {
                    return found;
                }
            }
        }

        RememberEmptyPeriods(firstEmpty, period, direction);
        return null;
    }

    // The periods from 'from' to just before 'to' are empty.
    private void RememberEmptyPeriods(int from, int to, int direction)
    {
        var (first, last) = direction > 0 ? (from, to - 1) : (to + 1, from);
        var known = _emptyPeriods;
        if (last - first + 1 >= MinRememberedPeriods && (first < known.First || last > known.Last))
        {
            _emptyPeriods = first <= known.Last && last >= known.First
                ? new PeriodRange(Math.Min(first, known.First), Math.Max(last, known.Last))
                : new PeriodRange(first, last);
        }
    }

    // Returns the last time that COUNT allows.
    private long FindEndOfCount(int count)
    {
        Span<int> buffer = stackalloc int[RRuleDays.MaxDaysPerPeriod];
        var (found, lastPeriod) = (_firstLocal - 1, FindPeriod(Limits.EndUnixSeconds - 1));
        for (var period = 0; period <= lastPeriod && count > 0; period++)
        {
            var times = Expand(period, buffer);
            for (; count > 0 && times.TryFind(found + 1, direction: 1, out var next); count--)
            {
                _stepBudget?.ConsumeSteps(1);
                found = next;
            }
        }

        return Math.Min(found, Limits.EndUnixSeconds - 1);
    }

    private int FindPeriod(long local) => _days.FindPeriod(EpochDays.FromSeconds(local));

    private RRulePeriod Expand(int period, Span<int> buffer)
    {
        var (first, end) = _days.GetBounds(period);
        _stepBudget?.ConsumeSteps(1 + ((end - first + _positions.Length) / TestsPerStep));
        return new RRulePeriod(_days.ListMatches(first, end, buffer), _secondsOfDay, _positions);
    }

    private sealed record PeriodRange(int First, int Last);
}
