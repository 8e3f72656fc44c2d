using Sched.Engine;

namespace Sched.Leader;

/// <summary>Parses schedule definitions, which the engine stores as bytes, and computes fire times.</summary>
public interface ICalendar
{
    /// <summary>
    /// The time zone data that the leader installs if the cluster has none yet, or null to install nothing.
    /// </summary>
    InstallTimeZoneData? DefaultTimeZoneData { get; }

    /// <summary>Sets the time zone data used to parse definitions from now on.</summary>
    void SetTimeZoneData(in ZoneFile zones);

    /// <summary>
    /// True if the last call was aborted because computing the schedule's fire times exceeded the work limit.
    /// </summary>
    bool IsOverBudget { get; }

    /// <summary>The work since the last schedule began to be parsed, in steps of about a microsecond.</summary>
    long UsedSteps => 0;

    /// <summary>
    /// Parses a definition. The returned schedule is valid until the next call. If the definition is invalid, either
    /// this method or the schedule's methods throw.
    /// </summary>
    /// <param name="isQuick">Abort if the schedule is unusually expensive to compute.</param>
    /// <param name="holidays">The named calendar that the definition refers to; null for none.</param>
    ISchedule ParseSchedule(ReadOnlyMemory<byte> definition, bool isQuick = false, CalendarView? holidays = null);
}
