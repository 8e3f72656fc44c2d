namespace Sched.Calendar;

/// <summary>Every n days at fixed local times. Counts calendar days, not periods of 24 hours.</summary>
internal sealed class DayIntervals : LocalTimes
{
    private readonly int _intervalDays;
    private readonly int _phaseDays;
    private readonly int[] _secondsOfDay;

    /// <param name="days">The interval in days, at least 1.</param>
    /// <param name="anchorDay">Any day on which the rule fires, in days since 1970-01-01.</param>
    /// <param name="seconds">The times of day, in seconds since midnight.</param>
    public DayIntervals(int days, int anchorDay, IEnumerable<int> seconds)
    {
        _intervalDays = days;
        _phaseDays = ((anchorDay % days) + days) % days;
        _secondsOfDay = [.. seconds.Distinct().Order()];
    }

    public override bool IsIntervalLike => false;

    public override long FindAtOrAfter(long local)
    {
        var day = EpochDays.FromSeconds(Math.Max(0, local));
        var matchingDay = day + ((_phaseDays - (day % _intervalDays) + _intervalDays) % _intervalDays);
        if (matchingDay == day)
        {
            foreach (var second in _secondsOfDay)
            {
                if (ToLocalSeconds(day, second) >= local)
                {
                    return NoneIfOutOfRange(ToLocalSeconds(day, second));
                }
            }

            matchingDay += _intervalDays;
        }

        return NoneIfOutOfRange(ToLocalSeconds(matchingDay, _secondsOfDay[0]));
    }

    public override long FindAtOrBefore(long local)
    {
        if (local < 0)
        {
            return NoPreviousMatch;
        }

        local = Math.Min(local, Limits.EndUnixSeconds - 1);
        var day = EpochDays.FromSeconds(local);
        var matchingDay = day - (((day - _phaseDays) % _intervalDays) + _intervalDays) % _intervalDays;
        if (matchingDay == day)
        {
            for (var i = _secondsOfDay.Length - 1; i >= 0; i--)
            {
                if (ToLocalSeconds(day, _secondsOfDay[i]) <= local)
                {
                    return ToLocalSeconds(day, _secondsOfDay[i]);
                }
            }

            matchingDay -= _intervalDays;
        }

        return matchingDay < 0 ? NoPreviousMatch : ToLocalSeconds(matchingDay, _secondsOfDay[^1]);
    }

    private static long ToLocalSeconds(int day, int second) => ((long)day * EpochDays.SecondsPerDay) + second;

    private static long NoneIfOutOfRange(long local) => local < Limits.EndUnixSeconds ? local : NoNextMatch;
}
