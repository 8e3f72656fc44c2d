using Sched.Engine;

namespace Sched.Leader;

/// <summary>
/// Cluster time on the leader. It starts from the previous leader's last reported time, advances with the boot clock,
/// and slews toward the time that the members agree on. If it is ahead, it slows down or stops; only a log entry can
/// rewind it. It errs on the side of being behind, because an early run cannot be undone.
/// </summary>
internal sealed class LeaderClock(TimeProvider time, IMemberClocks? clocks = null)
{
    // Maximum slew rate in ppm. Quartz clocks drift by less than 100 ppm, so slewing always catches up.
    private const long MaxSlewPpm = 500;

    // A smaller lag can shorten a delay by that amount. It is within the accuracy of clocks that NTP synchronizes.
    private const long MaxIgnoredLagTicks = 100 * TimeSpan.TicksPerMillisecond;

    // Each leader change can lose a network delay. A larger lag is more likely the error of a wall clock.
    private const long MaxPlausibleLagTicks = 10 * TimeSpan.TicksPerSecond;

    private long _lastReadBootTicks;
    private ClockReading _steeringTarget;
    private long? _agreedOffsetTicks;
    private long? _maxAgreedOffsetTicks;
    private long _epochUnixMs;
    private long _monotonicFloorMs;
    private long _lastEntryTimeMs;

    /// <summary>Cluster time (as Unix time) minus the boot clock, in ticks.</summary>
    public long OffsetFromBootClockTicks { get; private set; }

    /// <summary>The number of cluster time rewinds so far.</summary>
    public int RewindCount { get; private set; }

    /// <summary>True while the cluster is paused, which stops this clock.</summary>
    public bool IsPaused { get; private set; }

    /// <summary>True when the members' clocks agree on the time.</summary>
    public bool IsSynchronized { get; private set; }

    /// <summary>True if the last call of <see cref="RecordAgreedTime"/> had a time.</summary>
    public bool HasAgreedTime => _agreedOffsetTicks is not null;

    /// <summary>
    /// How far the members' agreed time is ahead of this clock; negative if it is behind. Zero if there is no agreed
    /// time or this clock is paused.
    /// </summary>
    public TimeSpan LagBehindAgreedTime =>
        IsSynchronized && !IsPaused
            ? new TimeSpan(_steeringTarget.OffsetTicks - OffsetFromBootClockTicks)
            : TimeSpan.Zero;

    private long? PlausibleWallOffsetTicks => (clocks?.PeerOffsetTicks ?? []).Append(time.WallOffsetTicks())
        .Where(wall => wall - OffsetFromBootClockTicks <= MaxPlausibleLagTicks).Max();

    // How far this clock is ahead of the members' agreed time, minus the measurement uncertainty. Otherwise network
    // delay could slow the clock, and slewing takes 2,000 ms to regain each lost millisecond.
    private long TicksAheadOfAgreedTime => Math.Max(0, -LagBehindAgreedTime.Ticks - _steeringTarget.UncertaintyTicks);

    // The time that the members agree on, if this clock lags behind it; otherwise null. Without an agreed time, the
    // latest known clock that is at most a few seconds ahead applies.
    private long? AgreedMsIfBehind =>
        (_agreedOffsetTicks ?? PlausibleWallOffsetTicks) is { } agreed
        && agreed - OffsetFromBootClockTicks > MaxIgnoredLagTicks
            ? ToEngineMs(time.BootTicks() + agreed)
            : null;

    /// <summary>
    /// The time from which new delays count if this clock lags, so that they do not end early when it catches up;
    /// otherwise null. If the lag may end in a jump, it is the latest time that the jump can reach.
    /// </summary>
    public long? DelayStartMsIfBehind =>
        _maxAgreedOffsetTicks is { } latest && latest - OffsetFromBootClockTicks > ClusterTime.SkewTolerance.Ticks
            ? ToEngineMs(time.BootTicks() + latest)
            : AgreedMsIfBehind;

