namespace Sched.Sdk.Internal;

/// <summary>
/// A single timer for all lease deadlines, set to the earliest one. When it fires, the worker scans all leases for
/// expired deadlines. This is cheaper than keeping the deadlines sorted, because almost every job finishes long before
/// its deadline.
/// </summary>
internal sealed class DeadlineTimer : IDisposable
{
    // .NET timers can wait for 49 days at most.
    private static readonly TimeSpan MaxWait = TimeSpan.FromDays(30);

    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private readonly long _start;
    private TimeSpan _at = TimeSpan.MaxValue;

    /// <param name="ring">Called on the serial scheduler when the timer fires. It must set the next deadline.</param>
    public DeadlineTimer(TimeProvider time, SerialExecutor executor, Action ring)
    {
        _time = time;
        _start = time.GetTimestamp();
        _timer = time.CreateTimer(
            _ => executor.Post(() =>
            {
                _at = TimeSpan.MaxValue;
                ring();
            }),
            null,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan);
    }

    /// <summary>The time since this object was created.</summary>
    public TimeSpan Now => _time.GetElapsedTime(_start);

    /// <summary>Sets the timer to fire at this time, unless it is already set earlier.</summary>
    /// <param name="now">
    /// The current <see cref="Now"/>, passed in so that the caller can read the clock once for many jobs.
    /// </param>
    public void Set(TimeSpan at, TimeSpan now)
    {
        // Keep the timer if it is already set for an earlier time that is still in the future. If that time has passed,
        // set the timer again, because a system suspend may have delayed it.
        if (at >= _at && _at > now)
        {
            return;
        }

        _at = at < _at ? at : _at;
        var millis = Math.Clamp(Math.Ceiling((_at - now).TotalMilliseconds), 0, MaxWait.TotalMilliseconds);
        _timer.Change(TimeSpan.FromMilliseconds(millis), Timeout.InfiniteTimeSpan);
    }

    public void Dispose() => _timer.Dispose();
}
