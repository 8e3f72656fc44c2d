using DotNext.Net.Cluster.Consensus.Raft;

namespace Sched.Raft;

/// <summary>Changes the Raft library's timeouts at runtime; the library normally sets them only once.</summary>
internal sealed class DotNextTimeouts(RaftCluster cluster, RaftOptions options)
{
    /// <summary>
    /// An election timeout with which a member campaigns or votes at once. DotNext denies votes for one election
    /// timeout after each message from a leader.
    /// </summary>
    public const int ImmediateMs = 5;

    private TimeSpan _requestTimeout = options.RequestTimeout;

    /// <summary>
    /// Scales the election and request timeouts. The heartbeat interval is unchanged, because other members may have
    /// shorter timeouts.
    /// </summary>
    public void ScaleTimeouts(int factor)
    {
        var (lower, upper) = (options.ElectionTimeoutLowerMs * factor, ComputeUpperTimeoutMs(factor));
        var current = DotNextAdapter.GetElectionTimeoutRange(cluster);

        // The library may read these fields concurrently, so the update order matters: the lower bound must never
        // exceed the upper bound, and the heartbeat interval (derived from the lower bound) must never be too long.
        DotNextAdapter.SetElectionTimeoutRange(
            cluster, Math.Min(lower, current.LowerValue), Math.Max(upper, current.UpperValue));
        DotNextAdapter.SetHeartbeatThreshold(cluster, RaftOptions.HeartbeatThreshold / factor);
        DotNextAdapter.SetElectionTimeoutRange(cluster, lower, upper);

        // Pick a new random timeout now. The library would do so only after a failed election.
        DotNextAdapter.SetElectionTimeout(cluster, Random.Shared.Next(lower, upper + 1));

        _requestTimeout = options.RequestTimeout * factor;
        foreach (var member in cluster.Members)
        {
            SetRequestTimeout(member);
        }
    }

    /// <summary>Overrides this node's election timeout until the next call to <see cref="ScaleTimeouts"/>.</summary>
    public void OverrideElectionTimeout(int milliseconds) => DotNextAdapter.SetElectionTimeout(cluster, milliseconds);

    /// <summary>Sets a member's request timeout. DotNext gives each new member the maximum timeout.</summary>
    public void SetRequestTimeout(RaftClusterMember member) =>
        DotNextAdapter.SetRequestTimeout(member, _requestTimeout);

    // Returns the upper election timeout. It grows faster than the lower one, because with slow responses and a narrow
    // range, members would campaign simultaneously and split the vote.
    private int ComputeUpperTimeoutMs(int factor) => factor == 1
        ? options.ElectionTimeoutUpperMs
        : Math.Min(2 * factor * options.ElectionTimeoutUpperMs, AdaptiveElectionTimeout.MaxTimeoutMs);
}
