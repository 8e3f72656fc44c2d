using Sched.V1;

namespace Sched.Dashboard;

/// <summary>The finished and due job counts of a 15-minute bucket.</summary>
public readonly record struct ActivityBucket(long Good, long Bad, long Expired, long Due)
{
    public long Total => Good + Bad + Expired + Due;
}

/// <summary>15-minute buckets for the last 12 hours and the next 24.</summary>
public sealed class ActivityBuckets
{
    public const int Past = 48;
    public const int InAll = Past + (24 * 4);

    public static readonly TimeSpan Length = TimeSpan.FromMinutes(15);

    /// <param name="clock">The current time and the viewer's time zone.</param>
    /// <param name="stats">Finished jobs per 15 minutes.</param>
    /// <param name="forecast">Due jobs per minute.</param>
    public ActivityBuckets(Clock clock, GetStatsResponse stats, Forecast forecast)
    {
        var now = clock.Now.UtcTicks;
        From = clock.Local(new DateTimeOffset(now - (now % Length.Ticks) - ((Past - 1) * Length.Ticks), TimeSpan.Zero));
        foreach (var (i, period) in stats.Periods.Index())
        {
            if (IndexOf(stats.From.ToDateTimeOffset() + (i * Length)) is { } at)
            {
                All[at] = new ActivityBucket(period.Succeeded, period.Dead, period.Expired, 0);
            }
        }

        foreach (var (minute, due) in forecast.Due.Index())
        {
            if (IndexOf(forecast.From.ToDateTimeOffset().AddMinutes(minute)) is { } at)
            {
                All[at] = All[at] with { Due = All[at].Due + due };
            }
        }
    }

    /// <summary>The start of the first bucket, in the viewer's time zone.</summary>
    public DateTimeOffset From { get; }

    public ActivityBucket[] All { get; } = new ActivityBucket[InAll];

    public long Most => All.Max(static quarter => quarter.Total);

    public long Succeeded => All.Sum(static quarter => quarter.Good);

    /// <summary>The number of jobs that became dead or unknown.</summary>
    public long Dead => All.Sum(static quarter => quarter.Bad);

    public long Expired => All.Sum(static quarter => quarter.Expired);

    public long Due => All.Sum(static quarter => quarter.Due);

    /// <summary>The bucket with the most due jobs; null if there are none.</summary>
    public int? MostDue =>
        Due == 0 ? null : Array.FindIndex(All, quarter => quarter.Due == All.Max(static one => one.Due));

    /// <summary>The bucket with the most dead jobs; null if there are none.</summary>
    public int? MostBad =>
        Dead == 0 ? null : Array.FindIndex(All, quarter => quarter.Bad == All.Max(static one => one.Bad));

    public DateTimeOffset TimeOf(int quarter) => From + (quarter * Length);

    private int? IndexOf(DateTimeOffset time) =>
        (int)Math.Floor((time - From) / Length) is var at and >= 0 and < InAll ? at : null;
}
