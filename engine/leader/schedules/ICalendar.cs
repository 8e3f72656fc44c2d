using Sched.Engine;

namespace Sched.Leader;

/// <summary>Parses schedule definitions, which the engine stores as bytes, and computes fire times.</summary>
public interface ICalendar
{
    /// <summary>The time zone data that a new leader installs in place of the given data; null to keep that.</summary>
    InstallTimeZoneData? FindTimeZoneUpdate(in ZoneFile installed) => null;

    /// <summary>Sets the time zone data used to parse definitions from now on.</summary>
    void SetTimeZoneData(in ZoneFile zones);

    /// <summary>The work since the last schedule began to be parsed, in steps of up to a microsecond.</summary>
    long UsedSteps => 0;

    /// <summary>
    /// Parses a definition. The returned schedule is valid until the next call. If the definition is invalid, either
    /// this method or the schedule's methods throw.
    /// </summary>
    /// <param name="maxSteps">The methods throw once <see cref="UsedSteps"/> reaches this limit.</param>
    /// <param name="holidays">The named calendar that the definition refers to; null for none.</param>
    ISchedule ParseSchedule(
        ReadOnlyMemory<byte> definition, long maxSteps = long.MaxValue, CalendarView? holidays = null);
}