    /// <summary>
    /// The members' agreed time if this clock is far enough ahead to need a rewind; otherwise null. Due times between
    /// the agreed time and cluster time would fire too early, so they are converted to delays from the agreed time.
    /// </summary>
    public long? AgreedMsIfFarAhead =>
        _agreedOffsetTicks is { } agreed && OffsetFromBootClockTicks - agreed > ClusterTime.MaxLeadForHalfSpeed.Ticks
            ? ToEngineMs(time.BootTicks() + agreed)
            : null;

    /// <summary>
    /// How far this clock is ahead of the members' agreed time; 0 if it is behind or within the accuracy of clocks.
    /// Null if there is no agreed time, or if this clock is about to be rewound.
    /// </summary>
    public long? LeadMs => (OffsetFromBootClockTicks - _agreedOffsetTicks) switch
    {
        <= MaxIgnoredLagTicks => 0,
        { } ticks when ticks <= ClusterTime.MaxLeadForHalfSpeed.Ticks => ticks / TimeSpan.TicksPerMillisecond,
        _ => null,
    };

    /// <summary>
    /// Starts a term from the last known cluster time, capped at the members' agreed time. The cap is needed because a
    /// follower extrapolates cluster time at full speed even if the leader had slowed it down.
    /// <see cref="SetEpochAndSync"/> then ensures that the clock is not behind the latest time in the log.
    /// </summary>
    public void StartTerm(ClusterTime lastKnown, ClockReading? agreed)
    {
        OffsetFromBootClockTicks = Math.Min(lastKnown.OffsetTicks, agreed?.OffsetUpperBoundTicks ?? long.MaxValue);
        RewindCount = lastKnown.RewindCount;
        RecordAgreedTime(agreed?.OffsetTicks);
        (_lastReadBootTicks, _monotonicFloorMs) = (time.BootTicks(), 0);
        IsSynchronized = IsPaused = false;
    }

    /// <summary>Freezes this clock at the engine's time.</summary>
    public void Pause(long clockMs)
    {
        (IsPaused, _monotonicFloorMs, _lastReadBootTicks) = (true, clockMs, time.BootTicks());
        OffsetFromBootClockTicks = ToUnixTicks(clockMs) - _lastReadBootTicks;
    }

    /// <summary>Undoes <see cref="Pause"/>. The log determines the time at which this clock resumes.</summary>
    public void Resume()
    {
        ReadUnixTicks();
        IsPaused = false;
    }

    /// <summary>Synchronizes this clock with the engine's epoch and time.</summary>
    public void SetEpochAndSync(long epochUnixMs, long clockMs, int rewinds)
    {
        _epochUnixMs = epochUnixMs;
        SyncToLog(clockMs, rewinds);
    }

    /// <summary>
    /// Steers this clock toward the time that the members' clocks agree on. Pass null if they disagree.
    /// </summary>
    public void SteerToward(ClockReading? target)
    {
        ReadUnixTicks();
        IsSynchronized = target is not null;
        _steeringTarget = target ?? default;
    }

    /// <summary>
    /// Records the time the members' clocks agree on, or null if they disagree. Unlike Steer, this does not steer the
    /// clock; the value is only used to adjust the due times of new jobs.
    /// </summary>
    public void RecordAgreedTime(long? agreedOffsetTicks)
    {
        _agreedOffsetTicks = agreedOffsetTicks;
        _maxAgreedOffsetTicks = agreedOffsetTicks is null ? null : clocks?.MaxAgreedOffsetTicks;
    }

    /// <summary>The time the members' clocks agree on, in engine milliseconds.</summary>
    public long GetAgreedTimeMs() => ToEngineMs(time.BootTicks() + _steeringTarget.OffsetTicks);

    /// <summary>
    /// Moves this clock forward to a time recorded in the log, if it is behind. If the log has rewound cluster time,
    /// resets this clock to that time instead.
    /// </summary>
    /// <param name="clockMs">The engine's clock.</param>
    /// <param name="rewinds">
    /// The engine's rewind count. If it is lower than this clock's count, the engine has not applied the latest rewind
    /// yet, so the engine's time is ignored.
    /// </param>
    public void SyncToLog(long clockMs, int rewinds)
    {
        if (rewinds > RewindCount)
        {
            (RewindCount, OffsetFromBootClockTicks, _monotonicFloorMs) = (rewinds, long.MinValue, 0);
            _lastReadBootTicks = time.BootTicks();
        }

        if (rewinds == RewindCount)
        {
            _monotonicFloorMs = Math.Max(_monotonicFloorMs, clockMs);
            OffsetFromBootClockTicks = Math.Max(OffsetFromBootClockTicks, ToUnixTicks(clockMs) - time.BootTicks());
        }
    }

