namespace Sched.Sdk.Internal;

/// <content>Processes handler results and the server's ack responses.</content>
internal sealed partial class LeaseTracker
{
    public V1.AckBlock? TakeAcks() => _acks.Take();

    public void Finish(Lease job, JobResult result, TimeSpan now)
    {
        if (!_hungHandlers.Remove(job))
        {
            _window.Record(now - job.Since);
            Free(job);
            _orphanedHandlers.Remove(job);
        }

        if (job.State is not (LeaseState.Running or LeaseState.Expired))
        {
            return;
        }

        if (result.Kind == JobResultKind.RateLimited)
        {
            ReportRateLimit(job, result);
        }
        else if (result.Kind != JobResultKind.Release)
        {
            Report(job, result);
        }
        else if (job.State == LeaseState.Running)
        {
            GiveBack(job);
        }
        else
        {
            Remove(job);
        }
    }

    /// <summary>Handles an ack response. Returns false if it is unknown whether an ack was committed.</summary>
    public bool OnAckResult(V1.AckResult answer)
    {
        var rejected = answer.Rejected.ToDictionary(static ack => ack.FencingToken, static ack => ack.Reason);
        var isKnown = true;
        List<Lease> lost = [];
        foreach (var job in _acks.TakeAcknowledged(answer.Sequence))
        {
            if (!rejected.TryGetValue(job.Token, out var reason))
            {
                Remove(job);
                Notify(observer => observer.OnAckAccepted(job.Context, job.Result!.Kind));
            }
            else if (reason == ErrorReasons.CommitUnknown || job.Group is not null)
            {
                // The commit outcome is unknown, or the server may no longer remember the lease group that a bitmap ack
                // referred to. Resend the ack individually.
                isKnown &= reason != ErrorReasons.CommitUnknown;
                job.Group = null;
                _acks.Add(job);
            }
            else if (reason == ErrorReasons.FeatureNotEnabled)
            {
                // The lease continues, and would block the job until its run timeout.
                Report(job, JobResult.Retry(
                    $"The handler's result {job.Result!.Kind} needs a higher feature level than the cluster has. "
                    + "Upgrade all nodes, then run: schedctl cluster finalize."));
            }
            else if (reason != ErrorReasons.LeaseNotOwned || job.EndedSession.Length == 0 || !_acks.TryPutOff(job))
            {
                Remove(job);
                lost.Add(job);
                Notify(observer => observer.OnAckRejected(job.Context, reason));
            }
        }

        if (lost.Count > 0)
        {
            Log.Rejected(options.Logger, lost.Count, lost[0].Context.Id, lost[0].Token, rejected[lost[0].Token]);
        }

        ReturnWithheld();
        return isKnown;
    }

    public void Disconnected() => _acks.Reopen();

    /// <summary>
    /// Resends acks that were rejected because the worker considered its session expired before the server did.
    /// </summary>
    public void RepeatTooEarly() => _acks.AddTooEarly();

    private void Report(Lease job, JobResult result)
    {
        job.State = LeaseState.Finished;
        job.Result = result;
        _acks.Add(job);
    }

    private void Notify(Action<IJobObserver> call)
    {
        if (options.Observer is not { } observer)
        {
            return;
        }

        try
        {
            call(observer);
        }
        catch (Exception error)
        {
            Log.ObserverThrew(options.Logger, error);
        }
    }
}
