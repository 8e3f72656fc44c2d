namespace Sched.Sdk.Internal;

/// <content>Leases that end without an ack: by revocation, suspension, session expiry or timeout.</content>
internal sealed partial class LeaseTracker
{
    public void Handle(V1.LeaseNotice notice)
    {
        if (!_jobs.TryGetValue(notice.FencingToken, out var job) || job.State == LeaseState.Finished)
        {
            return;
        }

        switch (notice.Kind)
        {
            case V1.LeaseNoticeKind.Revoked:
                // Only a forced cancellation sends this notice, so no other worker will continue the job.
                Lose(job, StopReason.Cancelled);
                Remove(job);
                break;
            case V1.LeaseNoticeKind.LeaseExpired:
                Lose(job);
                break;
            case V1.LeaseNoticeKind.Cancelling when job.State == LeaseState.Running:
                runner.Cancel(job, StopReason.Cancelled);
                break;
            case V1.LeaseNoticeKind.Cancelling when job.State != LeaseState.Expired:
                GiveBack(job);
                break;
            default:
                // A newer server may send notices unknown to this version.
                break;
        }
    }

    /// <summary>
    /// Marks leases as lost because the server no longer assigns them to this worker. Results for these jobs are still
    /// acked, and the server decides whether to accept them.
    /// </summary>
    public void Lose(IEnumerable<long> tokens)
    {
        foreach (var token in tokens)
        {
            if (_jobs.TryGetValue(token, out var job))
            {
                Lose(job);
            }
        }
    }

    /// <summary>
    /// Marks all leases of an expired session as lost. Any later ack for one of those leases must include the expired
    /// session's ID.
    /// </summary>
    public void LoseSession(string session)
    {
        foreach (var job in _jobs.Values.Where(static job => job.EndedSession.Length == 0).ToList())
        {
            job.EndedSession = session;
            Lose(job);
        }

        _acks.ForgetGroups();
        _releases.Clear();
        _givenBack.Clear();
        _givenBackStarted.Clear();
    }

    /// <summary>Asks a handler to stop, because of the response to one of its requests.</summary>
    public void Stop(Lease job, StopReason reason)
    {
        if (reason == StopReason.LeaseLost)
        {
            Lose(job);
        }

        runner.Cancel(job, reason);
    }

    /// <summary>Drops a suspended lease and asks its handler to stop. It keeps the slot until it returns.</summary>
    public void Suspend(Lease job)
    {
        job.Context.IsSuspended = true;
        runner.Cancel(job, StopReason.Suspended);
        if (job.State == LeaseState.Running)
        {
            _orphanedHandlers.Add(job);
            var now = deadlineTimer.Now;
            Limit(job, now + options.StopGrace, now);
        }

        if (job.State is LeaseState.Running or LeaseState.Expired)
        {
            Remove(job);
        }
    }

    /// <summary>
    /// Releases the unstarted jobs with the listed fencing tokens, or all those of the listed queues if there are no
    /// tokens. The server sends a lease before its recall, so an unknown token belongs to a lease that has ended.
    /// </summary>
    public void Recall(V1.Recall recall)
    {
        var tokens = recall.Tokens.ToHashSet();
        GiveBackWaiting(
            job => tokens.Count > 0 ? tokens.Contains(job.Token) : recall.Queues.Contains(job.Context.Queue),
            ReturnPrefetched);
    }

    /// <summary>Stops requesting jobs from the server, and releases the jobs that have not started.</summary>
    public void StopTaking()
    {
        _isStopping = true;
        GiveBackWaiting(static _ => true, ReturnPrefetched);
    }

    public void CancelAll()
    {
        foreach (var job in _jobs.Values.Where(static job => job.State == LeaseState.Running))
        {
            runner.Cancel(job, StopReason.WorkerStopping);
        }
    }

    /// <summary>Times out waiting and running jobs. Called by the deadline timer.</summary>
    public void LookAtTimes()
    {
        var now = deadlineTimer.Now;
        GiveBackWaiting(job => job.Until <= now, GiveBackLate);
        ReturnSurplusIfStalled(now);
        Lease[] limited = [.. _jobs.Values.Where(static job => job.State == LeaseState.Running), .. _orphanedHandlers];
        _window.BlockedSlots = limited.Count(job => now - job.Since >= PrefetchWindow.StallTimeout);
        foreach (var job in limited.Where(job => job.Until <= now))
        {
            EndTime(job, now);
        }

        foreach (var job in limited.Concat(_waiting))
        {
            deadlineTimer.Set(job.Until, now);
        }

        WatchForStall(now);
    }

