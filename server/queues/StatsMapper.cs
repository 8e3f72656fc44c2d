using Google.Protobuf.WellKnownTypes;
using Sched.Engine;
using Sched.V1;

namespace Sched.Server.Queues;

/// <summary>Maps the engine's stats to API messages.</summary>
internal static class StatsMapper
{
    private const int Half = 50;
    private const int Most = 95;
    private const long UsPerMs = 1_000;

    public static V1.JobStats Of(in Engine.JobStats stats)
    {
        var message = Of(stats.Counts);
        message.Delay = DurationStatsOf(stats.StartDelays, 1);
        message.RunTime = DurationStatsOf(stats.RunTimesUs, UsPerMs);
        return message;
    }

    public static V1.JobStats Of(in WorkCounts counts) => new()
    {
        Started = counts.Started,
        Succeeded = counts.Succeeded,
        FailedAttempts = counts.Failed,
        Dead = counts.Dead,
        Expired = counts.Expired,
    };

    /// <summary>Converts an optional time; 0 means never.</summary>
    public static Timestamp? TimeOf(long epochUnixMs, long ms) => ms == 0 ? null : Times.ToTimestamp(epochUnixMs, ms);

    private static DurationStats? DurationStatsOf(in Histogram times, long unitsPerMs) =>
        times.Count == 0 ? null : new DurationStats
        {
            Mean = Times.ToDuration(times.Sum / times.Count / unitsPerMs),
            Median = Times.ToDuration(times.PercentileMs(Half)),
            P95 = Times.ToDuration(times.PercentileMs(Most)),
        };
}
