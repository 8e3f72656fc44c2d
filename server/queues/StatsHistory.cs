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
    public const long QuarterMs = 900_000;
    private const long HourMs = 4 * QuarterMs;
    private const long DayMs = 24 * HourMs;
    private const long MinuteMs = 60_000;

    /// <summary>The default and maximum number of periods of this length; null if the length is unsupported.</summary>
    public static (int Default, int Max)? PeriodsOf(long periodMs) => periodMs switch
    {
        RecentStats.SlotMs => (60, RecentStats.SlotsMax),
        MinuteMs => (60, 60),
        QuarterMs => (96, 7 * 96),
        HourMs => (48, 7 * 24),
        DayMs => (35, 35),
        _ => null,
    };

    public async Task<GetStatsResponse> ReadAsync(
        PeriodOwner kind, uint owner, long periodMs, int count, long epochUnixMs)
    {
        var last = node.Runtime.NowMs / periodMs;
        var first = Math.Max(0, last - count + 1);
        var records = await FindAsync(kind, owner, periodMs == DayMs ? DayMs : HourMs, first * periodMs);
        var response = new GetStatsResponse { From = Times.ToTimestamp(epochUnixMs, first * periodMs) };
        for (var period = first; period <= last; period++)
        {
            response.Periods.Add(periodMs == QuarterMs
                ? StatsMapper.Of(records.GetValueOrDefault(period / PeriodStats.QuartersPerHour)
                    ?.Quarters[period % PeriodStats.QuartersPerHour] ?? default)
                : StatsMapper.Of(records.GetValueOrDefault(period)?.Sum ?? default));
        }

        return response;
    }

    /// <summary>How many jobs a queue has started in the busiest hour and the busiest day of its last week.</summary>
    /// <param name="queue">The queue.</param>
    /// <param name="untilMs">Hours and days that end after this time are excluded.</param>
    public async Task<(long Hour, long Day)> BusiestAsync(uint queue, long untilMs)
    {
        return (await MostAsync(HourMs), await MostAsync(DayMs));

        async Task<long> MostAsync(long periodMs)
        {
            var periods = await FindAsync(
                PeriodOwner.Queue, queue, periodMs, Math.Max(0, node.Runtime.NowMs - (7 * DayMs)));
            return periods.Where(period => (period.Key + 1) * periodMs <= untilMs)
                .Max(static period => (long?)period.Value.Sum.Counts.Started) ?? 0;
        }
    }

    // Reads the stats of each period, keyed by hour or day index.
    private async Task<Dictionary<long, PeriodStats>> FindAsync(
        PeriodOwner kind, uint owner, long recordMs, long fromMs)
    {
        var (sinceMs, open) = node.Host.Read(engine =>
            (engine.Queues.StatsOf(kind, owner).SinceMs, engine.Queues.OpenPeriodsOf(kind, owner)));
        var length = recordMs == DayMs ? PeriodLength.Day : PeriodLength.Hour;
        if (Array.Find(open, period => period.Key.Length == length) is not { ExpiresMs: > 0 } newest)
        {
            return [];
        }

        // Skip periods from before the queue was created, because a deleted queue may have had the same ID.
        var first = (int)(Math.Max(fromMs, sinceMs) / recordMs);
        var keys = Enumerable.Range(first, Math.Max(0, newest.Key.Number - first))
            .Select(number => newest.Key with { Number = number })
            .ToArray();
        var closed = await node.Readers.ReadPeriodsAsync(keys);
        return closed.Where(static period => period.ExpiresMs > 0)
            .Append(newest)
            .ToDictionary(
                static period => (long)period.Key.Number, static period => PeriodStats.Read(period.Data.Span));
    }
}
