namespace Sched.Calendar;

/// <summary>
/// Computes a schedule's next and previous fire times, and explains why it does or does not fire. Thread-safe unless
/// created with a StepBudget. Times are Unix milliseconds from 1970 to the end of 2199.
/// </summary>
public sealed partial class CompiledSchedule
{
    private readonly OccurrenceTimes[] _rules;
    private readonly Exclusions _exclusions;
    private readonly Zone _zone;
    private readonly long _startMs;
    private readonly long _endMs;
    private readonly StepBudget? _stepBudget;

    /// <summary>Checks and compiles a definition, using one version of the time zone data.</summary>
    /// <param name="definition">When the schedule fires.</param>
    /// <param name="zones">The time zone data.</param>
    /// <param name="budget">
    /// Limits the work done by this call and all later calls. An instance with a budget is not thread-safe.
    /// </param>
    /// <exception cref="CalendarException">The definition is invalid, or the budget is exhausted.</exception>
    public CompiledSchedule(ScheduleDefinition definition, ZoneData zones, StepBudget? budget = null)
    {
        ArgumentNullException.ThrowIfNull(definition);
        ArgumentNullException.ThrowIfNull(zones);
        _zone = zones.GetZone(definition.Zone);
        _stepBudget = budget;
        _rules = TimeSpecCompiler.Compile(definition, _zone, budget);
        _exclusions = new Exclusions(definition.Exclusions);
        (_businessCalendar, _businessDayOfMonth) = (definition.Calendar, definition.BusinessDay);
        _nonBusinessDayPolicy = _businessDayOfMonth == 0 ? definition.NonBusinessDay : NonBusinessDayPolicy.Previous;
        _timeOfDayMs = _nonBusinessDayPolicy == NonBusinessDayPolicy.Skip ? 0 : FindSingleTimeOfDayMs();
        _startMs = definition.StartMs is { } startMs ? ToUnmovedBoundMs(startMs) : long.MinValue;
        _endMs = definition.EndMs is { } endMs ? ToUnmovedBoundMs(endMs) : long.MaxValue;
    }

    /// <summary>The time from the end of a run to the next run; 0 if the schedule has fixed times.</summary>
    public long FixedDelayMs => _rules is [FixedDelayTimes delay] ? delay.DelayMs : 0;

    /// <summary>
    /// Finds the first time after <paramref name="occurrenceMs"/> at which the schedule fires. With a fixed delay, pass
    /// the time at which the previous run finished.
    /// </summary>
    public bool TryGetNext(long occurrenceMs, out long fireTimeMs)
    {
        var leadMs = Math.Max(1, FixedDelayMs);
        fireTimeMs = Math.Max(occurrenceMs, _startMs == long.MinValue ? long.MinValue : _startMs - leadMs);
        for (var steps = 0; steps < Limits.MaxSkippedExclusions; steps++)
        {
            fireTimeMs = NextRuleMatchAfter(fireTimeMs);
            if (fireTimeMs >= _endMs || fireTimeMs == OccurrenceTimes.NoNextOccurrence)
            {
                return false;
            }

            if (!IsExcluded(fireTimeMs, out _, out var lastDay))
            {
                return true;
            }

            fireTimeMs = Math.Max(fireTimeMs, GetStartOfDayMs(lastDay + 1) - 1);
        }

        throw TooManyExclusionsError();
    }

    /// <summary>Finds the last time before <paramref name="occurrenceMs"/> at which the schedule fires.</summary>
    public bool TryGetPrevious(long occurrenceMs, out long fireTimeMs)
    {
        fireTimeMs = Math.Min(occurrenceMs, _endMs);
        for (var steps = 0; steps < Limits.MaxSkippedExclusions; steps++)
        {
            fireTimeMs = LastRuleMatchBefore(fireTimeMs);
            if (fireTimeMs < _startMs || fireTimeMs == OccurrenceTimes.NoPreviousOccurrence)
            {
                return false;
            }

            if (!IsExcluded(fireTimeMs, out var firstDay, out _))
            {
                return true;
            }

            fireTimeMs = Math.Min(fireTimeMs, GetEndOfDayMs(firstDay - 1));
        }

        throw TooManyExclusionsError();
    }

