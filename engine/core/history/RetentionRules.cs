namespace Sched.Engine;

/// <summary>
/// Decides whether a finished run is still retained. It depends only on replicated state, so all nodes agree. Expiry is
/// permanent, because the clock and the eviction watermarks only increase.
/// </summary>
public static class RetentionRules
{
    /// <summary>
    /// The <see cref="OutcomeRecord.RetentionHours"/> of a run that blocks an ordered key. Its outcome never expires.
    /// </summary>
    public const int NeverExpiresHours = ushort.MaxValue;

    /// <summary>
    /// The <see cref="OutcomeRecord.QueueOutcomeSeq"/> of an outcome that no count evicts. The exemption is in the
    /// record, because a rule for older records would revive those that only some nodes have compacted.
    /// </summary>
    public const long NeverEvicted = long.MaxValue;

    /// <summary>Whether a run's outcome is still retained.</summary>
    /// <param name="outcome">The run's outcome.</param>
    /// <param name="steadyMs">The current time, on <see cref="ClockQueries.SteadyMs"/>.</param>
    /// <param name="floorInQueue">The queue's outcomes up to this sequence number have been evicted.</param>
    /// <param name="floorInCluster">The namespace's outcomes up to this cluster number have been evicted.</param>
    public static bool IsRetained(in OutcomeRecord outcome, long steadyMs, long floorInQueue, long floorInCluster)
    {
        if (outcome.Seq == 0 || steadyMs >= outcome.ExpiresMs)
        {
            return false;
        }

        var isAboveFloors = (outcome.QueueOutcomeSeq > floorInQueue && outcome.ClusterOutcomeSeq > floorInCluster)
            || outcome.RetentionHours == NeverExpiresHours || outcome.QueueOutcomeSeq == NeverEvicted;
        return isAboveFloors || steadyMs < outcome.ExpiresMs - (outcome.RetentionHours * RetentionPolicy.HourMs)
            + Limits.MinRetentionMs;
    }
}
