using Microsoft.Extensions.Logging;

namespace Sched.Sdk.Internal;

/// <summary>
/// Tracks the worker's leases and the messages to send about them. It does no I/O: the worker loop takes outgoing
/// messages from it and passes server messages to it.
/// </summary>
internal sealed partial class LeaseTracker(
    HandlerRunner runner, JobWorkerOptions options, DeadlineTimer deadlineTimer, PendingProgress progress,
    OutputSender output)
{
    private const int MaxMarksPerMessage = 256;
    private const int MaxReleasesPerMessage = 1_024;

    // A job that waits this long for a slot is released, because another worker may be free.
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    // How long to snooze a job that must run in isolation if the worker stays busy. While waiting, such a job blocks
    // all others for up to MaxTimerDelay, so this delay limits the blocking to about 10% of the time.
    private static readonly TimeSpan PauseOfAlone = 10 * MaxWait;

    private readonly Dictionary<long, Lease> _jobs = [];
    private readonly Queue<Lease> _waiting = new();
    private readonly List<(V1.ReleaseItem Item, bool IsPrefetched)> _releases = [];
    private readonly PrefetchWindow _window = new(options);
    private readonly PendingAcks _acks = new();

    // The fencing tokens of recently released leases. If a Release message is lost, the server redelivers the lease,
    // and the worker must release it again instead of starting it.
    private readonly RecentTokens _givenBack = new(JobWorker.MaxLeasesPerSession);
    private readonly RecentTokens _givenBackStarted = new(JobWorker.MaxLeasesPerSession);

    // Leases that have ended but whose handlers are still running. These handlers occupy slots that the server
    // considers free.
    private readonly HashSet<Lease> _orphanedHandlers = [];

    // Handlers that did not stop in time, and whose slots have been replaced. They do not count as busy.
    private readonly HashSet<Lease> _hungHandlers = [];
    private int _busy;

    // The job currently running in isolation, or null. A job is isolated after two workers were lost while running it,
    // because it may have crashed them.
    private Lease? _alone;
    private bool _isStopping;

    /// <summary>True if there are no leases, no occupied slots and no messages to send.</summary>
    public bool IsIdle => _jobs.Count == 0 && _busy == 0 && _releases.Count == 0;

    public int Count => _jobs.Count;

    /// <summary>The holder of the leases that arrive next; null before the first session.</summary>
    public LeaseHolder? Holder { get; set; }

    /// <summary>The number of handlers that occupy a slot, including those without a lease.</summary>
    public int Running => _busy;

    /// <summary>
    /// The flow-control credit: how many jobs the server may send to run and to prefetch. Both are zero if the worker
    /// is stopping or has no usable slot, because prefetched jobs could never start.
    /// </summary>
    public (int Slots, int Prefetch) Credit =>
        !_isStopping && options.Slots - _orphanedHandlers.Count is > 0 and var slots ? (slots, _window.Size) : (0, 0);

    /// <param name="maxAge">How long the block may have been on its way. Its leases have that much less time.</param>
    public void Take(V1.LeaseBlock block, TimeSpan maxAge)
    {
        var (now, ageMs) = (deadlineTimer.Now, (long)maxAge.TotalMilliseconds);
        if (block.Columns is null)
        {
            Take(block, ageMs, now);
        }
        else
        {
            Take(new LeaseColumns(block), ageMs, now);
        }

        WatchForStall(now);
    }

    private void Take(V1.LeaseBlock block, long ageMs, TimeSpan now)
    {
        var firstToken = (long)block.FirstToken;
        var group = firstToken == 0 ? null : new LeaseGroup(firstToken, block.Leases.Count);
        for (var i = 0; i < block.Leases.Count; i++)
        {
            var lease = block.Leases[i];
            var token = lease.FencingToken != 0 ? lease.FencingToken : firstToken + i;
            if (!_jobs.ContainsKey(token))
            {
                var context = new JobContext(
                    lease, token, block.Namespace, block.Queue, progress.Reports, output.Printed);
                Take(
                    new Lease(context, lease.JobSeq, lease.FencingToken == 0 ? group : null), lease.Cancelling,
                    lease.RunTimeoutMs, lease.RemainingMs - ageMs, now);
            }
        }
    }

    private void Take(LeaseColumns columns, long ageMs, TimeSpan now)
    {
        var group = new LeaseGroup(columns.FirstToken, columns.Count);
        for (var i = 0; i < columns.Count; i++)
        {
            if (!_jobs.ContainsKey(columns.FirstToken + i))
            {
                var context = new JobContext(columns, i, progress.Reports, output.Printed);
                Take(
                    new Lease(context, columns.RunOf(i), group), isCancelling: false, columns.Common.RunTimeoutMs,
                    columns.Common.RemainingMs - ageMs, now);
            }
        }
    }

    /// <summary>
    /// Adds the fencing tokens of the held and the started leases to the Hello message that resumes the session.
    /// </summary>
    public void AddTo(V1.Hello hello)
    {
        foreach (var job in _jobs.Values.Where(static job => job.EndedSession.Length == 0))
        {
            hello.HeldTokens.Add(job.Token);
            if (job.HasStarted)
            {
                hello.StartedTokens.Add(job.Token);
            }
        }
    }

    /// <summary>Returns the next jobs to start; null if no job is waiting or no slot is free.</summary>
    public IReadOnlyList<Lease>? TakeMarks()
    {
        List<Lease>? marked = null;
        var now = deadlineTimer.Now;
        while (_alone is null && _busy < options.Slots && (marked?.Count ?? 0) < MaxMarksPerMessage
            && _waiting.TryPeek(out var job))
        {
            var isLate = job.State == LeaseState.Waiting && job.Until < now;
            if (IsIsolated(job) && _busy > 0 && !isLate)
            {
                // An isolated job starts only after all other jobs have finished.
                break;
            }

            _waiting.Dequeue();
            if (isLate)
            {
                GiveBackLate(job);
            }
            else if (job.State == LeaseState.Waiting)
            {
                job.State = LeaseState.Marking;
                _busy++;
                _alone = IsIsolated(job) ? job : null;
                (marked ??= []).Add(job);
            }
        }

        return marked;
    }

    /// <summary>Calls the handlers. The Started message for these jobs must already be written.</summary>
    public void Start(IReadOnlyList<Lease> marked)
    {
        var now = deadlineTimer.Now;
        foreach (var job in marked)
        {
            if (job.State != LeaseState.Marking)
            {
                Free(job);
                continue;
            }

            job.State = LeaseState.Running;
            job.HasStarted = true;
            job.Since = now;

            // Replace the start deadline with the run deadline.
            Limit(job, job.Context.RunTimeout > TimeSpan.Zero ? now + job.Context.RunTimeout : TimeSpan.MaxValue, now);
            runner.Start(job);
        }
    }

    /// <summary>Returns the jobs to the waiting state, because their Started message could not be written.</summary>
    public void Unmark(IReadOnlyList<Lease> marked)
    {
        foreach (var job in marked)
        {
            Free(job);
            if (job.State == LeaseState.Marking)
            {
                job.State = LeaseState.Waiting;
                Queue(job, deadlineTimer.Now);
            }
        }
    }

    public V1.Release? TakeReleases()
    {
        if (_releases.Count == 0)
        {
            return null;
        }

        var isPrefetched = _releases[0].IsPrefetched;
        var items = _releases.TakeWhile(each => each.IsPrefetched == isPrefetched).Take(MaxReleasesPerMessage);
        var release = new V1.Release { Items = { items.Select(static each => each.Item) }, Prefetched = isPrefetched };
        _releases.RemoveRange(0, release.Items.Count);
        return release;
    }

    /// <summary>Returns the next progress report, skipping handlers that no longer hold their lease.</summary>
    public V1.Progress? TakeProgress()
    {
        while (progress.Take() is { } news)
        {
            if (_jobs.TryGetValue(news.FencingToken, out var job) && job.State == LeaseState.Running)
            {
                return news;
            }
        }

        return null;
    }

    private void Take(Lease job, bool isCancelling, long runTimeoutMs, long remainingMs, TimeSpan now)
    {
        _jobs.Add(job.Token, job);
        (job.Holder, job.Context.Lease) = (Holder, job);
        if (isCancelling || _givenBack.Contains(job.Token))
        {
            ReturnPrefetched(job);
        }
        else if (!runner.Knows(job.Context.Type))
        {
            Report(job, JobResult.UnsupportedType);
        }
        else
        {
            // Limit the wait for a slot, so that the lease still has a full run timeout left when the job starts.
            var wait = runTimeoutMs > 0 ? TimeSpan.FromMilliseconds(remainingMs - runTimeoutMs) : MaxWait;
            job.Until = now + (wait < MaxWait ? wait : MaxWait);
            Queue(job, now);
        }
    }

    private void Queue(Lease job, TimeSpan now)
    {
        if (_isStopping)
        {
            ReturnPrefetched(job);
        }
        else if (IsWithheld(job))
        {
            _withheld.Add(job);
        }
        else
        {
            job.Since = now;
            _waiting.Enqueue(job);
            deadlineTimer.Set(job.Until, now);
        }
    }

    private bool IsIsolated(Lease job) => job.Context.IsAlone && !options.IgnoreIsolation;

    private void Free(Lease job)
    {
        _busy--;
        _alone = _alone == job ? null : _alone;
    }

    private void Limit(Lease job, TimeSpan until, TimeSpan now)
    {
        job.Until = until;
        deadlineTimer.Set(until, now);
    }

    // Releases a job that waited too long for a slot. A job that must run in isolation is snoozed instead, because it
    // would otherwise be redelivered immediately and keep blocking other jobs.
    private void GiveBackLate(Lease job)
    {
        if (IsIsolated(job))
        {
            Report(job, JobResult.Snooze(PauseOfAlone, "The job must run in isolation, and its worker was busy."));
        }
        else
        {
            GiveBack(job);
        }
    }

    private void GiveBack(Lease job) => Release(job, isPrefetched: false);

    // Releases a prefetched job. Unlike other releases, this never counts toward the job's release limit, so it cannot
    // use up an attempt.
    private void ReturnPrefetched(Lease job) => Release(job, isPrefetched: true);

    private void Release(Lease job, bool isPrefetched)
    {
        Remove(job);
        _givenBack.Add(job.Token);
        if (job.HasStarted)
        {
            _givenBackStarted.Add(job.Token);
        }

        var hasStarted = _givenBackStarted.Contains(job.Token);
        _releases.Add(
            (new V1.ReleaseItem { JobSeq = job.Run, FencingToken = job.Token, Started = hasStarted }, isPrefetched));
    }

    private void Remove(Lease job)
    {
        _jobs.Remove(job.Token);
        job.State = LeaseState.Gone;
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning, "The job observer threw an exception. Observers must not throw.")]
        public static partial void ObserverThrew(ILogger logger, Exception error);

        [LoggerMessage(2, LogLevel.Warning,
            "The cluster rejected the results of {Count} jobs; the first is job '{Id}', token {Token} ({Reason}). Their"
            + " leases had expired, and other workers may have run the jobs.")]
        public static partial void Rejected(ILogger logger, int count, string id, long token, string reason);

        [LoggerMessage(3, LogLevel.Warning,
            "The handler for job '{Id}' ({Type}) is still running {Grace} after it was asked to stop. It keeps its slot"
            + " until it returns.")]
        public static partial void StillRuns(ILogger logger, string id, string type, TimeSpan grace);

        [LoggerMessage(4, LogLevel.Warning,
            "The handler for job '{Id}' ({Type}) is still running {Grace} after it was asked to stop. Its slot was"
            + " replaced ({Lost} of at most {MaxLostSlots}). Pass the cancellation token to every call that can hang.")]
        public static partial void SlotReplaced(
            ILogger logger, string id, string type, TimeSpan grace, int lost, int maxLostSlots);
    }
}
