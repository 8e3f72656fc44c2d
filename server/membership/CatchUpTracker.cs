namespace Sched.Server.Membership;

/// <summary>
/// Decides whether a node has caught up with its leader. Under load a follower is always some entries behind, so the
/// lag is measured in time: how long the node takes to reach a commit index that the leader has reported. The limit for
/// falling behind is higher than that for catching up, so that the result does not flap.
/// </summary>
internal sealed class CatchUpTracker(TimeProvider time)
{
    // Both limits are well above the two seconds between the leader's reports.
    private static readonly TimeSpan MaxLagToBecomeCaughtUp = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxLagToStayCaughtUp = TimeSpan.FromSeconds(15);

    // Guards all fields, because probes arrive concurrently.
    private readonly Lock _lock = new();
    private (long Index, long SeenAt)? _targetCommit;
    private long _lastSampleAt;
    private bool _isCaughtUp;

    /// <summary>Takes a sample and returns the result. It expires if the node has no leader to sample.</summary>
    /// <param name="appliedIndex">The last entry that this node has applied.</param>
    /// <param name="commitIndex">The leader's commit index; null if it is unknown.</param>
    /// <param name="isFetching">Whether this node is downloading a checkpoint.</param>
    public bool IsCaughtUp(long appliedIndex, long? commitIndex, bool isFetching)
    {
        lock (_lock)
        {
            if (isFetching || time.GetElapsedTime(_lastSampleAt) > MaxLagToStayCaughtUp)
            {
                (_isCaughtUp, _targetCommit) = (false, null);
            }

            if (!isFetching && commitIndex is { } commit)
            {
                _lastSampleAt = time.GetTimestamp();
                RecordLagSample(appliedIndex, commit);
            }

            return _isCaughtUp;
        }
    }

    private void RecordLagSample(long applied, long commit)
    {
        var (index, seenAt) = applied >= commit ? (commit, _lastSampleAt) : _targetCommit ??= (commit, _lastSampleAt);
        var lag = time.GetElapsedTime(seenAt, _lastSampleAt);
        if (applied >= index || lag > MaxLagToStayCaughtUp)
        {
            _isCaughtUp = lag <= (_isCaughtUp ? MaxLagToStayCaughtUp : MaxLagToBecomeCaughtUp);
            _targetCommit = applied >= commit ? null : (commit, _lastSampleAt);
        }
    }
}