    /// <summary>The current cluster time, in engine milliseconds.</summary>
    public long NowMs()
    {
        _monotonicFloorMs = Math.Max(_monotonicFloorMs, ToEngineMs(ReadUnixTicks()));
        return _monotonicFloorMs;
    }

    /// <summary>
    /// The timestamp of the next log entry: cluster time, or the members' time while the cluster is paused, so that new
    /// work does not count from the backup's time.
    /// </summary>
    public long GetEntryTimeMs()
    {
        if (!IsPaused || AgreedMsIfBehind is not { } ms)
        {
            return NowMs();
        }

        // Measurements vary, and a slightly lower one would let a job overtake its predecessor in an ordered queue.
        var isNoise = ms < _lastEntryTimeMs
            && _lastEntryTimeMs - ms <= (long)ClusterTime.SkewTolerance.TotalMilliseconds;
        return _lastEntryTimeMs = isNoise ? _lastEntryTimeMs : ms;
    }

    /// <summary>The time until this clock reaches <paramref name="dueMs"/>, rounded up to a millisecond.</summary>
    public TimeSpan GetTimeUntil(long dueMs)
    {
        if (IsPaused)
        {
            return TimeSpan.MaxValue;
        }

        var remainingTicks = ToUnixTicks(dueMs) - ReadUnixTicks();
        if (TicksAheadOfAgreedTime > 0)
        {
            // This clock runs at half speed until the error is corrected, so the wait is longer.
            var frozenTicks = Math.Max(0, -LagBehindAgreedTime.Ticks - ClusterTime.MaxLeadForHalfSpeed.Ticks);
            remainingTicks += frozenTicks
                + Math.Clamp(remainingTicks, 0, Math.Max(0, TicksAheadOfAgreedTime - frozenTicks));
        }

        var ms = (remainingTicks + TimeSpan.TicksPerMillisecond - 1) / TimeSpan.TicksPerMillisecond;
        return TimeSpan.FromMilliseconds(Math.Max(ms, 0));
    }

    private long ToUnixTicks(long engineMs) => (_epochUnixMs + engineMs) * TimeSpan.TicksPerMillisecond;

    // Converts to engine milliseconds, capped at the engine's maximum time.
    private long ToEngineMs(long unixTicks) =>
        Math.Min((unixTicks / TimeSpan.TicksPerMillisecond) - _epochUnixMs, Limits.MaxDueMs);

    private long ReadUnixTicks()
    {
        var now = time.BootTicks();
        var elapsed = now - _lastReadBootTicks;
        var correction = IsPaused ? -elapsed : ComputeCorrectionTicks(elapsed);

        // Store the correction only after at least a millisecond: over shorter intervals the slew would round to zero.
        if (elapsed >= TimeSpan.TicksPerMillisecond)
        {
            (_lastReadBootTicks, OffsetFromBootClockTicks, correction) =
                (now, OffsetFromBootClockTicks + correction, 0);
        }

        return now + OffsetFromBootClockTicks + correction;
    }

    private long ComputeCorrectionTicks(long elapsed)
    {
        var lag = LagBehindAgreedTime;
        if (TicksAheadOfAgreedTime > 0)
        {
            return -Math.Min(TicksAheadOfAgreedTime, -lag > ClusterTime.MaxLeadForHalfSpeed ? elapsed : elapsed / 2);
        }

        // Do not slew if this clock lags by more than SkewTolerance. Such a lag is corrected by a jump, which must be
        // committed to the log first.
        var maxSlew = lag > ClusterTime.SkewTolerance ? 0 : elapsed * MaxSlewPpm / 1_000_000;
        return Math.Clamp(lag.Ticks, -maxSlew, maxSlew);
    }
}