    /// <summary>
    /// Looks for two consecutive fire times that are closer together than the given interval. Samples only the first
    /// fire times, per rule and for all rules combined. Rules based on local time fire at most once a second, so they
    /// always satisfy an interval of one second or less.
    /// </summary>
    /// <returns>
    /// The gap in milliseconds; null if no two fire times are closer than <paramref name="intervalMs"/>.
    /// </returns>
    public long? FindGapShorterThan(long intervalMs)
    {
        if (intervalMs <= 1_000 && Array.TrueForAll(_rules, static spec => spec is ZonedTimes))
        {
            return null;
        }

        var closest = FindGapShorterThan(intervalMs, NextRuleMatchAfter);
        for (var i = 0; i < _rules.Length && _rules.Length > 1 && closest is null; i++)
        {
            closest = FindGapShorterThan(intervalMs, _rules[i].NextAfter);
        }

        return closest;
    }

    /// <summary>
    /// Counts the fire times from first to last, inclusive. Returns null if that would require enumerating them.
    /// </summary>
    /// <param name="firstMs">A time at which the schedule fires.</param>
    /// <param name="lastMs">A fire time at or after the first one.</param>
    public long? CountOccurrences(long firstMs, long lastMs) =>
        _rules is [var only] && _exclusions.IsEmpty && _businessCalendar is null
            ? only.CountOccurrences(firstMs, lastMs)
            : null;

    /// <summary>
    /// Lists when and why the schedule fires in [from, to). With <paramref name="includeSkipped"/> it also lists
    /// matching times at which it does not fire. A local time skipped by a clock change is listed at the change.
    /// </summary>
    public IEnumerable<Explanation> Explain(long fromMs, long toMs, bool includeSkipped)
    {
        fromMs = Math.Max(fromMs, _startMs);
        toMs = Math.Min(toMs, _endMs);
        return MergeExplanations(fromMs, toMs)
            .Select(row => row is { Fires: true, FireTimeMs: { } fireTime } && IsExcluded(fireTime, out _, out _)
                ? row with { Reason = Reason.Excluded, Fires = false }
                : ApplyCalendarMove(row))
            .Where(row => includeSkipped || row.Fires);
    }

    /// <summary>
    /// Lists the runs from a time on. They come from <see cref="TryGetNext"/>, with which the leader plans them, and
    /// <see cref="Explain"/> only adds the reasons.
    /// </summary>
    public IEnumerable<Explanation> ListRuns(long fromMs)
    {
        for (var ms = fromMs - Math.Max(1, FixedDelayMs); TryGetNext(ms, out ms);)
        {
            var row = ApplyCalendarMove(MergeExplanations(ms, ms + 1).First(static row => row.Fires));
            if (row.Fires)
            {
                yield return row;
            }
        }
    }

    /// <summary>
    /// Converts a local time to an instant. A local time skipped by a clock change maps to the time of the change. An
    /// ambiguous local time maps to the earlier instant.
    /// </summary>
    public long LocalToUnixMs(long localMs)
    {
        var local = FloorSeconds(localMs);
        var times = new ZonedTimes(new ListedTimes([local]), _zone, GapPolicy.NextValid, OverlapPolicy.First);
        var occurrence = times.NextAfter(-1);
        return occurrence == OccurrenceTimes.NoNextOccurrence
            ? localMs - (_zone.OffsetAt(local) * 1_000L)
            : occurrence + (localMs - (local * 1_000));
    }

    /// <summary>Converts a time to the schedule's time zone.</summary>
    public DateTimeOffset ToLocalTime(long occurrenceMs)
    {
        // Round to whole minutes: some historical offsets include seconds, which DateTimeOffset does not support.
        var offset = TimeSpan.FromMinutes(_zone.OffsetAt(FloorSeconds(occurrenceMs)) / 60);
        return DateTimeOffset.FromUnixTimeMilliseconds(occurrenceMs).ToOffset(offset);
    }

    /// <summary>The local date of a time, in days since 1970-01-01.</summary>
    public int GetLocalDay(long occurrenceMs) => EpochDays.FromSeconds(ToLocalSeconds(occurrenceMs));

    /// <summary>
    /// Returns an instant at or after the end of the local day. Near a clock change it may be later than the exact end.
    /// </summary>
    public long GetEndOfDayMs(int day)
    {
        var local = (long)(day + 1) * EpochDays.SecondsPerDay;
        var offset = int.MaxValue;
        for (var segment = _zone.SegmentAt(local - Limits.MaxUtcOffsetSeconds);
            segment < _zone.SegmentCount
                && (segment == 0 || _zone.SegmentStart(segment) <= local + Limits.MaxUtcOffsetSeconds);
            segment++)
        {
            offset = Math.Min(offset, _zone.SegmentOffset(segment));
        }

        return (local - offset) * 1_000;
    }

