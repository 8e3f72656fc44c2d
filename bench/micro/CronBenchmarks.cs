using BenchmarkDotNet.Attributes;
using Cronos;
using Sched.Calendar;

namespace Sched.Bench;

/// <summary>
/// Measures the nanoseconds to compute a cron pattern's next occurrence, from start times across a year. The baseline
/// is Cronos with the framework's time zones.
/// </summary>
[MemoryDiagnoser]
public class CronBenchmarks
{
    private const int Occurrences = 1_024;
    private const long YearStartMs = 1_767_225_600_000;
    private const long YearMs = 365L * 86_400_000;

    private readonly long[] _occurrencesMs = new long[Occurrences];
    private readonly DateTime[] _occurrences = new DateTime[Occurrences];
    private ZonedTimes _times = null!;
    private CronExpression _cronos = null!;
    private TimeZoneInfo _zone = null!;

    [Params(
        "* * * * *", "*/5 * * * *", "0 * * * *", "30 2 * * *", "0 9 * * 1-5", "0 0 1 * *", "0 0 L * *", "0 0 * * 5#2",
        "0 0 29 2 *")]
    public string Pattern { get; set; } = "";

    [Params("UTC", "America/New_York", "Europe/Berlin", "Australia/Lord_Howe")]
    public string Zone { get; set; } = "";

    [GlobalSetup]
    public void SetUp()
    {
        _times = new ZonedTimes(
            CronPattern.Parse(Pattern, default), ZoneData.Embedded.GetZone(Zone),
            GapPolicy.NextValid, OverlapPolicy.Auto);
        _cronos = CronExpression.Parse(Pattern);
        _zone = TimeZoneInfo.FindSystemTimeZoneById(Zone);
        var random = new Random(1);
        for (var i = 0; i < Occurrences; i++)
        {
            _occurrencesMs[i] = YearStartMs + random.NextInt64(YearMs);
            _occurrences[i] = DateTimeOffset.FromUnixTimeMilliseconds(_occurrencesMs[i]).UtcDateTime;
        }
    }

    [Benchmark(OperationsPerInvoke = Occurrences)]
    public long Next()
    {
        var sum = 0L;
        foreach (var occurrence in _occurrencesMs)
        {
            sum ^= _times.NextAfter(occurrence);
        }

        return sum;
    }

    [Benchmark(OperationsPerInvoke = Occurrences)]
    public long Previous()
    {
        var sum = 0L;
        foreach (var occurrence in _occurrencesMs)
        {
            sum ^= _times.PreviousBefore(occurrence);
        }

        return sum;
    }

    [Benchmark(OperationsPerInvoke = Occurrences, Baseline = true)]
    public long Cronos()
    {
        var sum = 0L;
        foreach (var occurrence in _occurrences)
        {
            sum ^= _cronos.GetNextOccurrence(occurrence, _zone)!.Value.Ticks;
        }

        return sum;
    }
}
