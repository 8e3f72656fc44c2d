namespace Sched.Testing;

/// <summary>Follows another clock, except while it is paused. When it resumes, it jumps to that clock's time.</summary>
internal sealed class PausableClock(TimeProvider source) : TimeProvider
{
    private volatile Reading? _pausedAt;

    public bool IsPaused => _pausedAt is not null;

    public override long TimestampFrequency => source.TimestampFrequency;

    public void Pause() => _pausedAt = new Reading(source.GetUtcNow(), source.GetTimestamp());

    public void Resume() => _pausedAt = null;

    public override DateTimeOffset GetUtcNow() => _pausedAt?.Time ?? source.GetUtcNow();

    public override long GetTimestamp() => _pausedAt?.Timestamp ?? source.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        source.CreateTimer(callback, state, dueTime, period);

    private sealed record Reading(DateTimeOffset Time, long Timestamp);
}
