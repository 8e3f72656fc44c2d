using Google.Protobuf.WellKnownTypes;
using Sched.V1;

namespace Sched.Dashboard;

/// <summary>A time range of the throughput chart.</summary>
/// <param name="Word">The value of the "range" query parameter.</param>
/// <param name="Text">The range in a sentence, after "the last".</param>
/// <param name="Period">The time that one bar covers.</param>
/// <param name="Count">The number of bars.</param>
public sealed record ThroughputRange(string Word, string Text, TimeSpan Period, int Count);

/// <summary>The job counts of a queue or namespace over the range that the URL selects.</summary>
public sealed class Throughput(ThroughputRange range, GetStatsResponse stats)
{
    private const string DefaultRange = "1h";

    public static IReadOnlyList<ThroughputRange> Ranges { get; } =
    [
        new("5m", "5 minutes", TimeSpan.FromSeconds(5), 60), new("1h", "hour", TimeSpan.FromMinutes(1), 60),
        new("6h", "6 hours", TimeSpan.FromMinutes(15), 24), new("24h", "24 hours", TimeSpan.FromMinutes(15), 96),
        new("7d", "7 days", TimeSpan.FromHours(1), 168),
    ];

    public ThroughputRange Range => range;

    /// <summary>The periods, oldest first. A new cluster has fewer than the range. The last is still open.</summary>
    public IReadOnlyList<JobStats> Periods => stats.Periods;

    public long Succeeded => Periods.Sum(static period => period.Succeeded);

    public long FailedAttempts => Periods.Sum(static period => period.FailedAttempts);

    public long Dead => Periods.Sum(static period => period.Dead);

    public bool HasGaps => stats.IncompletePeriods.Count > 0;

    /// <summary>The successes and the total length of the periods that are over and have all their data.</summary>
    public (long Succeeded, TimeSpan Time) Measured
    {
        get
        {
            JobStats[] whole = [.. Periods.SkipLast(1).Where((_, i) => !IsIncomplete(i))];
            return (whole.Sum(static period => period.Succeeded), whole.Length * range.Period);
        }
    }

    /// <summary>Reads the stats of a queue, or of the page's namespace if the queue name is empty.</summary>
    public static async Task<Throughput> ReadAsync(PageContext view, string queue = "")
    {
        var range = Ranges.FirstOrDefault(each => each.Word == view.Word("range"))
            ?? Ranges.First(static each => each.Word == DefaultRange);
        return new Throughput(range, await view.Queues.GetStatsAsync(new GetStatsRequest
        {
            Namespace = view.SpaceName,
            Queue = queue,
            Period = range.Period.ToDuration(),
            PeriodCount = range.Count,
        }));
    }

    public bool IsIncomplete(int period) => stats.IncompletePeriods.Contains(period);

    public DateTimeOffset StartOf(int period) => stats.From.ToDateTimeOffset() + (period * range.Period);
}
