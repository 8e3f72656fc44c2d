namespace Sched.Leader;

/// <summary>The cluster time that this node last received from a leader, or sent as leader.</summary>
/// <param name="Term">The leader's term.</param>
/// <param name="OffsetTicks">Unix time minus this node's boot clock, in ticks of 100 ns.</param>
/// <param name="RewindCount">
/// The number of times cluster time has been rewound. A ClusterTime with a lower count predates a rewind and is stale.
/// </param>
public sealed record ClusterTime(long Term, long OffsetTicks, int RewindCount)
{
    /// <summary>
    /// The largest difference at which two clocks are considered to agree. If cluster time lags by no more than this,
    /// it is corrected gradually instead of by a jump.
    /// </summary>
    public static readonly TimeSpan SkewTolerance = TimeSpan.FromSeconds(1);

    /// <summary>
    /// If the members' clocks are ahead of cluster time by at most this much, cluster time jumps forward immediately. A
    /// larger difference must first persist for a minute, because freshly booted machines may all have wrong clocks.
    /// </summary>
    public static readonly TimeSpan MaxImmediateJump = TimeSpan.FromMinutes(10);

    /// <summary>
    /// When cluster time is ahead of the members' clocks by up to this much, it runs at half speed until they catch up.
    /// Beyond this limit, cluster time is frozen until a rewind.
    /// </summary>
    public static readonly TimeSpan MaxLeadForHalfSpeed = TimeSpan.FromMinutes(10);
}
