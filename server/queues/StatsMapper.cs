using Google.Protobuf.WellKnownTypes;
using Sched.Engine;
using Sched.V1;

namespace Sched.Server.Queues;

/// <summary>Maps the engine's stats to API messages.</summary>
internal static class StatsMapper
{
    private const int MedianPercentile = 50;
    private const int TailPercentile = 95;
    private const long UsPerMs = 1_000;

    public static V1.JobStats ToMessage(in Engine.JobStats stats)
    {
        var message = ToMessage(stats.Counts);
        message.Delay = ToDurationStats(stats.StartDelays, 1);
        message.RunTime = ToDurationStats(stats.RunTimesUs, UsPerMs);
        return message;
    }

    public static V1.JobStats ToMessage(in WorkCounts counts) => new()
    {
        Started = counts.StartedAttempts,
        Succeeded = counts.Succeeded,
        FailedAttempts = counts.FailedAttempts,
        Dead = counts.Dead,
        Expired = counts.Expired,
    };

    /// <summary>Converts an optional time; 0 means never.</summary>
    public static Timestamp? ToOptionalTimestamp(long epochUnixMs, long ms) =>
        ms == 0 ? null : Times.ToTimestamp(epochUnixMs, ms);

    private static DurationStats? ToDurationStats(in Histogram times, long unitsPerMs) =>
        times.SampleCount == 0 ? null : new DurationStats
        {
            Mean = Times.ToDuration(times.DurationSum / times.SampleCount / unitsPerMs),
            Median = Times.ToDuration(times.GetPercentileMs(MedianPercentile)),
            P95 = Times.ToDuration(times.GetPercentileMs(TailPercentile)),
        };
}
