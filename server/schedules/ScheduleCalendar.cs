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
/// because many schedules share the same timing rules. Not thread-safe.
/// </summary>
internal sealed class ScheduleCalendar(bool updatesTimeZones = false) : ICalendar
{
    private const int MaxCachedSchedules = 10_000;

    // Replaced definitions stay in the cache, and no quota counts them.
    private const long MaxCachedBytes = 32 << 20;

    // Upper estimates of what the cache keeps. An RRULE also keeps up to 1,000 times of day.
    private const int BytesPerEncodedByte = 4;
    private const int BytesPerRule = 512;
    private const int BytesPerRRule = 5 * 1_024;

    private static readonly byte[] PingQueuePrefix = Encoding.UTF8.GetBytes(PingQueue.Of(""));

    private readonly Dictionary<(string Owner, ByteString Times, long Calendar), Schedule> _compiledSchedules = [];
    private readonly Dictionary<long, BusinessCalendar> _calendarsByRevision = [];

    private readonly InstalledTimeZones _installedZones = new();
    private readonly StepBudget _stepBudget = new(0);
    private ZoneData _timeZoneData = ZoneData.Embedded;
    private long _cachedBytes;
    private long _maxSteps;

    public long UsedSteps => _maxSteps - _stepBudget.RemainingSteps;

    public InstallTimeZoneData? FindTimeZoneUpdate(in ZoneFile installed) =>
        updatesTimeZones ? InstalledTimeZones.FindUpdate(in installed) : null;

    public void SetTimeZoneData(in ZoneFile zones)
    {
        var data = _installedZones.GetZoneData(in zones);
        if (data != _timeZoneData)
        {
            ClearCache();
            _timeZoneData = data;
        }
    }

    public ISchedule ParseSchedule(
        ReadOnlyMemory<byte> definition, long maxSteps = long.MaxValue, CalendarView? holidays = null)
    {
        _maxSteps = maxSteps;
        _stepBudget.Reset(_maxSteps);
        var times = ExtractTimesField(definition);
        var schedule = _compiledSchedules.TryGetValue(("", times, holidays?.Revision ?? 0), out var known)
            ? known
            : ParseAndCompileSchedule(definition, times, holidays);
        return IsExternalJob(definition)
            ? schedule with { LeadTimeMs = (long)PingQueue.Early.TotalMilliseconds }
            : schedule;
    }

    // Whether the schedule's job is external. Searches for the ping queue prefix first, to avoid parsing most
    // definitions.
    private static bool IsExternalJob(ReadOnlyMemory<byte> definition) =>
        definition.Span.IndexOf(PingQueuePrefix) >= 0
        && PingQueue.ScheduleOf(ScheduleSpec.Parser.ParseFrom(definition.Span).Job?.Queue ?? "") is not null;

    // Extracts the serialized times field as a slice of the definition, without copying.
    private static ByteString ExtractTimesField(ReadOnlyMemory<byte> definition)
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

    private Schedule ParseAndCompileSchedule(ReadOnlyMemory<byte> definition, ByteString times, CalendarView? holidays)
    {
        var stored = ScheduleSpec.Parser.ParseFrom(definition.Span);

        // A cron pattern with H (a hashed value) depends on the schedule's name, so include the name in the cache key.
        // Other schedules with the same timing rules share one entry.
        var dependsOnOwner = stored.Times.Cron.Any(static pattern => pattern.Contains('H', StringComparison.Ordinal));
        var owner = dependsOnOwner ? stored.Name : "";
        var revision = holidays?.Revision ?? 0;
        if (!_compiledSchedules.TryGetValue((owner, times, revision), out var schedule))
        {
            if (_compiledSchedules.Count == MaxCachedSchedules || _cachedBytes > MaxCachedBytes
                || _calendarsByRevision.Count > Engine.Limits.MaxCalendars)
            {
                ClearCache();
            }

            if (holidays is not null && !_calendarsByRevision.ContainsKey(revision))
            {
                _calendarsByRevision.Add(revision, CalendarCodec.Compile(holidays.EncodedDays));
                _cachedBytes += BytesPerEncodedByte * holidays.EncodedDays.Length;
            }

            schedule = new Schedule(ScheduleTimesCompiler.Compile(
                stored, _timeZoneData, _stepBudget, _calendarsByRevision.GetValueOrDefault(revision)));

            // Copy the key: a slice would keep the whole record in memory.
            _compiledSchedules.Add((owner, ByteString.CopyFrom(times.Span), revision), schedule);
            _cachedBytes += (BytesPerEncodedByte * times.Length) + EstimateRuleBytes(stored.Times);
        }

        return schedule;
    }

    private static long EstimateRuleBytes(V1.ScheduleTimes times) =>
        (BytesPerRule * (times.Cron.Count + times.Every.Count + times.At.Count)) + (BytesPerRRule * times.Rrule.Count);

    private void ClearCache()
    {
        _compiledSchedules.Clear();
        _calendarsByRevision.Clear();
        _cachedBytes = 0;
    }

    private sealed record Schedule(CompiledSchedule Times) : ISchedule
    {
        public long LeadTimeMs { get; init; }

        public long FixedDelayMs => Times.FixedDelayMs;

        public bool TryGetNext(long afterMs, out long fireTimeMs) => Times.TryGetNext(afterMs, out fireTimeMs);

        public bool TryGetPrevious(long beforeMs, out long fireTimeMs) =>
            Times.TryGetPrevious(beforeMs, out fireTimeMs);

        public long GetMovedTimeMs(long fireTimeMs) => Times.GetMovedTimeMs(fireTimeMs);

        // West of UTC, the first hours of 1970 fall on a local day in 1969. Day 0 leaves them out of the daily stats.
        public int GetLocalDay(long ms) => Math.Max(0, Times.GetLocalDay(ms));

        public long GetEndOfDayMs(int day) => Times.GetEndOfDayMs(day);

        public long? CountOccurrences(long firstMs, long lastMs) => Times.CountOccurrences(firstMs, lastMs);
    }
}
