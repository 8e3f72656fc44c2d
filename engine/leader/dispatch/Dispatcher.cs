using Sched.Engine;
using Sched.Engine.Applier;

namespace Sched.Leader;

/// <summary>
/// Matches ready jobs with workers that have free slots. A lease grant is appended to the same log entry that makes the
/// jobs ready. The engine picks the jobs when it applies the grant, and the leader then delivers them. Only queues that
/// have ready jobs, or are about to, are scanned, so idle sessions cost nothing.
/// </summary>
internal sealed class Dispatcher(EngineHost host, ProposalLanes lanes, LeaderOptions options)
    : ILeaderComponent, ICommandSource
{
    // When a log entry advances time, the dispatcher assumes that EstimatedJobsPerDueQueue jobs become ready in each of
    // the next queues due, up to MaxDueQueuesPerAdvance queues. Any further jobs are granted in the following entry.
    private const int MaxDueQueuesPerAdvance = 64;
    private const int EstimatedJobsPerDueQueue = Limits.MaxRunsPerGrant;

    private readonly Dictionary<uint, LiveSession> _sessionsByNumber = [];
    private readonly Dictionary<uint, QueueDemand> _demandsByQueueId = [];
    private readonly Dictionary<(string Namespace, string Name), QueueDemand> _demandsByName = [];

    // The queues that may have ready jobs. They are served round-robin by namespace, then by queue within a namespace.
    private readonly RoundRobinQueue<uint, QueueDemand> _candidateQueues = new();
    private TaskCompletionSource? _idleSignal;
    private long _round;

    public DeliveryBacklog Backlog { get; } = new(lanes.ScheduleFlush);

    /// <summary>Queues that have waiting sessions and may have ready jobs.</summary>
    public IEnumerable<uint> CandidateQueueIds => _candidateQueues.Select(static demand => demand.QueueId);

    public bool HasCandidateQueues => _candidateQueues.Count > 0;

    /// <summary>Completes when no queue has both ready jobs and worker sessions waiting for them.</summary>
    public Task WhenIdleAsync() =>
        HasCandidateQueues ? (_idleSignal ??= new TaskCompletionSource()).Task : Task.CompletedTask;

    // Clear leftover state: a connection may have been added after the previous term ended.
    public void OnTermStarted(in TermStart start) => OnTermEnded();

    public void OnTermEnded()
    {
        _sessionsByNumber.Clear();
        _demandsByQueueId.Clear();
        _demandsByName.Clear();
        _candidateQueues.Clear();
        SignalIfIdle();
    }

    /// <summary>
    /// Starts offering jobs to a session. Call this when its worker is connected and has announced capacity for jobs.
    /// </summary>
    public void AddSession(LiveSession session)
    {
        session.HasNoFreeSlots = false;
        if (_sessionsByNumber.TryAdd(session.Number, session))
        {
            foreach (var queue in session.QueueIds)
            {
                var demand = GetOrAddDemand(queue);
                demand.AddSession(session);
                MarkAsCandidate(demand);
            }
        }

        lanes.ScheduleFlush();
    }

    /// <summary>Stops offering jobs to a session.</summary>
    public void RemoveSession(LiveSession session)
    {
        if (!_sessionsByNumber.Remove(session.Number))
        {
            return;
        }

        foreach (var queue in session.QueueIds)
        {
            var demand = _demandsByQueueId[queue];
            demand.RemoveSession(session);
            if (demand.SessionCount == 0)
            {
                _demandsByQueueId.Remove(queue);
                _demandsByName.Remove(demand.QualifiedName);
            }
        }

        if (_demandsByQueueId.Count == 0)
        {
            _candidateQueues.Clear();
            SignalIfIdle();
        }
    }

    public void OnApplied(AppliedEntry applied)
    {
        foreach (var number in applied.SessionsWithoutFreeSlots)
        {
            if (_sessionsByNumber.TryGetValue(number, out var session))
            {
                session.HasNoFreeSlots = true;
            }
        }

        for (var i = 0; i < applied.Entry.Commands.Length; i++)
        {
            if (applied.Entry.Commands[i] is SetMaintenancePause { IsPaused: false })
            {
                MarkAllAsCandidates();
            }

            MarkSessionNotFull(applied.Entry.Commands[i] switch
            {
                AckRuns ack => ack.Session,
                ReleaseRuns release => release.Session,
                SaveCommand save when save.EndsLease(applied.Results[i].Code) => save.Lease.Session,
                DeferRun defer => defer.Lease.Session,
                RunChildren parent when applied.Results[i].Code == ResultCode.Suspended => parent.Lease.Session,
                _ => 0,
            });
        }

        foreach (var notice in applied.Effects.LeaseNotices)
        {
            MarkSessionNotFull(notice.SessionNumber);
        }

        foreach (var queue in applied.Effects.NewlyLeasableQueues)
        {
            if (_demandsByQueueId.TryGetValue(queue, out var demand))
            {
                MarkAsCandidate(demand);
            }
        }
    }

    /// <summary>
    /// Retries dispatching. Call this every second, because a worker whose grants were throttled becomes eligible again
    /// without any event. See <see cref="SessionQueries.CanLeaseFromQueue"/>.
    /// </summary>
    public void RetryDispatch()
    {
        if (HasCandidateQueues)
        {
            lanes.ScheduleFlush();
        }
    }

    public void AddLeadingCommands(PendingEntry entry)
    {
    }

    public void AddTrailingCommands(PendingEntry entry)
    {
        if (_demandsByQueueId.Count > 0)
        {
            AddDueSubmitsToExpectedJobs(entry);
            host.RunLocked(engine => AddLeaseGrants(engine, entry));
            SignalIfIdle();
        }
    }

    public void OnEntryFinished(PendingEntry entry)
    {
        foreach (var session in entry.GrantedSessions)
        {
            session.FinishGrant();
        }
    }

    // If this log entry submits jobs that are due immediately, counts them as available. They will be ready by the time
    // the entry's grants are applied.
    private void AddDueSubmitsToExpectedJobs(PendingEntry entry)
    {
        foreach (var submit in entry.SubmitJobsCommands)
        {
            for (var queueIndex = 0; queueIndex < submit.Queues.Length; queueIndex++)
            {
                if (_demandsByName.TryGetValue((submit.Namespace, submit.Queues[queueIndex]), out var demand))
                {
                    AddExpectedJobs(demand, CountDueJobs(submit, queueIndex, entry.NowMs));
                }
            }
        }

        foreach (var submit in entry.SubmitBlockCommands)
        {
            var isDue = submit.Jobs.DueMs <= (submit.Jobs.DueIsDelay ? 0 : entry.NowMs);
            if (isDue && _demandsByName.TryGetValue((submit.Namespace, submit.Queue), out var demand))
            {
                AddExpectedJobs(demand, submit.Jobs.Count);
            }
        }
    }

    private void AddLeaseGrants(JobEngine engine, PendingEntry entry)
    {
        Span<uint> upcomingQueues = stackalloc uint[MaxDueQueuesPerAdvance];
        foreach (var queue
            in upcomingQueues[..(entry.HasTimeAdvance ? engine.DueRunQueries.GetNextDueQueues(upcomingQueues) : 0)])
        {
            if (_demandsByQueueId.TryGetValue(queue, out var demand))
            {
                AddExpectedJobs(demand, EstimatedJobsPerDueQueue);
            }
        }

        _round++;
        for (var queuesLeft = _candidateQueues.Count;
            queuesLeft > 0 && entry.GrantedSessions.Count < options.MaxLeaseGrantsPerEntry;
            queuesLeft--)
        {
            // Each namespace gets a fair share of the entry's grants, so one with many workers cannot starve the rest.
            var share = Math.Max(
                1, (options.MaxLeaseGrantsPerEntry - entry.GrantedSessions.Count) / _candidateQueues.OwnerCount);
            var demand = _candidateQueues.Dequeue();
            Invariant.Holds(demand.MayHaveReadyJobs);
            var jobs = demand.SessionCount > 0 && engine.MaintenancePause is null
                ? engine.Queues.CountLeasableRuns(demand.QueueId) + demand.ExpectedJobCount
                : 0;
            demand.MayHaveReadyJobs = jobs > 0;
            if (demand.MayHaveReadyJobs)
            {
                _candidateQueues.Enqueue(demand.NamespaceId, demand);
                jobs = options.DiskStatus.StopsLeases(demand.QualifiedName.Namespace) ? 0 : jobs;
                demand.AddLeaseGrants(
                    engine, entry, jobs, share, session => IsFull(engine, entry, session),
                    (session, grant) => AddGrantCommand(entry, session, grant));
            }

            demand.ExpectedJobCount = 0;
        }
    }

    // Thousands of full sessions may share many queues, so each is examined once per entry.
    private bool IsFull(JobEngine engine, PendingEntry entry, LiveSession session)
    {
        if (session.FullInRound != _round && (Backlog.IsFull(session)
            || engine.Sessions.CountLeases(session.Number) - entry.CountLeasesFreedBy(session.Number)
                >= session.GetMaxLeaseCount(entry.NowMs)))
        {
            session.FullInRound = _round;
        }

        return session.FullInRound == _round;
    }

    private void SignalIfIdle()
    {
        if (!HasCandidateQueues && _idleSignal is { } idle)
        {
            _idleSignal = null;
            idle.SetResult();
        }
    }

    private void AddGrantCommand(PendingEntry entry, LiveSession session, Command grant)
    {
        Invariant.Holds(session.Connection is not null);
        Invariant.Holds(!session.IsExpiring);
        Invariant.Holds(!session.IsDrained);
        Invariant.Holds(entry.GrantedSessions.Count < options.MaxLeaseGrantsPerEntry);
        session.IsGrantProposed = true;
        entry.GrantedSessions.Add(session);
        entry.AddLeaderProposal(lanes.CreateLeaderProposal(grant));
    }

    private void MarkSessionNotFull(uint number)
    {
        if (_sessionsByNumber.TryGetValue(number, out var session))
        {
            session.HasNoFreeSlots = false;
        }
    }

    private void AddExpectedJobs(QueueDemand demand, long jobs)
    {
        if (jobs > 0)
        {
            demand.ExpectedJobCount += jobs;
            MarkAsCandidate(demand);
        }
    }

    private void MarkAllAsCandidates()
    {
        foreach (var demand in _demandsByQueueId.Values)
        {
            MarkAsCandidate(demand);
        }
    }

    private void MarkAsCandidate(QueueDemand demand)
    {
        if (!demand.MayHaveReadyJobs)
        {
            demand.MayHaveReadyJobs = true;
            _candidateQueues.Enqueue(demand.NamespaceId, demand);
        }
    }

    private QueueDemand GetOrAddDemand(uint queue)
    {
        if (!_demandsByQueueId.TryGetValue(queue, out var demand))
        {
            demand = host.Read(engine =>
            {
                var view = engine.Queues.GetView(queue);
                return new QueueDemand(
                    queue, view.NamespaceNumber, (engine.Namespaces.GetName(view.NamespaceNumber), view.Name));
            });
            _demandsByQueueId.Add(queue, demand);
            _demandsByName.Add(demand.QualifiedName, demand);
        }

        return demand;
    }

    private static long CountDueJobs(SubmitJobs submit, int queueIndex, long nowMs)
    {
        var count = 0L;
        foreach (ref readonly var job in submit.Jobs.AsSpan())
        {
            if (job.QueueIndex == queueIndex && (job.DueIsDelay ? job.DueMs <= 0 : job.DueMs <= nowMs))
            {
                count++;
            }
        }

        return count;
    }
}
