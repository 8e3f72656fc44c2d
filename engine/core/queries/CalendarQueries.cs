namespace Sched.Engine;

/// <summary>Queries named calendars.</summary>
public sealed class CalendarQueries
{
    private readonly CalendarTable _calendars;
    private readonly CalendarHandler _handler;

    internal CalendarQueries(CalendarTable calendars, CalendarHandler handler) =>
        (_calendars, _handler) = (calendars, handler);

    public CalendarView? Find(string space, string name) => _calendars.Find(space, name);

    /// <summary>Lists the calendars of all namespaces, by namespace and name.</summary>
    public CalendarView[] List() => [.. _calendars.AllCalendars];

    /// <summary>Counts the schedules that use a calendar, and lists the IDs of the oldest.</summary>
    public (int Count, long[] Schedules) GetSchedulesUsing(string space, string name, int maxListed) =>
        Find(space, name) is not null && _calendars.GetScheduleSeqs(space, name) is var users
            ? (users.Count, [.. users.Take(maxListed)])
            : (0, []);

    /// <inheritdoc cref="CalendarHandler.ValidatePut"/>
    public ResultCode ValidatePut(PutCalendar put) => _handler.ValidatePut(put);
}
