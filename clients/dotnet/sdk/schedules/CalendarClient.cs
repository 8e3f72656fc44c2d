using V1Schedules = Sched.V1.ScheduleService.ScheduleServiceClient;

namespace Sched.Sdk;

/// <summary>
/// Manages the calendars that schedules use to skip or move runs on non-business days. Get it from
/// <see cref="SchedClient.Calendars"/>.
/// </summary>
public sealed class CalendarClient
{
    private readonly ClientCore _core;
    private readonly string _namespace;

    internal CalendarClient(ClientCore core, string namespaceName)
    {
        _core = core;
        _namespace = namespaceName;
    }

    /// <summary>Creates or replaces a calendar, and replans the schedules that use it. Idempotent.</summary>
    /// <param name="calendar">The complete calendar.</param>
    /// <param name="cancellationToken">Cancels the request. The calendar may still be changed.</param>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.InvalidField"/>; <see cref="ErrorReasons.LimitReached"/>.
    /// </exception>
    public Task<CalendarResult> PutAsync(CalendarDefinition calendar, CancellationToken cancellationToken = default) =>
        SendAsync(calendar, validateOnly: false, cancellationToken);

    /// <summary>Validates a calendar and reports which occurrences it would move. Changes nothing.</summary>
    /// <param name="calendar">The complete calendar.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    public Task<CalendarResult> PreviewAsync(
        CalendarDefinition calendar, CancellationToken cancellationToken = default) =>
        SendAsync(calendar, validateOnly: true, cancellationToken);

    /// <summary>Reads a calendar.</summary>
    /// <param name="name">The calendar's name.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <exception cref="SchedException"><see cref="ErrorReasons.CalendarNotFound"/>.</exception>
    public Task<CalendarInfo> GetAsync(string name, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var request = new V1.CalendarRequest { Namespace = _namespace, Name = name };
        return _core.CallAsync(
            (invoker, options) => new V1Schedules(invoker).GetCalendarAsync(request, options),
            static calendar => new CalendarInfo(calendar),
            cancellationToken);
    }

    /// <summary>Lists the namespace's calendars by name, without their dates.</summary>
    /// <param name="cancellationToken">Cancels the request.</param>
    public Task<IReadOnlyList<CalendarInfo>> ListAsync(CancellationToken cancellationToken = default)
    {
        var request = new V1.ListCalendarsRequest { Namespace = _namespace };
        return _core.CallAsync(
            (invoker, options) => new V1Schedules(invoker).ListCalendarsAsync(request, options),
            static IReadOnlyList<CalendarInfo> (list) => [.. list.Calendars.Select(each => new CalendarInfo(each))],
            cancellationToken);
    }

    /// <summary>Deletes a calendar that no schedule uses.</summary>
    /// <param name="name">The calendar's name.</param>
    /// <param name="cancellationToken">Cancels the request. The calendar may still be deleted.</param>
    /// <returns>False if there was no such calendar.</returns>
    /// <exception cref="SchedException"><see cref="ErrorReasons.CalendarInUse"/>.</exception>
    public Task<bool> DeleteAsync(string name, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var request = new V1.CalendarRequest { Namespace = _namespace, Name = name };
        return _core.CallAsync(
            (invoker, options) => new V1Schedules(invoker).DeleteCalendarAsync(request, options),
            static response => response.Existed,
            cancellationToken);
    }

    private Task<CalendarResult> SendAsync(
        CalendarDefinition calendar, bool validateOnly, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(calendar);
        var request = new V1.PutCalendarRequest
        {
            Namespace = _namespace,
            Calendar = calendar.ToProto(),
            ValidateOnly = validateOnly,
        };
        return _core.CallAsync(
            (invoker, options) => new V1Schedules(invoker).PutCalendarAsync(request, options),
            static response => new CalendarResult(response),
            cancellationToken);
    }
}
