namespace Sched.Calendar;

/// <summary>Every n days at fixed local times. Counts calendar days, not periods of 24 hours.</summary>
internal sealed class DayIntervals : LocalTimes
{
    private readonly int _days;
    private readonly int _phase;
    private readonly int[] _seconds;

    /// <param name="days">The interval in days, at least 1.</param>
    /// <param name="anchorDay">Any day on which the rule fires, in days since 1970-01-01.</param>
    /// <param name="seconds">The times of day, in seconds since midnight.</param>
    public DayIntervals(int days, int anchorDay, IEnumerable<int> seconds)
    {
        _days = days;
        _phase = ((anchorDay % days) + days) % days;
        _seconds = [.. seconds.Distinct().Order()];
    }

    public override bool IsIntervalLike => false;

    public override long AtOrAfter(long local)
    {
        var day = EpochDays.DayOf(Math.Max(0, local));
        var matchingDay = day + ((_phase - (day % _days) + _days) % _days);
        if (matchingDay == day)
        {
            foreach (var second in _seconds)
            {
                if (At(day, second) >= local)
                {
                    return WithinRange(At(day, second));
                }
            }

            matchingDay += _days;
        }

        return WithinRange(At(matchingDay, _seconds[0]));
    }

    public override long AtOrBefore(long local)
    {
        if (local < 0)
        {
            return NoneBefore;
        }

        local = Math.Min(local, Limits.SecondsEnd - 1);
        var day = EpochDays.DayOf(local);
        var matchingDay = day - (((day - _phase) % _days) + _days) % _days;
        if (matchingDay == day)
        {
            for (var i = _seconds.Length - 1; i >= 0; i--)
            {
                if (At(day, _seconds[i]) <= local)
                {
                    return At(day, _seconds[i]);
                }
            }

            matchingDay -= _days;
        }

        return matchingDay < 0 ? NoneBefore : At(matchingDay, _seconds[^1]);
    }

    private static long At(int day, int second) => ((long)day * EpochDays.DaySeconds) + second;

    private static long WithinRange(long local) => local < Limits.SecondsEnd ? local : NoneAfter;
}
