using Sched.Calendar;

namespace Sched.Cli.Import;

/// <summary>Finds a pattern's shortest interval between runs, and whether clock changes affect its runs.</summary>
internal static class PatternTimes
{
    // Scan four years from 2026-01-01, because some patterns hit a clock change only in some years.
    private const long FromMs = 1_767_225_600_000;
    private const long ToMs = FromMs + (4L * 366 * 24 * 3_600_000);

    // The maximum number of occurrences to examine. Enough for ten years of a daily pattern, or two weeks of a
    // five-minute pattern.
    private const int MaxOccurrences = 5_000;
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    // The upper bound on the computed interval, because it is used as a job's start deadline, which cannot exceed a
    // year.
    private static readonly TimeSpan Year = TimeSpan.FromDays(365);

    /// <summary>The shortest time between two runs.</summary>
    public static TimeSpan ShortestGap(ScheduleDefinition definition)
    {
        var times = new CompiledSchedule(definition, ZoneData.Embedded);
        var shortest = Year;
        times.TryGetNext(FromMs, out var lastMs);
        for (var count = 1; count < MaxOccurrences && shortest > Minute
            && times.TryGetNext(lastMs, out var nextMs); count++)
        {
            var gap = TimeSpan.FromMilliseconds(nextMs - lastMs);
            shortest = gap < shortest ? gap : shortest;
            lastMs = nextMs;
        }

        return shortest;
    }

    /// <summary>
    /// Returns a warning, with a suggested setting, if DST changes would skip or repeat the pattern's runs under
    /// Kubernetes' rules. Patterns with a wildcard minute or hour, such as <c>*/5</c>, are not affected.
    /// </summary>
    public static IEnumerable<string> ClockChanges(string pattern, string zone)
    {
        string[] fields = pattern.Split(' ');
        if (fields.Length > 1 && (fields[0][0] == '*' || fields[1][0] == '*'))
        {
            yield break;
        }

        var definition =
            new ScheduleDefinition { Specs = [new CronSpec(pattern)], Zone = zone, DstGap = GapPolicy.Skip };
        var reasons = new CompiledSchedule(definition, ZoneData.Embedded).Explain(FromMs, ToMs, includeSkipped: true)
            .Select(static row => row.Reason).ToHashSet();
        if (reasons.Contains(Reason.OverlapSkipped))
        {
            yield return "as in Kubernetes, runs twice on a day when the clock goes back; to run once, set "
                + "dst_repeat: first";
        }

        if (reasons.Contains(Reason.GapSkipped))
        {
            yield return "as in Kubernetes, does not run on a day when the clock jumps over its time; to run after the "
                + "jump, set dst_gap: next-valid";
        }
    }
}
