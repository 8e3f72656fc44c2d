using System.Reflection;
using DotNext.Net.Cluster.Consensus.Raft;

namespace Sched.Raft;

/// <summary>
/// Changes the Raft library's timeouts at runtime; the library normally sets them only once. The timeouts are private
/// fields that are set by reflection, so the node fails to start if a library update removes one of them.
/// </summary>
internal sealed class DotNextTimeouts(RaftCluster cluster, RaftOptions options)
{
    private static readonly FieldInfo TimeoutRangeField =
        Find<ElectionTimeout>(typeof(RaftCluster<RaftClusterMember>), "electionTimeoutProvider");

    private static readonly FieldInfo CurrentTimeoutField =
        Find<int>(typeof(RaftCluster<RaftClusterMember>), "electionTimeout");

    private static readonly FieldInfo HeartbeatThreshold =
        Find<double>(typeof(RaftCluster<RaftClusterMember>), "heartbeatThreshold");

    private static readonly FieldInfo RequestTimeoutField = Find<TimeSpan>(typeof(RaftClusterMember), "requestTimeout");

    private TimeSpan _requestTimeout = options.RequestTimeout;

    /// <summary>
    /// Scales the election and request timeouts. The heartbeat interval is unchanged, because other members may have
    /// shorter timeouts.
    /// </summary>
    public void Multiply(int factor)
    {
        var (lower, upper) = (options.ElectionTimeoutLowerMs * factor, UpperMs(factor));
        var current = (ElectionTimeout)TimeoutRangeField.GetValue(cluster)!;

        // The library may read these fields concurrently, so the update order matters: the lower bound must never
        // exceed the upper bound, and the heartbeat interval (derived from the lower bound) must never be too long.
        TimeoutRangeField.SetValue(cluster, new ElectionTimeout
        {
            LowerValue = Math.Min(lower, current.LowerValue),
            UpperValue = Math.Max(upper, current.UpperValue),
        });
        HeartbeatThreshold.SetValue(cluster, RaftOptions.HeartbeatThreshold / factor);
        TimeoutRangeField.SetValue(cluster, new ElectionTimeout { LowerValue = lower, UpperValue = upper });

        // Pick a new random timeout now. The library would do so only after a failed election.
        CurrentTimeoutField.SetValue(cluster, Random.Shared.Next(lower, upper + 1));

        _requestTimeout = options.RequestTimeout * factor;
        foreach (var member in cluster.Members)
        {
            SetRequestTimeout(member);
        }
    }

    /// <summary>Overrides this node's election timeout until the next call to <see cref="Multiply"/>.</summary>
    public void OverrideTimeout(int milliseconds) => CurrentTimeoutField.SetValue(cluster, milliseconds);

    /// <summary>Sets a member's request timeout. DotNext gives each new member the maximum timeout.</summary>
    public void SetRequestTimeout(RaftClusterMember member) => RequestTimeoutField.SetValue(member, _requestTimeout);

    // Returns the upper election timeout. It grows faster than the lower one, because with slow responses and a narrow
    // range, members would campaign simultaneously and split the vote.
    private int UpperMs(int factor) => factor == 1
        ? options.ElectionTimeoutUpperMs
        : Math.Min(2 * factor * options.ElectionTimeoutUpperMs, AdaptiveElectionTimeout.TimeoutMsMax);

    private static FieldInfo Find<T>(Type type, string name)
    {
        var field = type.GetField(name, BindingFlags.NonPublic | BindingFlags.Instance);
        return field?.FieldType == typeof(T) ? field : throw new MissingFieldException(type.FullName, name);
    }
}
