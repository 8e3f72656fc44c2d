namespace Sched.Calendar;

/// <summary>
/// The local times of one period of an RRULE. The candidates are every time of day on every matching day, so each has
/// an index, and BYSETPOS selects among them without listing them.
/// </summary>
/// <param name="days">The matching days, in order.</param>
/// <param name="secondsOfDay">The times of day, in order.</param>
/// <param name="positions">BYSETPOS; empty selects all candidates.</param>
internal readonly ref struct RRulePeriod(ReadOnlySpan<int> days, int[] secondsOfDay, int[] positions)
{
    private readonly ReadOnlySpan<int> _days = days;

    public bool IsEmpty => !TryFindIndex(0, direction: 1, out _);

    private int CandidateCount => _days.Length * secondsOfDay.Length;

    /// <summary>Finds the nearest time at or after (direction 1), or at or before (-1) the given one.</summary>
    public bool TryFind(long local, int direction, out long found)
    {
        var from = direction > 0 ? CountCandidatesBefore(local) : CountCandidatesBefore(local + 1) - 1;
        var isFound = TryFindIndex(from, direction, out var index);
        var (day, time) = Math.DivRem(index, secondsOfDay.Length);
        found = isFound ? ((long)_days[day] * EpochDays.SecondsPerDay) + secondsOfDay[time] : 0;
        return isFound;
    }

    private bool TryFindIndex(int from, int direction, out int nearest)
    {
        nearest = from;
        if (from < 0 || from >= CandidateCount)
        {
            return false;
        }

        var isFound = positions.Length == 0;
        foreach (var position in positions)
        {
            var index = position > 0 ? position - 1 : CandidateCount + position;
            if (index >= 0 && index < CandidateCount && (index - from) * direction >= 0
                && (!isFound || (nearest - index) * direction > 0))
            {
                (nearest, isFound) = (index, true);
            }
        }

        return isFound;
    }

    private int CountCandidatesBefore(long local)
    {
        var (day, second) = Math.DivRem(local, EpochDays.SecondsPerDay);
        var dayIndex = _days.BinarySearch((int)day);
        if (dayIndex < 0)
        {
            return ~dayIndex * secondsOfDay.Length;
        }

        var timeIndex = secondsOfDay.AsSpan().BinarySearch((int)second);
        return (dayIndex * secondsOfDay.Length) + (timeIndex < 0 ? ~timeIndex : timeIndex);
    }
}
