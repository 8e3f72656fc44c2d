namespace Sched.Engine;

/// <summary>Handles the commands for named calendars, and replans the schedules of a changed calendar.</summary>
internal sealed class CalendarHandler(ApplyContext entry, QueueTable queues, ScheduleTable schedules) : ITimedPart
{
    private const int WorkUnitsPerReplan = 4;

    // The number of schedules that a put replans immediately. Time advances replan the others.
    private const int MaxReplansPerPut = 256;

    public bool HasLeftoverWork => Calendars.HasOutdatedSchedules;

    public long NextDueMs => long.MaxValue;

    private CalendarTable Calendars => schedules.Calendars;

    public Result Put(PutCalendar put)
    {
        var code = ValidatePut(put);
        if (code == ResultCode.Done)
        {
            Calendars.Put(put, entry.ClockMs);
            entry.AddToResultsHash(ContentHash.HashBytes(put.Data.Span));
            for (var i = 0; i < MaxReplansPerPut && TryReplanNextSchedule(); i++)
            {
                entry.SpendWorkUnits(1);
            }
        }

        return Result.FromCode(code);
    }

    /// <summary>Checks whether a put would be accepted now. Has no side effects, so dry runs can use it.</summary>
    public ResultCode ValidatePut(PutCalendar put) =>
        !queues.TryFindNamespace(put.Namespace, out _) ? ResultCode.NamespaceNotFound
        : !CommandBounds.IsValid(put) ? ResultCode.OutOfBounds
        : Calendars.Find(put.Namespace, put.Name) is { } existing ? ValidateUpdate(put, existing)
        : put.Revision > 0 ? ResultCode.RevisionConflict
        : HasCapacity(ListInNamespace(put.Namespace).Length) ? ResultCode.Done
        : ResultCode.TooManyCalendars;

    public Result Delete(DeleteCalendar delete)
    {
        var code = !queues.TryFindNamespace(delete.Namespace, out _) ? ResultCode.NamespaceNotFound
            : Calendars.Find(delete.Namespace, delete.Name) is null ? ResultCode.CalendarNotFound
            : Calendars.GetScheduleSeqs(delete.Namespace, delete.Name).Count > 0 ? ResultCode.CalendarInUse
            : ResultCode.Done;
        if (code == ResultCode.Done)
        {
            Calendars.Remove(delete.Namespace, delete.Name);
        }

        return Result.FromCode(code);
    }

    /// <summary>Removes the calendars of a deleted namespace.</summary>
    public void RemoveAllInNamespace(string ns) =>
        Array.ForEach(ListInNamespace(ns), calendar => Calendars.Remove(ns, calendar.Name));

    public bool DoDueWork()
    {
        while (HasLeftoverWork && entry.TrySpendWorkUnits(WorkUnitsPerReplan))
        {
            TryReplanNextSchedule();
        }

        return !HasLeftoverWork;
    }

    // The content is compared first, so that a retry after a lost response succeeds.
    private static ResultCode ValidateUpdate(PutCalendar put, CalendarView existing) =>
        existing.EncodedDays.Span.SequenceEqual(put.Data.Span) ? ResultCode.Duplicate
        : put.Revision == 0 || put.Revision == existing.Revision ? ResultCode.Done
        : ResultCode.RevisionConflict;

    private bool HasCapacity(int countInNamespace) => countInNamespace < Limits.MaxCalendarsPerNamespace
        && SharedCapacity.AllowsWithReserve(entry.Rules, Limits.MaxCalendars, Calendars.Count, countInNamespace);

    private CalendarView[] ListInNamespace(string ns) =>
        [.. Calendars.AllCalendars.Where(each => each.Namespace == ns)];

    private bool TryReplanNextSchedule()
    {
        if (!Calendars.TryTakeScheduleToReplan(out var schedule))
        {
            return false;
        }

        var isKnown = schedules.TryGetSlot(schedule, out var slot);
        Invariant.Holds(isKnown);
        ref var row = ref schedules[slot];
        if (row.IsBackfill)
        {
            return true;
        }

        // The change may give a completed schedule new occurrences, but not in the past.
        if (row is { IsExhausted: true, ArmedCount: 0, CalendarMovesRuns: false })
        {
            row.PlannedUntilMs = Math.Max(row.PlannedUntilMs, entry.RequestTimeMs);
        }

        schedules.DisarmOccurrences(slot);
        row.IsExhausted = row.HasReachedRunLimit;
        schedules.UnplannedSchedules.UpdateMembership(ref row);
        return true;
    }
}
