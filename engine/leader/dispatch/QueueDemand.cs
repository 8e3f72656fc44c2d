using Sched.Engine;

namespace Sched.Leader;

/// <summary>The worker sessions that are accepting jobs from one queue. They are served round-robin.</summary>
internal sealed class QueueDemand(uint queue, uint space, (string Namespace, string Name) name)
{
    // The maximum number of grants to one session per log entry (1,024 jobs in total). The session gets no more until
    // the entry is committed.
    private const int GrantsPerOfferMax = 4;

    private readonly List<LiveSession> _sessions = [];
    private readonly List<(LiveSession Session, int Leased)> _eligible = [];
    private uint _turn;

    public uint Queue => queue;

    public uint Namespace => space;

    public (string Namespace, string Name) Name => name;

    public int Count => _sessions.Count;

    /// <summary>True if the queue may have jobs and is in the dispatcher's round-robin queue.</summary>
    public bool IsHot { get; set; }

    /// <summary>An estimate of how many more jobs will be ready after the pending log entry is applied.</summary>
    public long Expected { get; set; }

    public void Add(LiveSession session) => _sessions.Add(session);

    public void Remove(LiveSession session) => _sessions.Remove(session);

    /// <summary>
    /// Adds lease grants for the queue's sessions, round-robin, until no jobs are left. All free slots are filled
    /// before any worker prefetches, so that no job waits on a busy worker while another is idle. Workers that recently
    /// rejected a job as an unsupported type come last, because another worker may support that type.
    /// </summary>
    public void Grant(JobEngine engine, PendingEntry entry, long jobs, int grantsMax, Action<LiveSession, Command> add)
    {
        // Rotate the starting session for each log entry. The job count may be an overestimate, so with a fixed order
        // the later sessions could starve.
        _turn++;
        _eligible.Clear();
        OfferSlots(toRejecters: false);
        OfferSlots(toRejecters: true);
        foreach (var (session, leased) in _eligible)
        {
            Offer(session, session.WindowJobs(entry.NowMs), leased);
        }

        void OfferSlots(bool toRejecters)
        {
            for (var i = 0; i < _sessions.Count && jobs > 0 && grantsMax > 0; i++)
            {
                var session = _sessions[(int)((_turn + i) % _sessions.Count)];
                if (!session.IsGrantProposed && !session.IsFull && session.HasRejectedType(entry.NowMs) == toRejecters
                    && engine.Sessions.HasRunsFor(session.Number, queue, Expected, entry.NowMs))
                {
                    var leased = (engine.Sessions.Find(session.Number)?.Leased ?? 0)
                        - entry.LeasesFreedBy(session.Number);
                    _eligible.Add((session, Math.Max(leased, session.Slots)));
                    Offer(session, session.Slots, leased);
                }
            }
        }

        void Offer(LiveSession session, int window, int leased)
        {
            for (var i = 0; i < GrantsPerOfferMax && window > leased && jobs > 0 && grantsMax > 0; i++)
            {
                add(session, new GrantLeases(session.Number, session.Slots, window, session.WindowBytes));
                var granted = Math.Min(window - leased, Limits.RunsPerGrant);
                (jobs, leased) = (jobs - granted, leased + granted);
                grantsMax--;
            }
        }
    }
}
