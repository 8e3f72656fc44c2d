namespace Sched.Calendar;

/// <summary>Local dates on which a schedule does not fire, as ranges that neither overlap nor touch.</summary>
internal sealed class Exclusions
{
    private readonly int[] _rangeFirstDays;
    private readonly int[] _rangeLastDays;

    public Exclusions(IEnumerable<DateRange> ranges)
    {
        var merged = new List<DateRange>();
        foreach (var range in ranges.OrderBy(static range => range.FirstDay))
        {
            if (merged.Count > 0 && range.FirstDay <= merged[^1].LastDay + 1)
            {
                merged[^1] = merged[^1] with { LastDay = Math.Max(merged[^1].LastDay, range.LastDay) };
            }
            else
            {
                merged.Add(range);
            }
        }

        _rangeFirstDays = [.. merged.Select(static range => range.FirstDay)];
        _rangeLastDays = [.. merged.Select(static range => range.LastDay)];
    }

    public bool IsEmpty => _rangeFirstDays.Length == 0;

    /// <summary>Finds the range that contains a local day.</summary>
    public bool TryFindRange(int day, out int firstDay, out int lastDay)
    {
        var index = Array.BinarySearch(_rangeFirstDays, day);
        index = index < 0 ? ~index - 1 : index;
        (firstDay, lastDay) = index < 0 ? (0, -1) : (_rangeFirstDays[index], _rangeLastDays[index]);
        return index >= 0 && day <= lastDay;
    }
}
