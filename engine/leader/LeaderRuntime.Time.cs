using Sched.Engine;
using Sched.Engine.Applier;

namespace Sched.Leader;

/// <summary>Tracks cluster time on this node and corrects it on the leader.</summary>
public sealed partial class LeaderRuntime
{
    /// <summary>This node's view of cluster time, or null if it has not received any yet.</summary>
    public ClusterTime? CurrentClusterTime => IsLeading
        ? new ClusterTime(Term, _clock.OffsetFromBootClockTicks, _clock.RewindCount)
        : _lastReceivedTime;

    /// <summary>Cluster time in engine milliseconds. On a follower, the time of the last entry.</summary>
    public long NowMs => Term >= 0 ? _clock.NowMs() : _engineHost.Read(static engine => engine.Clock.NowMs);

    /// <summary>On the leader, the time from which a new delay counts. It is later while cluster time lags.</summary>
    public long DelayStartMs => _clock.DelayStartMsIfBehind ?? NowMs;

    /// <summary>The time since this node was leader or last heard from a leader.</summary>
    public TimeSpan TimeWithoutLeader =>
        IsLeading ? TimeSpan.Zero : TimeSpan.FromTicks(_timeProvider.BootTicks() - _timeReceivedAtTicks);

    /// <summary>True if this node is the leader of a cluster that is paused after a restore.</summary>
    public bool IsClusterPaused => IsLeading && _clock.IsPaused;

    /// <summary>How far the members' clocks are ahead of cluster time; negative if they are behind.</summary>
    public TimeSpan ClusterTimeLag => IsLeading ? _clock.LagBehindAgreedTime : TimeSpan.Zero;

    /// <summary>Call this on receiving the cluster time from a leader.</summary>
    public void ReceiveClusterTime(ClusterTime received)
    {
        ArgumentNullException.ThrowIfNull(received);
        if (_lastReceivedTime is null
            || (received.RewindCount, received.Term)
                .CompareTo((_lastReceivedTime.RewindCount, _lastReceivedTime.Term)) >= 0)
        {
            (_lastReceivedTime, _timeReceivedAtTicks) = (received, _timeProvider.BootTicks());
        }
    }

    /// <summary>
    /// Tells the leader what time the members' clocks agree on, and starts correcting cluster time if it is off.
    /// </summary>
    /// <param name="agreed">The agreed time; null if the clocks disagree or have not agreed for long enough.</param>
    /// <param name="mayRewind">Whether cluster time may be rewound if it is far ahead.</param>
    public void SteerClock(ClockReading? agreed, bool mayRewind = false)
    {
        if (!IsLeading)
        {
            return;
        }

        _clock.RecordAgreedTime(_options.MemberClocks?.AgreedTime?.OffsetTicks);
        _clock.SteerToward(agreed);
        _timeAdvancer.RescheduleTimer();
        var isBehind = _clock.LagBehindAgreedTime > ClusterTime.SkewTolerance;
        if ((isBehind || (mayRewind && IsClockFarAhead)) && !_isCorrectingTime)
        {
            _backgroundTasks.ObserveFailure(AutoCorrectTimeAsync());
        }
    }

    /// <summary>
    /// At an operator's request, accepts the time that the members' clocks agree on. Cluster time jumps to that time if
    /// it is running behind, or more than ten minutes ahead.
    /// </summary>
    public async Task<AppliedCommand> AcceptAgreedTimeAsync(string caller, ClockReading agreed)
    {
        await WhenServingAsync();
        _clock.RecordAgreedTime(agreed.OffsetTicks);
        _clock.SteerToward(agreed);
        return await ProposeTimeJumpAsync(caller);
    }

    /// <summary>Resumes a paused cluster at the time the members' clocks agree on.</summary>
    public async Task<AppliedCommand> ResumeClusterAsync(string caller, ClockReading agreed)
    {
        await WhenServingAsync();
        _clock.RecordAgreedTime(agreed.OffsetTicks);
        _clock.SteerToward(agreed);
        var toMs = Math.Max(_clock.GetAgreedTimeMs(), _clock.GetEntryTimeMs());
        var resumed = await _proposalLanes.ProposeAsync(caller, new ResumeCluster(toMs));

        // The timer for the next due job was set while the clock stood still.
        _timeAdvancer.RescheduleTimer();
        return resumed;
    }

    private bool IsClockFarAhead => _clock.LagBehindAgreedTime < -ClusterTime.MaxLeadForHalfSpeed;

    // Steps or rewinds cluster time to the agreed time. The engine rejects a rewind until it has processed all due
    // jobs. That work is driven by AdvanceTime, but the leader's clock is stopped while it is far ahead, so propose an
    // AdvanceTime before each rewind attempt.
    private async Task<AppliedCommand> ProposeTimeJumpAsync(string caller)
    {
        while (IsClockFarAhead)
        {
            var byMs = (long)-_clock.LagBehindAgreedTime.TotalMilliseconds;
            var applied = await Task.WhenAll(
                _proposalLanes.ProposeAsync(new AdvanceTime(_clock.NowMs())),
                _proposalLanes.ProposeAsync(caller, new RewindTime(byMs, _clock.RewindCount)));
            if (applied[1].Result.Code != ResultCode.Partial)
            {
                return applied[1];
            }

            await Task.Delay(_options.RetryDelay, _timeProvider);
        }

        var stepped = await _proposalLanes.ProposeAsync(caller, new StepTime(_clock.GetAgreedTimeMs()));

        // The timer for the next due job was set before the jump.
        _timeAdvancer.RescheduleTimer();
        return stepped;
    }

    // Corrects cluster time through a log entry. The leader's clock jumps only once that entry is applied, so that
    // leases keep their remaining time.
    private async Task AutoCorrectTimeAsync()
    {
        _isCorrectingTime = true;
        var error = _clock.LagBehindAgreedTime;
        try
        {
            if ((await ProposeTimeJumpAsync(EntryHeader.LeaderCallerName)).Result.Code != ResultCode.Done)
            {
                return;
            }

            if (error > TimeSpan.Zero)
            {
                Log.Stepped(_logger, error);
            }
            else
            {
                Log.Rewind(_logger, -error);
            }
        }
        catch (Exception e) when (e is NotLeaderException or CommitUnknownException or OverloadedException)
        {
            // Safe to ignore: if the time step was not applied, the next clock check retries it.
        }
        finally
        {
            _isCorrectingTime = false;
        }
    }

    // Determines the cluster time for a new leader, retrying until it is known. Returns null if the term ends first.
    private async Task<ClusterTime?> DetermineInitialTimeAsync(long term)
    {
        while (Term == term)
        {
            // Use the time last received from a leader only if it is recent, because the cluster may have corrected its
            // time while this node was partitioned.
            if (_lastReceivedTime is { } lastReceived
                && _timeProvider.BootTicks() - _timeReceivedAtTicks < MaxReceivedTimeAge.Ticks)
            {
                return lastReceived;
            }

            var clusterTime = _options.MemberClocks is { } clocks
                ? await clocks.FindInitialTimeAsync()
                : new ClusterTime(0, _timeProvider.WallOffsetTicks(), 0);
            if (Term == term && clusterTime is not null)
            {
                return clusterTime;
            }

            // Wait before asking the other members for the time again. They may reject the request immediately, which
            // would cause a busy loop.
            await Task.Delay(_options.RetryDelay, _timeProvider);
        }

        return null;
    }
}
