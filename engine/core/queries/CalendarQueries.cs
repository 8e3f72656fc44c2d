namespace Sched.Engine;

/// <summary>Queries named calendars.</summary>
public sealed class CalendarQueries
{
    private readonly CalendarTable _calendars;
    private readonly CalendarHandler _handler;

    internal CalendarQueries(CalendarTable calendars, CalendarHandler handler) =>
        (_calendars, _handler) = (calendars, handler);

    public CalendarView? Find(string ns, string name) => _calendars.Find(ns, name);

    /// <summary>Lists the calendars of all namespaces, by namespace and name.</summary>
    public CalendarView[] List() => [.. _calendars.AllCalendars];

    /// <summary>Counts the schedules that use a calendar, and lists the IDs of the oldest.</summary>
    public (int Count, long[] Schedules) GetSchedulesUsing(string ns, string name, int maxListed) =>
        Find(ns, name) is not null && _calendars.GetScheduleSeqs(ns, name) is var users
            ? (users.Count, [.. users.Take(maxListed)])
            : (0, []);

    /// <inheritdoc cref="CalendarHandler.ValidatePut"/>
    public ResultCode ValidatePut(PutCalendar put) => _handler.ValidatePut(put);
}
