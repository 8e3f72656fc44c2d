namespace Sched.Engine;

/// <summary>Creates or replaces a named calendar. The schedules that use it are replanned.</summary>
/// <param name="Namespace">The namespace.</param>
/// <param name="Name">The name, unique in the namespace.</param>
/// <param name="Data">The encoded non-business days. The leader interprets them; they are opaque to the engine.</param>
public sealed record PutCalendar(string Namespace, string Name, ReadOnlyMemory<byte> Data) : Command
{
    /// <summary>The last listed date, in days since 1970-01-01; 0 if the calendar has only a weekend.</summary>
    public int LastDay { get; init; }

    /// <summary>The expected <see cref="CalendarView.Revision"/>: 0 for any, and -1 for a new calendar.</summary>
    public long Revision { get; init; }

    internal override Result Apply(JobEngine engine) => engine.CalendarHandler.Put(this);

    internal override AuditRow CreateAuditRow(Result result, AuditSetting[]? before) =>
        new(AuditAction.PutCalendar, Namespace, [Name]);
}

/// <summary>Deletes a calendar that no schedule uses.</summary>
public sealed record DeleteCalendar(string Namespace, string Name) : Command
{
    internal override Result Apply(JobEngine engine) => engine.CalendarHandler.Delete(this);

    internal override AuditRow CreateAuditRow(Result result, AuditSetting[]? before) =>
        new(AuditAction.DeleteCalendar, Namespace, [Name]);
}

/// <summary>The part of a <see cref="ScheduleStep"/> that concerns the schedule's calendar.</summary>
/// <param name="CalendarRevision">The <see cref="CalendarView.Revision"/> that the step was computed from.</param>
public sealed record CalendarPlan(long CalendarRevision)
{
    /// <summary>
    /// If the schedule moves occurrences, the outcome of <see cref="ScheduleStep.Skipped"/>. It depends on the moved
    /// times, which only the leader knows. None for occurrences that precede the definition and have no outcome.
    /// </summary>
    public ScheduleOutcome SkippedOutcome { get; init; }

    /// <summary>
    /// For each of the step's occurrences, the other occurrences that land on the same time. A missing item, or a count
    /// of 0, means none.
    /// </summary>
    public SkippedOccurrences[] MergedOccurrences { get; init; } = [];
}

/// <summary>A named calendar.</summary>
/// <param name="Namespace">The namespace.</param>
/// <param name="Name">The name.</param>
/// <param name="Revision">Identifies this content among all calendars that the cluster has ever had.</param>
/// <param name="EncodedDays">See <see cref="PutCalendar.Data"/>.</param>
/// <param name="LastListedUnixDay">See <see cref="PutCalendar.LastDay"/>.</param>
/// <param name="UpdatedAtMs">When the calendar was last put.</param>
public sealed record CalendarView(
    string Namespace, string Name, long Revision, ReadOnlyMemory<byte> EncodedDays, int LastListedUnixDay,
    long UpdatedAtMs);
