namespace Sched.Engine;

/// <summary>Finds the schedules whose occurrences the leader must plan.</summary>
public sealed class PlanningQueries
{
    // The number of schedules scanned per acquisition of the engine's lock. Scanning this many takes a few tens of
    // microseconds.
    private const int MaxSlotsPerScan = 4_096;

    private readonly ScheduleTable _schedules;
    private readonly TimeZoneTable _timeZones;

    internal PlanningQueries(ScheduleTable schedules, TimeZoneTable zones) =>
        (_schedules, _timeZones) = (schedules, zones);

    public ZoneFile TimeZoneData => _timeZones.InstalledFile;

    /// <summary>Whether schedules are due that the engine has yet to fire.</summary>
    public bool IsFiring => _schedules.Timers.FiredTimers.Count > 0;

    /// <summary>Whether any schedule has its next occurrence armed, and needs the one after that.</summary>
    public bool HasSchedulesToTopUp => _schedules.UnplannedSchedules.FindNextScheduleId(armedCount: 1, 0) != 0;

    /// <summary>Lists schedules that need more occurrences planned, most urgent first.</summary>
    /// <param name="maxCount">The maximum number of schedules to list.</param>
    /// <param name="except">Schedules to skip; null for none.</param>
    /// <param name="unarmedOnly">Whether to list only schedules that have no planned occurrence left.</param>
    /// <param name="maxBytes">Stops when the total job payload size reaches this limit.</param>
    /// <param name="mayPlan">Takes a schedule's ID and its namespace's number. Null allows all.</param>
    public IReadOnlyList<PlanningRequest> ListUnplanned(
        int maxCount, IReadOnlySet<long>? except = null, bool unarmedOnly = false, long maxBytes = long.MaxValue,
        Func<long, uint, bool>? mayPlan = null)
    {
        var (result, unplanned) = (new List<PlanningRequest>(), _schedules.UnplannedSchedules);
        for (var armedCount = 0; armedCount < (unarmedOnly ? 1 : ScheduleTable.MaxArmedOccurrences); armedCount++)
        {
            var schedule = unplanned.FindNextScheduleId(armedCount, 0);
            for (; schedule != 0 && result.Count < maxCount && maxBytes > 0;
                schedule = unplanned.FindNextScheduleId(armedCount, schedule))
            {
                if (except?.Contains(schedule) != true && mayPlan?.Invoke(schedule, GetNamespace(schedule)) != false)
                {
                    result.Add(CreateRequestForSchedule(schedule, armedCount));
                    maxBytes -= result[^1].MaxPayloadBytes;
                }
            }
        }

        return result;
    }

    /// <summary>
    /// Lists schedules whose armed occurrences were computed with older time zone data, starting at a slot.
    /// </summary>
    /// <returns>The schedules, and the position to continue from; -1 at the end.</returns>
    public (IReadOnlyList<PlanningRequest> Schedules, int Next) ListWithStaleTimeZoneData(int fromSlot, int maxCount)
    {
        var outdated = new List<PlanningRequest>();
        var end = Math.Min(fromSlot + MaxSlotsPerScan, _schedules.SlotCount);
        foreach (var slot in _schedules.ListUsedSlots(fromSlot, end))
        {
            if (outdated.Count == maxCount)
            {
                return (outdated, slot);
            }

            ref readonly var row = ref _schedules.PeekRow(slot);
            if (row.FirstArmed.RunSeq != 0 && row.TimeZoneVersion != _timeZones.InstalledFile.InstallCount)
            {
                // With the new time zone data, the next occurrence may be earlier than the armed one, so replan from
                // the current time.
                var afterMs = row.GetReplanFromMs(_schedules.History.GetReplanAfterMs(in row));
                var request = CreateRequest(in row, afterMs, armedCount: 0);
                outdated.Add(request with { ReplacedFireTimeMs = row.FirstArmed.FireTimeMs });
            }
        }

        return (outdated, end < _schedules.SlotCount ? end : -1);
    }

    private uint GetNamespace(long schedule) =>
        _schedules.TryGetSlot(schedule, out var slot) ? _schedules.PeekRow(slot).NamespaceId : 0;

    private PlanningRequest CreateRequestForSchedule(long schedule, int armedCount)
    {
        var isKnown = _schedules.TryGetSlot(schedule, out var slot);
        Invariant.Holds(isKnown);
        ref readonly var row = ref _schedules.PeekRow(slot);
        return CreateRequest(in row, row.PlannedUntilMs, armedCount);
    }

    private PlanningRequest CreateRequest(in ScheduleRow row, long afterMs, int armedCount) => new(
        row.ScheduleId, row.Revision, afterMs, row.PausedUntilMs, ScheduleTable.MaxArmedOccurrences - armedCount,
        row.IsBackfill)
    {
        NamespaceNumber = row.NamespaceId,
        LastCatchUpDueMs = _schedules.History.GetHistory(in row).LastCatchUpDueMs,
        LastRunFinishedAtMs = _schedules.History.GetHistory(in row).LastFinishedMs,
        Calendar = _schedules.Calendars.FindForSchedule(in row),
        MovedOccurrenceCutoffMs =
            row.CalendarMovesRuns ? _schedules.Calendars[row.ScheduleId].MovedOccurrenceCutoffMs : null,
        IsFirstDefinition = row.CalendarMovesRuns && _schedules.Calendars[row.ScheduleId].IsFirstDefinition,
        MergeBoundaryMs = row.CalendarMovesRuns ? _schedules.Calendars[row.ScheduleId].MergeBoundaryMs : null,
        IsPaused = row.IsPaused,
        MaxPayloadBytes = 1L << row.Terms.SizeBytesLog2,
        FiredRanges = _schedules.FiredRanges.ListRangesAfter(row.ScheduleId, afterMs),
    };
}
