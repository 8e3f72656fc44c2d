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
    public CalendarView[] List() => [.. _calendars.All];

    /// <summary>Counts the schedules that use a calendar, and lists the IDs of the oldest.</summary>
    public (int Count, long[] Schedules) UsersOf(string space, string name, int listedMax) =>
        Find(space, name) is not null && _calendars.UsersOf(space, name) is var users
            ? (users.Count, [.. users.Take(listedMax)])
            : (0, []);

    /// <inheritdoc cref="CalendarHandler.Admit"/>
    public ResultCode Admit(PutCalendar put) => _handler.Admit(put);
}