    // Samples the fire times of the first two days only, which suffices because a pattern's times of day repeat daily.
    private long? FindGapShorterThan(long intervalMs, Func<long, long> after)
    {
        var first = after(_startMs == long.MinValue ? -1 : _startMs - 1);
        var current = first;
        for (var i = 0;
            i < Limits.MaxIntervalSamples && current < _endMs && current - first <= Limits.IntervalSampleWindowMs;
            i++)
        {
            var next = after(current);
            if (next < _endMs && next - current < intervalMs)
            {
                return next - current;
            }

            current = next;
        }

        return null;
    }

    private long NextRuleMatchAfter(long occurrenceMs)
    {
        _stepBudget?.ConsumeSteps(_rules.Length);
        var first = OccurrenceTimes.NoNextOccurrence;
        foreach (var spec in _rules)
        {
            first = Math.Min(first, spec.NextAfter(occurrenceMs));
        }

        return first;
    }

    private long LastRuleMatchBefore(long occurrenceMs)
    {
        _stepBudget?.ConsumeSteps(_rules.Length);
        var last = OccurrenceTimes.NoPreviousOccurrence;
        foreach (var spec in _rules)
        {
            last = Math.Max(last, spec.PreviousBefore(occurrenceMs));
        }

        return last;
    }

    private bool IsExcluded(long occurrenceMs, out int firstDay, out int lastDay)
    {
        (firstDay, lastDay) = (0, 0);
        return (!_exclusions.IsEmpty && _exclusions.TryFindRange(GetLocalDay(occurrenceMs), out firstDay, out lastDay))
            || IsSkippedByCalendar(occurrenceMs, ref firstDay, ref lastDay);
    }

    private long ToLocalSeconds(long occurrenceMs)
    {
        var occurrence = FloorSeconds(occurrenceMs);
        return occurrence + _zone.OffsetAt(occurrence);
    }

    /// <summary>
    /// Returns an instant at or before the start of the local day. Near a clock change it may be earlier than the exact
    /// start.
    /// </summary>
    private long GetStartOfDayMs(int day)
    {
        var local = (long)day * EpochDays.SecondsPerDay;
        var offset = int.MinValue;
        for (var segment = _zone.SegmentAt(local - Limits.MaxUtcOffsetSeconds);
            segment < _zone.SegmentCount
                && (segment == 0 || _zone.SegmentStart(segment) <= local + Limits.MaxUtcOffsetSeconds);
            segment++)
        {
            offset = Math.Max(offset, _zone.SegmentOffset(segment));
        }

        return (local - offset) * 1_000;
    }

    /// <summary>
    /// Merges the rows of all rules in order. If several rules match the same instant, keeps one row, preferring one
    /// that fires.
    /// </summary>
    private IEnumerable<Explanation> MergeExplanations(long fromMs, long toMs)
    {
        var rows = new PriorityQueue<IEnumerator<Explanation>, (long, bool, long, bool, Reason)>();
        foreach (var spec in _rules)
        {
            EnqueueNextRow(rows, spec.Explain(fromMs, toMs).GetEnumerator());
        }

        Explanation? last = null;
        while (rows.TryDequeue(out var ruleRows, out _))
        {
            var row = ruleRows.Current;
            EnqueueNextRow(rows, ruleRows);
            if (last is not { } kept || row.FireTimeMs != kept.FireTimeMs
                || (row.FireTimeMs is null && row.LocalMs != kept.LocalMs))
            {
                yield return row;
                last = row;
            }
        }
    }

    private static void EnqueueNextRow(
        PriorityQueue<IEnumerator<Explanation>, (long, bool, long, bool, Reason)> rows,
        IEnumerator<Explanation> ruleRows)
    {
        if (!ruleRows.MoveNext())
        {
            ruleRows.Dispose();
            return;
        }

        var row = ruleRows.Current;
        var exists = row.FireTimeMs.HasValue;
        rows.Enqueue(ruleRows, (row.SortKeyMs, exists, exists ? 0 : row.LocalMs, !row.Fires, row.Reason));
    }

    private static long FloorSeconds(long milliseconds) =>
        milliseconds >= 0 ? milliseconds / 1_000 : -((999 - milliseconds) / 1_000);

    private static CalendarException TooManyExclusionsError() => new(
        CalendarError.BudgetExceeded,
        "exclude",
        0,
        "Too many dates are excluded: no fire time was found. Exclude fewer dates.");
}
