namespace Sched.Leader;

/// <summary>
/// Estimates the number of events per second as the larger of two counts: the current second's and the previous
/// second's.
/// </summary>
internal sealed class RateCounter
{
    private long _second;
    private int _current;
    private int _previous;

    public void Add(int count, long nowMs)
    {
        MoveTo(nowMs / 1_000);
        _current += count;
    }

    public int Of(long nowMs)
    {
        MoveTo(nowMs / 1_000);
        return Math.Max(_current, _previous);
    }

    private void MoveTo(long second)
    {
        if (second != _second)
        {
            _previous = second == _second + 1 ? _current : 0;
            _current = 0;
            _second = second;
        }
    }
}
