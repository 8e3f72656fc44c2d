using Sched.Engine;

namespace Sched.Leader;

/// <summary>The worker sessions that are accepting jobs from one queue. They are served round-robin.</summary>
internal sealed class QueueDemand(uint queue, uint namespaceId, (string Namespace, string Name) name)
{
    // The maximum number of grants to one session per log entry (1,024 jobs in total). The session gets no more until
    // the entry is committed.
    private const int MaxSessionGrantsPerEntry = 4;

    private readonly List<LiveSession> _sessions = [];
    private readonly List<(LiveSession Session, int Leased)> _prefetchCandidateSessions = [];
    private uint _roundRobinOffset;

    public uint QueueId => queue;

    public uint NamespaceId => namespaceId;

    public (string Namespace, string Name) QualifiedName => name;

    public int SessionCount => _sessions.Count;

    /// <summary>True if the queue may have jobs and is in the dispatcher's round-robin queue.</summary>
    public bool MayHaveReadyJobs { get; set; }

    /// <summary>An estimate of how many more jobs will be ready after the pending log entry is applied.</summary>
    public long ExpectedJobCount { get; set; }

    public void AddSession(LiveSession session) => _sessions.Add(session);

    public void RemoveSession(LiveSession session) => _sessions.Remove(session);

    /// <summary>
    /// Adds lease grants for the queue's sessions, round-robin, until no jobs are left. All free slots are filled
    /// before any worker prefetches, so that no job waits on a busy worker while another is idle. Workers that recently
    /// rejected a job as an unsupported type come last, because another worker may support that type.
    /// </summary>
    public void AddLeaseGrants(
        JobEngine engine, PendingEntry entry, long jobsLeft, int grantsLeft, Func<LiveSession, bool> isFull,
        Action<LiveSession, Command> addGrant)
    {
        // Rotate the starting session for each log entry. The job count may be an overestimate, so with a fixed order
        // the later sessions could starve.
        _roundRobinOffset++;
        _prefetchCandidateSessions.Clear();
        OfferSlots(toRejecters: false);
        OfferSlots(toRejecters: true);
        foreach (var (session, leased) in _prefetchCandidateSessions)
        {
            Offer(session, session.GetMaxLeaseCount(entry.NowMs), leased);
        }

        // Below its level no job needs a capability, and older nodes could not apply the grant.
        WorkerCapabilities GetCapabilities(LiveSession session) => engine.FeatureLevel switch
        {
            < FeatureLevels.Version1 => WorkerCapabilities.None,
            FeatureLevels.Version1 => session.Capabilities & WorkerCapabilities.SavedState,
            _ => session.Capabilities,
        };

        void OfferSlots(bool toRejecters)
        {
            for (var i = 0; i < _sessions.Count && jobsLeft > 0 && grantsLeft > 0; i++)
            {
                var session = _sessions[(int)((_roundRobinOffset + i) % _sessions.Count)];
                if (!session.IsGrantProposed && !session.HasNoFreeSlots
                    && session.HasRecentlyRejectedType(entry.NowMs) == toRejecters && !isFull(session)
                    && engine.Sessions.CanLeaseFromQueue(
                        session.Number, queue, ExpectedJobCount, entry.NowMs, GetCapabilities(session)))
                {
                    var leased = engine.Sessions.CountLeases(session.Number) - entry.CountLeasesFreedBy(session.Number);
                    _prefetchCandidateSessions.Add((session, Math.Max(leased, session.SlotCount)));
                    Offer(session, session.SlotCount, leased);
                }
            }
        }

        void Offer(LiveSession session, int window, int leased)
        {
            Invariant.Holds(window >= session.SlotCount);
            Invariant.Holds(window <= Limits.MaxLeasesPerSession);
            for (var i = 0; i < MaxSessionGrantsPerEntry && window > leased && jobsLeft > 0 && grantsLeft > 0; i++)
            {
                addGrant(session, CreateGrant(session, window, GetCapabilities(session)));
                var granted = Math.Min(window - leased, Limits.MaxRunsPerGrant);
                (jobsLeft, leased) = (jobsLeft - granted, leased + granted);
                grantsLeft--;
            }
        }
    }

    private static GrantLeases CreateGrant(LiveSession session, int window, WorkerCapabilities capabilities) =>
        (session.Number, session.SlotCount, session.MaxLeasedBytes, capabilities) switch
        {
            (var number, var slots, var bytes, WorkerCapabilities.None) => new(number, slots, window, bytes),
            (var number, var slots, var bytes, WorkerCapabilities.SavedState) =>
                new GrantResumableLeases(number, slots, window, bytes),
            var (number, slots, bytes, _) => new GrantCapableLeases(number, slots, window, bytes, capabilities),
        };
}
