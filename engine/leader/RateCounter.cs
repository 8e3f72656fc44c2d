namespace Sched.Leader;

/// <summary>
/// Estimates the number of events per second as the larger of two counts: the current second's and the previous
/// second's.
/// </summary>
internal sealed class RateCounter
{
    private long _currentSecond;
    private int _currentSecondCount;
    private int _previousSecondCount;

    public void Add(int count, long nowMs)
    {
        AdvanceToSecond(nowMs / 1_000);
        _currentSecondCount += count;
    }

    public int GetRatePerSecond(long nowMs)
    {
        AdvanceToSecond(nowMs / 1_000);
        return Math.Max(_currentSecondCount, _previousSecondCount);
    }

    private void AdvanceToSecond(long second)
    {
        if (second != _currentSecond)
        {
            _previousSecondCount = second == _currentSecond + 1 ? _currentSecondCount : 0;
            _currentSecondCount = 0;
            _currentSecond = second;
        }
    }
}