    // The time at which the oldest prefetched job will have waited too long for a slot. Null if every waiting job has a
    // free slot, or if the worker is set to keep prefetched jobs.
    private TimeSpan? StallAt => _window.ReleasesStalledJobs && _busy + _waiting.Count > options.Slots
        && _waiting.TryPeek(out var oldest)
            ? oldest.Since + PrefetchWindow.StallTimeout
            : null;

    private void WatchForStall(TimeSpan now)
    {
        if (StallAt is { } at)
        {
            deadlineTimer.Set(at, now);
        }
    }

    // Releases prefetched jobs if the oldest has waited too long for a slot. Keeps enough to fill the free slots, since
    // otherwise the leader would just send more.
    private void ReturnSurplusIfStalled(TimeSpan now)
    {
        if (StallAt <= now)
        {
            _window.Stall();
            var kept = options.Slots - _busy;
            GiveBackWaiting(_ => kept-- <= 0, ReturnPrefetched);
        }
    }

    private void EndTime(Lease job, TimeSpan now)
    {
        if (job is { State: LeaseState.Running, IsTimeUp: false } && TimeLeft(job) is var left && left > TimeSpan.Zero)
        {
            job.Until = now + left;
            return;
        }

        if (job is { State: LeaseState.Running, IsTimeUp: false })
        {
            job.IsTimeUp = true;
            job.Until = now + options.StopGrace;
            runner.Cancel(job, StopReason.RunTimeout);
            return;
        }

        job.Until = TimeSpan.MaxValue;
        if (job is { State: LeaseState.Running, CalledAt: 0 })
        {
            // The handler was never called, so release the job instead of failing it.
            _orphanedHandlers.Add(job);
            GiveBack(job);
            return;
        }

        if (job.State == LeaseState.Running)
        {
            _orphanedHandlers.Add(job);
            Report(job, JobResult.TimedOut(job.Context.RunTimeout));
        }

        ReplaceSlotIfAllowed(job);
    }

    // A handler that was never called is waiting for a thread, so a new slot would only lengthen that queue.
    private void ReplaceSlotIfAllowed(Lease job)
    {
        var (id, type) = (job.Context.Id, job.Context.Type);
        if (job.CalledAt == 0 || _hungHandlers.Count >= options.MaxLostSlots)
        {
            Log.StillRuns(options.Logger, id, type, options.StopGrace);
            return;
        }

        _orphanedHandlers.Remove(job);
        _hungHandlers.Add(job);
        Free(job);
        Log.SlotReplaced(options.Logger, id, type, options.StopGrace, _hungHandlers.Count, options.MaxLostSlots);
    }

    // Returns how much of the job's run timeout remains. The timeout counts from when the handler was actually called,
    // which may be later than when the job took its slot.
    private TimeSpan TimeLeft(Lease job) => job.CalledAt == 0 ? TimeSpan.Zero
        : job.Context.RunTimeout - options.TimeProvider.GetElapsedTime(job.CalledAt);

    private void GiveBackWaiting(Predicate<Lease> isMeant, Action<Lease> giveBack)
    {
        for (var left = _waiting.Count; left > 0; left--)
        {
            var job = _waiting.Dequeue();
            if (job.State == LeaseState.Waiting && isMeant(job))
            {
                giveBack(job);
            }
            else if (job.State == LeaseState.Waiting)
            {
                _waiting.Enqueue(job);
            }
        }
    }

    /// <summary>Drops a lease. A running handler is asked to stop, but its success may still be accepted.</summary>
    private void Lose(Lease job, StopReason reason = StopReason.LeaseLost)
    {
        switch (job.State)
        {
            case LeaseState.Running:
                job.State = LeaseState.Expired;
                job.Group = null;
                _orphanedHandlers.Add(job);
                var now = deadlineTimer.Now;
                Limit(job, now + options.StopGrace, now);
                runner.Cancel(job, reason);
                break;
            case LeaseState.Waiting or LeaseState.Marking:
                Remove(job);
                break;
            default:
                return;
        }

        Notify(observer => observer.OnLost(job.Context));
    }
}
