using Ical.Net.CalendarComponents;
using Ical.Net.DataTypes;
using Ical.Net.Evaluation;

namespace Sched.Calendar;

/// <summary>
/// The local times of an RRULE, expanded by Ical.Net. Each result costs microseconds and allocates kilobytes, so
/// results are expanded in pages and the last page is cached. <see cref="ZonedTimes"/> handles clock changes.
/// </summary>
internal sealed class RRuleTimes : LocalTimes
{
    private readonly RRuleText _text;
    private readonly RRuleSteps _steps;
    private readonly StepBudget? _budget;
    private readonly int _periodsMax;
    private readonly bool _coversAllYears;

    // The cached page of expanded times. Pages are immutable and replaced as a whole, so threads can read it without a
    // lock.
    private volatile Page _page = new(0, -1, []);

    private RRuleTimes(RRuleText text, StepBudget? budget)
    {
        (_text, _steps, _budget) = (text, new RRuleSteps(text), budget);

        // An upper bound on the number of recurrence periods from 1970 to 2199. A rule with no match in that many
        // periods never fires again.
        var allPeriods = text.Frequency switch
        {
            RRuleFrequency.Daily => 90_000,
            RRuleFrequency.Weekly => 13_000,
            RRuleFrequency.Monthly => 3_000,
            _ => 300,
        };
        var affordable = (int)Math.Max(4, Limits.RRuleStepsMax / text.CandidatesPerPeriod);
        _coversAllYears = allPeriods <= affordable;
        _periodsMax = Math.Min(allPeriods, affordable);
    }

    public override bool IsIntervalLike => false;

    /// <summary>Reads a rule. A rule with COUNT is expanded completely.</summary>
    /// <exception cref="CalendarException">The rule is not valid, or never fires.</exception>
    public static LocalTimes Parse(string text, StepBudget? budget = null)
    {
        var rule = new RRuleTimes(RRuleText.Parse(text), budget);
        var hasCount = rule._text.HasCount;
        var first = rule.Expand(0, Limits.SecondsEnd - 1, hasCount ? Limits.RRuleCountMax : 1);
        if (first.Length == 0)
        {
            throw new CalendarException(
                CalendarError.NeverFires, "RRULE", 0, $"'{text}' never fires from 1970 to 2199. Correct the rule.");
        }

        rule._page = new Page(0, first[0], first);
        return hasCount ? new ListedTimes(first) : rule;
    }

    public override long AtOrAfter(long local)
    {
        local = Math.Max(local, 0);
        if (local >= Limits.SecondsEnd)
        {
            return NoneAfter;
        }

        var page = _page;
        if (!page.TryAtOrAfter(local, out var found))
        {
            // Start with a small page, because most callers need only one or two results. Grow it as a caller keeps
            // iterating.
            var timesMax = Math.Clamp(4 * page.Times.Length, 4, Limits.RRulePageTimes);
            var times = Expand(local, Limits.SecondsEnd - 1, timesMax);
            var isLast = times.Length < timesMax;
            page = new Page(local, isLast ? Limits.SecondsEnd - 1 : times[^1], times);
            _page = page;
            found = times.Length > 0 ? times[0] : NoneAfter;
        }

        return found;
    }

    public override long AtOrBefore(long local)
    {
        if (local < 0)
        {
            return NoneBefore;
        }

        local = Math.Min(local, Limits.SecondsEnd - 1);
        if (_page.TryAtOrBefore(local, out var found))
        {
            return found;
        }

        // Ical.Net can only search forwards, so expand the rule over a window that ends at the given time, and enlarge
        // the window until it contains a match.
        var days = Math.Clamp(Limits.RRulePageTimes / _text.TimesOfDay, 2, 64);
        for (var span = days * EpochDays.DaySeconds; ; span *= 8)
        {
            var from = Math.Max(0, local - span);
            var times = Expand(from, local, int.MaxValue);
            if (times.Length > 0)
            {
                _page = new Page(from, local, times);
                return times[^1];
            }

            if (from == 0)
            {
                return NoneBefore;
            }
        }
    }

    /// <summary>The local times in [from, to] in order, at most <paramref name="timesMax"/>.</summary>
    private long[] Expand(long from, long to, int timesMax)
    {
        var times = new List<long>();
        _budget?.Spend(_steps.CostToStart(from));
        var periodsMax = (int)Math.Min(_periodsMax, 1 + ((_budget?.Left ?? long.MaxValue - 1) / _steps.PerPeriod));
        try
        {
            var begin = ToDateTime(from - 1 < 0 ? 0 : from - 1);
            var options = new EvaluationOptions { MaxUnmatchedIncrementsLimit = periodsMax };
            var last = from;
            foreach (var occurrence in NewEvent().GetOccurrences(new CalDateTime(begin, null), options))
            {
                var local = (occurrence.Period.StartTime.Value.Ticks - DateTime.UnixEpoch.Ticks)
                    / TimeSpan.TicksPerSecond;
                _budget?.Spend(_steps.CostBetween(Math.Min(last, local), local));
                last = local;
                if (local > to || times.Count == timesMax)
                {
                    break;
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
            _budget?.Spend(periodsMax * _steps.PerPeriod);
            if (!_coversAllYears)
            {
                throw TooManySteps();
            }
        }
        catch (EvaluationOutOfRangeException)
        {
            // Ical.Net reached its maximum year, so the rule never fires again.
        }
        catch (Exception error) when (error is not (OutOfMemoryException or CalendarException))
        {
            // The library fails on some rules although they are well-formed. Report the rule as not valid.
            throw new CalendarException(
                CalendarError.Invalid, "RRULE", 0, $"'{_text.Rule}' cannot be expanded: {error.Message}");
        }

        return [.. times];
    }

    private CalendarException TooManySteps() => new(
        CalendarError.BudgetExceeded,
        "RRULE",
        0,
        $"'{_text.Rule}' checks more than {Limits.RRuleStepsMax} candidates without a match. Simplify the rule.");

    private CalendarEvent NewEvent() => new()
    {
        Start = new CalDateTime(_text.Start, null),
        RecurrenceRule = new RecurrencePattern(_text.Rule),
    };

    private static DateTime ToDateTime(long local) =>
        DateTime.SpecifyKind(DateTime.UnixEpoch, DateTimeKind.Unspecified).AddSeconds(local);

    /// <summary>All times of the rule in [<paramref name="From"/>, <paramref name="To"/>].</summary>
    private sealed record Page(long From, long To, long[] Times)
    {
        public bool TryAtOrAfter(long local, out long found)
        {
            found = NoneAfter;
            if (local < From || local > To)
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

            return To == Limits.SecondsEnd - 1;
        }

        public bool TryAtOrBefore(long local, out long found)
        {
            found = NoneBefore;
            if (local < From || local > To)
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

            return From == 0;
        }
    }
}
