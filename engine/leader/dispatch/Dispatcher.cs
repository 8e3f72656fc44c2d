using Sched.Engine;
using Sched.Engine.Applier;

namespace Sched.Leader;

/// <summary>
/// Matches ready jobs with workers that have free slots. A lease grant is appended to the same log entry that makes the
/// jobs ready. The engine picks the jobs when it applies the grant, and the leader then delivers them. Only queues that
/// have ready jobs, or are about to, are scanned, so idle sessions cost nothing.
/// </summary>
internal sealed class Dispatcher(EngineHost host, ProposalLanes lanes, LeaderOptions options)
    : ILeaderPart, ICommandSource
{
    // When a log entry advances time, the dispatcher assumes that JobsEstimated jobs become ready in each of the next
    // queues due, up to NextQueuesMax queues. Any further jobs are granted in the following entry.
    private const int NextQueuesMax = 64;
    private const int JobsEstimated = Limits.RunsPerGrant;

    private readonly Dictionary<uint, LiveSession> _sessions = [];
    private readonly Dictionary<uint, QueueDemand> _demands = [];
    private readonly Dictionary<(string Namespace, string Name), QueueDemand> _demandsByName = [];

    // The queues that may have ready jobs. They are served round-robin by namespace, then by queue within a namespace.
    private readonly RoundRobinQueue<uint, QueueDemand> _hot = new();
    private TaskCompletionSource? _idle;

    /// <summary>Queues that have waiting sessions and may have ready jobs.</summary>
    public IEnumerable<uint> HotQueues => _hot.Select(static demand => demand.Queue);

    public bool HasHotQueues => _hot.Count > 0;

    /// <summary>Completes when no queue has both ready jobs and worker sessions waiting for them.</summary>
    public Task WhenIdleAsync() =>
        HasHotQueues ? (_idle ??= new TaskCompletionSource()).Task : Task.CompletedTask;

    // Clear leftover state: a connection may have been added after the previous term ended.
    public void Begin(in TermStart start) => End();

    public void End()
    {
        _sessions.Clear();
        _demands.Clear();
        _demandsByName.Clear();
        _hot.Clear();
        SignalIfIdle();
    }

    /// <summary>
    /// Starts offering jobs to a session. Call this when its worker is connected and has announced capacity for jobs.
    /// </summary>
    public void Join(LiveSession session)
    {
        session.IsFull = false;
        if (_sessions.TryAdd(session.Number, session))
        {
            foreach (var queue in session.Queues)
            {
                var demand = DemandOf(queue);
                demand.Add(session);
                MarkHot(demand);
            }
        }

        lanes.Wake();
    }

    /// <summary>Stops offering jobs to a session.</summary>
    public void Leave(LiveSession session)
    {
        if (!_sessions.Remove(session.Number))
        {
            return;
        }

        foreach (var queue in session.Queues)
        {
            var demand = _demands[queue];
            demand.Remove(session);
            if (demand.Count == 0)
            {
                _demands.Remove(queue);
                _demandsByName.Remove(demand.Name);
            }
        }

        if (_demands.Count == 0)
        {
            _hot.Clear();
            SignalIfIdle();
        }
    }

    public void OnApplied(AppliedEntry applied)
    {
        foreach (var number in applied.FullSessions)
        {
            if (_sessions.TryGetValue(number, out var session))
            {
                session.IsFull = true;
            }
        }

        foreach (var command in applied.Entry.Commands)
        {
            FreeCapacity(command switch { AckRuns ack => ack.Session, ReleaseRuns release => release.Session, _ => 0 });
        }

        foreach (var notice in applied.Effects.Notices)
        {
            FreeCapacity(notice.Session);
        }

        foreach (var queue in applied.Effects.Activated)
        {
            if (_demands.TryGetValue(queue, out var demand))
            {
                MarkHot(demand);
            }
        }
    }

    /// <summary>
    /// Retries dispatching. Call this every second, because a worker whose grants were throttled becomes eligible again
    /// without any event. See <see cref="SessionQueries.HasRunsFor"/>.
    /// </summary>
    public void Recheck()
    {
        if (HasHotQueues)
        {
            lanes.Wake();
        }
    }

    public void AddFirst(PendingEntry entry)
    {
    }

    public void AddLast(PendingEntry entry)
    {
        if (_demands.Count > 0)
        {
            ExpectSubmits(entry);
            host.Locked(engine => Grant(engine, entry));
            SignalIfIdle();
        }
    }

    public void Release(PendingEntry entry)
    {
        foreach (var session in entry.Granted)
        {
            session.IsGrantProposed = false;
        }
    }

    // If this log entry submits jobs that are due immediately, counts them as available. They will be ready by the time
    // the entry's grants are applied.
    private void ExpectSubmits(PendingEntry entry)
    {
        foreach (var submit in entry.Submits)
        {
            for (var position = 0; position < submit.Queues.Length; position++)
            {
                if (_demandsByName.TryGetValue((submit.Namespace, submit.Queues[position]), out var demand))
                {
                    Expect(demand, CountDue(submit, position, entry.NowMs));
                }
            }
        }

        foreach (var submit in entry.Blocks)
        {
            var isDue = submit.Jobs.DueMs <= (submit.Jobs.DueIsDelay ? 0 : entry.NowMs);
            if (isDue && _demandsByName.TryGetValue((submit.Namespace, submit.Queue), out var demand))
            {
                Expect(demand, submit.Jobs.Count);
            }
        }
    }

    private void Grant(JobEngine engine, PendingEntry entry)
    {
        Span<uint> next = stackalloc uint[NextQueuesMax];
        foreach (var queue in next[..(entry.HasAdvance ? engine.Due.NextQueues(next) : 0)])
        {
            if (_demands.TryGetValue(queue, out var demand))
            {
                Expect(demand, JobsEstimated);
            }
        }

        for (var left = _hot.Count; left > 0 && entry.Granted.Count < options.GrantsPerEntry; left--)
        {
            // Each namespace gets a fair share of the entry's grants, so one with many workers cannot starve the rest.
            var share = Math.Max(1, (options.GrantsPerEntry - entry.Granted.Count) / _hot.Owners);
            var demand = _hot.Take();
            var jobs = demand.Count > 0 ? engine.Queues.GrantableCount(demand.Queue) + demand.Expected : 0;
            demand.IsHot = jobs > 0;
            if (demand.IsHot)
            {
                _hot.Add(demand.Namespace, demand);
                demand.Grant(engine, entry, jobs, share, (session, grant) => Add(entry, session, grant));
            }

            demand.Expected = 0;
        }
    }

    private void SignalIfIdle()
    {
        if (!HasHotQueues && _idle is { } idle)
        {
            _idle = null;
            idle.SetResult();
        }
    }

    private void Add(PendingEntry entry, LiveSession session, Command grant)
    {
        session.IsGrantProposed = true;
        entry.Granted.Add(session);
        entry.Add(lanes.NewOwnProposal(grant));
    }

    private void FreeCapacity(uint number)
    {
        if (_sessions.TryGetValue(number, out var session))
        {
            session.IsFull = false;
        }
    }

    private void Expect(QueueDemand demand, long jobs)
    {
        if (jobs > 0)
        {
            demand.Expected += jobs;
            MarkHot(demand);
        }
    }

    private void MarkHot(QueueDemand demand)
    {
        if (!demand.IsHot)
        {
            demand.IsHot = true;
            _hot.Add(demand.Namespace, demand);
        }
    }

    private QueueDemand DemandOf(uint queue)
    {
        if (!_demands.TryGetValue(queue, out var demand))
        {
            demand = host.Read(engine =>
            {
                var view = engine.Queues.Get(queue);
                return new QueueDemand(queue, view.Namespace, (engine.Namespaces.NameOf(view.Namespace), view.Name));
            });
            _demands.Add(queue, demand);
            _demandsByName.Add(demand.Name, demand);
        }

        return demand;
    }

    private static long CountDue(SubmitJobs submit, int position, long nowMs)
    {
        var count = 0L;
        foreach (ref readonly var job in submit.Jobs.AsSpan())
        {
            if (job.Queue == position && (job.DueIsDelay ? job.DueMs <= 0 : job.DueMs <= nowMs))
            {
                count++;
            }
        }

        return count;
    }
}
