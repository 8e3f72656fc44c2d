using System.Globalization;
using System.Reflection;
using Sched.Engine;
using Sched.Server.Requests;
using Sched.Server.Schedules;
using static Sched.Engine.Limits;
using CalendarLimits = Sched.Calendar.Limits;

namespace Sched.Tests.Docs;

/// <summary>Generates docs/reference/limits.md. It only selects the constants to show.</summary>
internal static class LimitReference
{
    private const long HourMs = 3_600_000;
    private const double YearMs = 365.25 * 24 * HourMs;

    private static readonly (long Size, string Name)[] TimeUnits =
        [(24 * HourMs, "day"), (HourMs, "hour"), (60_000, "minute"), (1_000, "second"), (1, "millisecond")];

    private static readonly (long Size, string Name)[] SizeUnits = [(1 << 20, "MiB"), (1 << 10, "KiB"), (1, "bytes")];

    private static readonly (string Heading, FieldInfo[] Constants)[] Sections =
    [
        ("Jobs", [
            .. InEngine(nameof(PayloadBytesMax), nameof(IdCharsMax), nameof(NameCharsMax)),
            .. In(typeof(FieldValidator), "MapEntriesMax", "MapBytesMax"),
            .. InEngine(
                nameof(ResultBytesMax), nameof(ErrorBytesMax), nameof(FollowUpPlainBytesMax), nameof(FollowUpBytesMax),
                nameof(DueMsMax), nameof(Priorities), nameof(PriorityDefault))]),
        ("Retries and timeouts", InEngine(
            nameof(MaxAttemptsDefault), nameof(MaxAttemptsMax), nameof(BackoffMsDefault), nameof(BackoffMsMaxDefault),
            nameof(DelaysMax), nameof(RunTimeoutMsMin), nameof(RunTimeoutMsMax), nameof(SnoozeMsMin),
            nameof(FreeReturnsMax))),
        ("Retention", InEngine(
            nameof(SuccessKeptHours), nameof(FailureKeptHours), nameof(KeptHoursMax), nameof(OutcomesKeptPerQueue),
            nameof(OutcomesKeptPerCluster), nameof(HistoryKeptMsMin), nameof(BulkOperationsKeptMs),
            nameof(VersionKeptMs), nameof(VersionBytes), nameof(VersionsPerJob), nameof(VersionsPerNamespaceDefault),
            nameof(AuditKeptMs), nameof(AuditRowsMax))),
        ("Requests", [
            .. InEngine(nameof(JobsPerSubmitMax), nameof(SubmitBytesMax)),
            .. In(typeof(FieldValidator), nameof(FieldValidator.MessageBytesMax)),
            .. In(typeof(RequestDefaults), "PageSizeDefault", nameof(RequestDefaults.PageSizeMax))]),
        ("Queues and workers", InEngine(
            nameof(RateMax), nameof(RatePeriodMsMax), nameof(QueuesPerSession), nameof(LeasesPerSession),
            nameof(SessionTtlMsDefault), nameof(SessionTtlMsMin), nameof(SessionTtlMsMax), nameof(PollTtlMsDefault),
            nameof(PollTtlMsMin), nameof(PollTtlMsMax))),
        ("Schedules", [
            .. In(typeof(ScheduleRequests), nameof(ScheduleRequests.NameCharsMax)),
            .. In(
                typeof(CalendarLimits), nameof(CalendarLimits.PatternCharactersMax), nameof(CalendarLimits.SpecsMax),
                nameof(CalendarLimits.ExclusionsMax), nameof(CalendarLimits.RRuleCountMax)),
            .. In(typeof(ScheduleTimesValidator), nameof(ScheduleTimesValidator.StepsMax)),
            .. InEngine(
                nameof(ScheduleIntervalMsDefault), nameof(RunsPerSchedule), nameof(WaitingPerSchedule),
                nameof(MissedMaxDefault), nameof(MissedMax), nameof(MisfireThresholdMsDefault),
                nameof(MisfireThresholdMsMin), nameof(MisfireThresholdMsMax), nameof(LateMsMin), nameof(LateMsMax),
                nameof(ChangesKeptMs), nameof(ChangesPerSchedule)),
            .. In(typeof(OccurrenceHistory), nameof(OccurrenceHistory.RecentMax))]),
        ("Calendars", InEngine(nameof(CalendarBytesMax), nameof(CalendarsPerNamespace), nameof(CalendarsMax))),
        ("Batches", InEngine(nameof(JobsPerBatch), nameof(BatchesPerNamespace), nameof(BatchesKeptPerNamespace))),
        ("Namespaces", InEngine(
            nameof(QueuesPerNamespaceDefault), nameof(SchedulesPerNamespaceDefault), nameof(PoliciesMax),
            nameof(BulkOperationsRunning))),
        ("Cluster", InEngine(
            nameof(JobsMax), nameof(SchedulesMax), nameof(QueuesMax), nameof(NamespacesMax), nameof(SessionsMax),
            nameof(TokensMax), nameof(TokensPerName), nameof(LoginsPerName))),
    ];

    public static ReferencePage Generate()
    {
        var page = new ReferencePage(
            "Limits and defaults",
            "engine/core/Limits.cs and the other constants that LimitReference.cs selects",
            "This page lists the built-in limits and defaults. They are not measured capacities: for those, see "
            + "[capacity planning](../operate/capacity-planning.md). Node settings are in the "
            + "[configuration reference](configuration.md).");
        foreach (var (heading, constants) in Sections)
        {
            page.Heading(2, heading);
            page.Table(
                ["Limit or default", "Value"],
                constants.Select(static constant => new[] { DocComments.Summary(constant), ValueOf(constant) }));
        }

        return page;
    }

    private static FieldInfo[] InEngine(params string[] names) => In(typeof(Limits), names);

    private static FieldInfo[] In(Type type, params string[] names) => Array.ConvertAll(
        names, name => type.GetField(name, DocComments.Static) ?? throw new MissingFieldException(type.Name, name));

    // By convention, a constant's name contains its unit.
    private static string ValueOf(FieldInfo constant)
    {
        var value = Convert.ToInt64(constant.GetRawConstantValue(), CultureInfo.InvariantCulture);
        return Has("Ms") ? Duration(value)
            : Has("Hours") ? Duration(value * HourMs)
            : Has("Bytes") ? InLargestUnit(value, SizeUnits)
            : Has("Char") ? $"{value:N0} characters"
            : $"{value:N0}";

        bool Has(string unit) => constant.Name.Contains(unit, StringComparison.Ordinal);
    }

    private static string Duration(long ms) => ms > 2 * YearMs
        ? $"{ms / YearMs:F1} years"
        : InLargestUnit(ms, TimeUnits) + (TimeUnits.Any(unit => unit.Size == ms) ? "" : "s");

    private static string InLargestUnit(long value, (long Size, string Name)[] units)
    {
        var (size, name) = units.First(unit => value % unit.Size == 0);
        return $"{value / size:N0} {name}";
    }
}
