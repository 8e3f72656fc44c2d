using Sched.Engine;
using Sched.Server.Membership;
using Sched.V1;

namespace Sched.Server.Queues;

/// <summary>
/// Reads per-period stats for a queue or namespace. The current hour and day are in memory; earlier periods are in the
/// store.
/// </summary>
internal sealed class StatsHistory(Replica node)
{
    public const long QuarterHourMs = 900_000;
    private const long HourMs = 4 * QuarterHourMs;
    private const long DayMs = 24 * HourMs;
    private const long MinuteMs = 60_000;

    /// <summary>The default and maximum number of periods of this length; null if the length is unsupported.</summary>
    public static (int Default, int Max)? GetPeriodCountLimits(long periodMs) => periodMs switch
    {
        RecentStats.SlotDurationMs => (60, RecentStats.MaxSlots),
        MinuteMs => (60, 60),
        QuarterHourMs => (96, 7 * 96),
        HourMs => (48, 7 * 24),
        DayMs => (35, 35),
        _ => null,
    };

    public async Task<GetStatsResponse> ReadPeriodsAsync(
        PeriodOwner kind, uint owner, long periodMs, int count, long epochUnixMs)
    {
        var last = node.Runtime.NowMs / periodMs;
        var first = Math.Max(0, last - count + 1);
        var records = await LoadPeriodStatsAsync(kind, owner, periodMs == DayMs ? DayMs : HourMs, first * periodMs);
        var response = new GetStatsResponse { From = Times.ToTimestamp(epochUnixMs, first * periodMs) };
        for (var period = first; period <= last; period++)
        {
            response.Periods.Add(periodMs == QuarterHourMs
                ? StatsMapper.ToMessage(records.GetValueOrDefault(period / PeriodStats.QuartersPerHour)
                    ?.Quarters[period % PeriodStats.QuartersPerHour] ?? default)
                : StatsMapper.ToMessage(records.GetValueOrDefault(period)?.Totals ?? default));
        }

        return response;
    }

    /// <summary>How many jobs a queue has started in the busiest hour and the busiest day of its last week.</summary>
    /// <param name="queue">The queue.</param>
    /// <param name="untilMs">Hours and days that end after this time are excluded.</param>
    public async Task<(long Hour, long Day)> GetPeakStartCountsAsync(uint queue, long untilMs)
    {
        return (await GetPeakAsync(HourMs), await GetPeakAsync(DayMs));

        async Task<long> GetPeakAsync(long periodMs)
        {
            var periods = await LoadPeriodStatsAsync(
                PeriodOwner.Queue, queue, periodMs, Math.Max(0, node.Runtime.NowMs - (7 * DayMs)));
            return periods.Where(period => (period.Key + 1) * periodMs <= untilMs)
                .Max(static period => (long?)period.Value.Totals.Counts.StartedAttempts) ?? 0;
        }
    }

    // Reads the stats of each period, keyed by hour or day index.
    private async Task<Dictionary<long, PeriodStats>> LoadPeriodStatsAsync(
        PeriodOwner kind, uint owner, long recordMs, long fromMs)
    {
        var (sinceMs, open) = node.Host.Read(engine =>
            (engine.Queues.GetStats(kind, owner).FirstSampleMs, engine.Queues.GetCurrentStatsPeriods(kind, owner)));
        var length = recordMs == DayMs ? PeriodLength.Day : PeriodLength.Hour;
        if (Array.Find(open, period => period.Key.PeriodLength == length) is not { ExpiresMs: > 0 } newest)
        {
            return [];
        }

        // Skip periods from before the queue was created, because a deleted queue may have had the same ID.
        var first = (int)(Math.Max(fromMs, sinceMs) / recordMs);
        var keys = Enumerable.Range(first, Math.Max(0, newest.Key.PeriodIndex - first))
            .Select(number => newest.Key with { PeriodIndex = number })
            .ToArray();
        var closed = await node.RecordReader.ReadPeriodStatsAsync(keys);
        return closed.Where(static period => period.ExpiresMs > 0)
            .Append(newest)
            .ToDictionary(
                static period => (long)period.Key.PeriodIndex,
                static period => PeriodStats.Decode(period.SerializedStats.Span));
    }
}
