namespace Sched.Engine;

/// <summary>Finds the schedules whose occurrences the leader must plan.</summary>
public sealed class PlanningQueries
{
    // The number of schedules scanned per acquisition of the engine's lock. Scanning this many takes a few tens of
    // microseconds.
    private const int SlotsPerScan = 4_096;

    private readonly ScheduleTable _schedules;
    private readonly ZoneTable _zones;

    internal PlanningQueries(ScheduleTable schedules, ZoneTable zones) => (_schedules, _zones) = (schedules, zones);

    public ZoneFile Zones => _zones.File;

    /// <summary>Lists schedules that need more occurrences planned, most urgent first.</summary>
    /// <param name="countMax">The maximum number of schedules to list.</param>
    /// <param name="except">Schedules to skip; null for none.</param>
    /// <param name="unarmedOnly">Whether to list only schedules that have no planned occurrence left.</param>
    /// <param name="bytesMax">Stops when the total job payload size reaches this limit.</param>
    public IReadOnlyList<PlanningRequest> ListUnplanned(
        int countMax, IReadOnlySet<long>? except = null, bool unarmedOnly = false, long bytesMax = long.MaxValue)
    {
        var (result, unplanned) = (new List<PlanningRequest>(), _schedules.Unplanned);
        for (var armed = 0; armed < (unarmedOnly ? 1 : ScheduleTable.OccurrencesAhead); armed++)
        {
            var schedule = unplanned.Next(armed, 0);
            for (; schedule != 0 && result.Count < countMax && bytesMax > 0; schedule = unplanned.Next(armed, schedule))
            {
                if (except is null || !except.Contains(schedule))
                {
                    result.Add(RequestFor(schedule, armed));
                    bytesMax -= result[^1].BytesMax;
                }
            }
        }

        return result;
    }

    /// <summary>
    /// Lists schedules whose armed occurrences were computed with older time zone data, starting at a slot.
    /// </summary>
    /// <returns>The schedules, and the position to continue from; -1 at the end.</returns>
    public (IReadOnlyList<PlanningRequest> Schedules, int Next) ListOutdated(int fromSlot, int countMax)
    {
        var outdated = new List<PlanningRequest>();
        var end = Math.Min(fromSlot + SlotsPerScan, _schedules.SlotCount);
        foreach (var slot in _schedules.Between(fromSlot, end))
        {
            if (outdated.Count == countMax)
            {
                return (outdated, slot);
            }

            ref readonly var row = ref _schedules.Peek(slot);
            if (row.First.Seq != 0 && row.Zones != _zones.File.Number)
            {
                // With the new time zone data, the next occurrence may be earlier than the armed one, so replan from
                // the current time.
                var afterMs = row.ArmedAfterMs(_schedules.History.OpenAfterMs(in row));
                outdated.Add(RequestOf(in row, afterMs, armed: 0) with { ReplacesMs = row.First.FireTimeMs });
            }
        }

        return (outdated, end < _schedules.SlotCount ? end : -1);
    }

    private PlanningRequest RequestFor(long schedule, int armed)
    {
        var isKnown = _schedules.TryGetSlot(schedule, out var slot);
        Invariant.Holds(isKnown);
        ref readonly var row = ref _schedules.Peek(slot);
        return RequestOf(in row, row.PlannedUntilMs, armed);
    }

    private PlanningRequest RequestOf(in ScheduleRow row, long afterMs, int armed) => new(
        row.Seq, row.Revision, afterMs, row.PausedUntilMs, ScheduleTable.OccurrencesAhead - armed, row.IsBackfill)
    {
        MissedDueMs = _schedules.History.Of(in row).MissedDueMs,
        FinishedMs = _schedules.History.Of(in row).FinishedMs,
        Calendar = _schedules.Calendars.Of(in row),
        MovedAfterMs = row.MovesOccurrences ? _schedules.Calendars[row.Seq].MovedAfterMs : null,
        IsFirstDefinition = row.MovesOccurrences && _schedules.Calendars[row.Seq].IsFirstDefinition,
        SplitMs = row.MovesOccurrences ? _schedules.Calendars[row.Seq].SplitMs : null,
        IsPaused = row.IsPaused,
        BytesMax = 1L << row.Terms.SizeClass,
        FiredRanges = _schedules.FiredRanges.Of(row.Seq, afterMs),
    };
}
