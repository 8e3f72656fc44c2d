using System.Runtime.InteropServices;
using System.Text;
using Google.Protobuf;
using Sched.Calendar;
using Sched.Engine;
using Sched.Leader;
using Sched.Server.Storage;
using Sched.Wire.Api;
using ScheduleSpec = Sched.V1.ScheduleSpec;

namespace Sched.Server.Schedules;

/// <summary>
/// Compiles stored schedule definitions for the leader and computes their fire times. Compiled definitions are cached,
/// because compiling is expensive and many schedules share the same timing rules. Not thread-safe.
/// </summary>
internal sealed class ScheduleCalendar(InstallTimeZoneData? own = null) : ICalendar
{
    private const int KnownMax = 10_000;

    // Limits on calendar search steps for a quick read (a few milliseconds) and for a normal read. The normal limit is
    // higher than the validation limit, because a schedule may have to catch up after a long outage.
    private const long QuickStepsMax = 5_000;
    private const long StepsMax = 4 * ScheduleTimesValidator.StepsMax;

    private static readonly byte[] ReportedQueue = Encoding.UTF8.GetBytes(PingQueue.Of(""));

    private readonly Dictionary<(string Owner, ByteString Times, long Calendar), Schedule> _known = [];
    private readonly Dictionary<long, BusinessCalendar> _calendars = [];

    private readonly InstalledZones _installed = new();
    private readonly StepBudget _budget = new(0);
    private ZoneData _zones = ZoneData.Embedded;

    public InstallTimeZoneData? DefaultZones => own;

    public bool IsOverBudget => _budget.Left == 0;

    public void Use(in ZoneFile zones)
    {
        var data = _installed.Of(in zones);
        if (data != _zones)
        {
            _known.Clear();
            _zones = data;
        }
    }

    public ISchedule Read(ReadOnlyMemory<byte> definition, bool isQuick = false, CalendarView? holidays = null)
    {
        _budget.Renew(isQuick ? QuickStepsMax : StepsMax);
        var times = TimesOf(definition);
        var schedule = _known.TryGetValue(("", times, holidays?.Revision ?? 0), out var known)
            ? known
            : Read(definition, times, holidays);
        return IsReported(definition) ? schedule with { EarlyMs = (long)PingQueue.Early.TotalMilliseconds } : schedule;
    }

    // Whether the schedule's job is external. Searches for the ping queue prefix first, to avoid parsing most
    // definitions.
    private static bool IsReported(ReadOnlyMemory<byte> definition) =>
        definition.Span.IndexOf(ReportedQueue) >= 0
        && PingQueue.ScheduleOf(ScheduleSpec.Parser.ParseFrom(definition.Span).Job?.Queue ?? "") is not null;

    // Extracts the serialized times field as a slice of the definition, without copying.
    private static ByteString TimesOf(ReadOnlyMemory<byte> definition)
    {
        var bytes = MemoryMarshal.TryGetArray(definition, out var own) ? own : definition.ToArray();
        using var input = new CodedInputStream(bytes.Array, bytes.Offset, bytes.Count);
        while (input.ReadTag() is > 0 and var tag)
        {
            if (WireFormat.GetTagFieldNumber(tag) == ScheduleSpec.TimesFieldNumber)
            {
                var length = input.ReadLength();
                return UnsafeByteOperations.UnsafeWrap(
                    bytes.AsMemory((int)input.Position - bytes.Offset, length));
            }

            input.SkipLastField();
        }

        return ByteString.Empty;
    }

    private Schedule Read(ReadOnlyMemory<byte> definition, ByteString times, CalendarView? holidays)
    {
        var stored = ScheduleSpec.Parser.ParseFrom(definition.Span);

        // A cron pattern with H (a hashed value) depends on the schedule's name, so include the name in the cache key.
        // Other schedules with the same timing rules share one entry.
        var dependsOnOwner = stored.Times.Cron.Any(static pattern => pattern.Contains('H', StringComparison.Ordinal));
        var owner = dependsOnOwner ? stored.Name : "";
        var revision = holidays?.Revision ?? 0;
        if (!_known.TryGetValue((owner, times, revision), out var schedule))
        {
            if (_known.Count == KnownMax || _calendars.Count > Engine.Limits.CalendarsMax)
            {
                _known.Clear();
                _calendars.Clear();
            }

            if (holidays is not null && !_calendars.ContainsKey(revision))
            {
                _calendars.Add(revision, CalendarCodec.Compile(holidays.Data));
            }

            schedule = new Schedule(ScheduleTimesReader.Read(
                stored, ZonesFor(stored.Times.TimeZone), _budget, _calendars.GetValueOrDefault(revision)));

            // Copy the key: a slice would keep the whole record in memory.
            _known.Add((owner, ByteString.CopyFrom(times.Span), revision), schedule);
        }

        return schedule;
    }

    // If the installed data lacks a zone that a schedule uses, fall back to the embedded data. Otherwise the schedule
    // would never fire.
    private ZoneData ZonesFor(string zone) =>
        zone.Length > 0 && !_zones.HasZone(zone) && ZoneData.Embedded.HasZone(zone) ? ZoneData.Embedded : _zones;

    private sealed record Schedule(CompiledSchedule Times) : ISchedule
    {
        public long EarlyMs { get; init; }

        public long FixedDelayMs => Times.FixedDelayMs;

        public bool TryNext(long afterMs, out long fireTimeMs) => Times.TryNext(afterMs, out fireTimeMs);

        public bool TryPrevious(long beforeMs, out long fireTimeMs) => Times.TryPrevious(beforeMs, out fireTimeMs);

        public long MovedTo(long fireTimeMs) => Times.MovedTo(fireTimeMs);

        // West of UTC, the first hours of 1970 fall on a local day in 1969. Day 0 leaves them out of the daily stats.
        public int DayOf(long ms) => Math.Max(0, Times.DayOf(ms));

        public long EndOfDay(int day) => Times.EndOfDay(day);

        public long? CountWithin(long firstMs, long lastMs) => Times.CountWithin(firstMs, lastMs);
    }
}
