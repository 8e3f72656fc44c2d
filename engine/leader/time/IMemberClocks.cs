namespace Sched.Leader;

/// <summary>The clocks of the cluster's members, as this node knows them.</summary>
public interface IMemberClocks
{
    /// <summary>The time on which a majority of the members' clocks agrees; null if there is none.</summary>
    ClockReading? AgreedTime { get; }

    /// <summary>
    /// The highest offset that <see cref="AgreedTime"/> can reach as more clocks are read, or read more precisely; null
    /// if there is no agreed time.
    /// </summary>
    long? MaxAgreedOffsetTicks { get; }

    /// <summary>The peers' wall clocks, as in <see cref="ClockReading.OffsetTicks"/>; null if unknown.</summary>
    IEnumerable<long?> PeerOffsetTicks { get; }

    /// <summary>
    /// Determines the cluster time for a new leader that has no recent time from its predecessor. If the result is
    /// null, the leader retries later.
    /// </summary>
    Task<ClusterTime?> FindInitialTimeAsync();
}
