using Sched.Engine;

namespace Sched.Leader;

/// <summary>Worker state that exists only on the leader.</summary>
/// <param name="SessionNumber">The worker's numeric session ID.</param>
/// <param name="Address">The remote address; empty if it has not connected to this leader yet.</param>
/// <param name="JobTypes">See <see cref="WorkerHello.JobTypes"/>.</param>
/// <param name="Slots">Maximum concurrent handlers; 0 while disconnected or stopping.</param>
public sealed record WorkerView(uint SessionNumber, string Address, IReadOnlyList<string> JobTypes, int Slots)
{
    /// <summary>
    /// When the worker was last seen, if it is disconnected or a keep-alive is overdue; otherwise null.
    /// </summary>
    public long? UnresponsiveSinceMs { get; init; }

    /// <summary>When the session expires and its jobs are reassigned, unless a keep-alive arrives.</summary>
    public long ExpiresMs { get; init; }

    /// <summary>The tokens of runs whose handlers have started.</summary>
    public required IReadOnlySet<long> StartedLeaseTokens { get; init; }

    /// <summary>See <see cref="WorkerHello.Capabilities"/>.</summary>
    public WorkerCapabilities Capabilities { get; init; }

    /// <summary>False until the worker has reached this leader and listed its started handlers.</summary>
    public bool HasReportedToLeader { get; init; }

    /// <summary>
    /// True if the session dates from an earlier leader and its worker has opened a new session instead of resuming it.
    /// The session keeps its leases until it expires, but is not counted as a worker.
    /// </summary>
    public bool IsAbandoned { get; init; }

    /// <summary>
    /// How many of the session's leases have a running handler. The result is at most the slot count, although finished
    /// handlers keep their leases until their results are committed.
    /// </summary>
    public int CountRunningJobs(int leased) =>
        Math.Min(Math.Min(leased, StartedLeaseTokens.Count), Slots > 0 ? Slots : int.MaxValue);

    /// <summary>Whether a leased job is still waiting for a free slot on the worker.</summary>
    public bool IsPrefetched(FencingToken token) => HasReportedToLeader && !StartedLeaseTokens.Contains(token.Value);

    /// <summary>How many of the session's leases are waiting for a free slot on the worker.</summary>
    public int CountPrefetchedJobs(int leased) =>
        HasReportedToLeader ? Math.Max(0, leased - StartedLeaseTokens.Count) : 0;
}
