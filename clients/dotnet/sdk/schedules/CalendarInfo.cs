using System.Globalization;

namespace Sched.Sdk;

/// <summary>A calendar and its use.</summary>
public sealed class CalendarInfo
{
    private readonly V1.CalendarInfo _message;

    internal CalendarInfo(V1.CalendarInfo message) => _message = message;

    /// <summary>The calendar. In a list, its dates are omitted.</summary>
    public CalendarDefinition Definition => CalendarDefinition.Of(_message.Spec);

    /// <summary>The last of the dates; null if there is none.</summary>
    public DateOnly? LastDate =>
        _message.LastDate.Length == 0 ? null : DateOnly.Parse(_message.LastDate, CultureInfo.InvariantCulture);

    /// <summary>When the calendar last changed.</summary>
    public DateTimeOffset ChangedAt => _message.ChangedAt.ToDateTimeOffset();

    /// <summary>The number of schedules that use the calendar, including retained backfills.</summary>
    public int ScheduleCount => _message.ScheduleCount;

    /// <summary>The names of up to 20 of these schedules. Empty in a list.</summary>
    public IReadOnlyList<string> Schedules => _message.Schedules;
}

/// <summary>The result of putting a calendar.</summary>
public sealed class CalendarResult
{
    private readonly V1.PutCalendarResponse _message;

    internal CalendarResult(V1.PutCalendarResponse message)
    {
        _message = message;
        Changes = [.. message.Changes.Select(static change => new OccurrenceChange(change))];
    }

    /// <summary>Whether the calendar did not exist before.</summary>
    public bool IsCreated => _message.Created;

    /// <summary>Whether the calendar already had this content.</summary>
    public bool IsUnchanged => _message.Unchanged;

    /// <summary>For a preview, the first 100 changes in the next two years, one per schedule and day.</summary>
    public IReadOnlyList<OccurrenceChange> Changes { get; }

    /// <summary>The names of the schedules that had a future run, and have none with the new calendar.</summary>
    public IReadOnlyList<string> SchedulesWithoutRuns => _message.SchedulesWithoutRuns;

    /// <summary>Whether <see cref="Changes"/> or <see cref="SchedulesWithoutRuns"/> may be incomplete.</summary>
    public bool IsPartial => _message.IsPartial;
}

/// <summary>An occurrence whose time a calendar change affects.</summary>
public sealed class OccurrenceChange
{
    private readonly V1.OccurrenceChange _message;

    internal OccurrenceChange(V1.OccurrenceChange message) => _message = message;

    /// <summary>The schedule's name.</summary>
    public string Schedule => _message.Schedule;

    /// <summary>The unmoved time.</summary>
    public DateTimeOffset ScheduledFireTime => _message.ScheduledFireTime.ToDateTimeOffset();

    /// <summary>When it runs with the current calendar; null if it is skipped.</summary>
    public DateTimeOffset? Before => Messages.ToTime(_message.Before);

    /// <summary>When it would run with the new calendar; null if it would be skipped.</summary>
    public DateTimeOffset? After => Messages.ToTime(_message.After);
}
