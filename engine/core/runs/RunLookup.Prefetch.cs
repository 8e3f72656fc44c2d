using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Collects the records that a log entry's commands will need, so that they can be read from the store in batches. Time
/// advances, lease grants and the first ack of a lease need no records.
/// </summary>
internal sealed partial class RunLookup
{
    public void PrefetchRecords(ReadOnlySpan<Command> commands)
    {
        reads.Clear();
        foreach (var command in commands)
        {
            command.Prefetch(this);
        }

        reads.FetchRequested();
        foreach (var command in commands)
        {
            command.PrefetchUniqueKeys(this);
        }

        reads.FetchRequested();
    }

    public void RequestRecords(CancelByKey cancel)
    {
        if (queues.TryFindNamespace(cancel.Namespace, out var ns))
        {
            reads.RequestName(JobIds.HashUniqueKey(entry.HashKey, ns.Number, cancel.Key.Span));
        }
    }

    public void RequestRecords(BulkStep step)
    {
        foreach (var run in step.Runs)
        {
            reads.RequestRun(run);
        }
    }

    public void RequestRecords(ReleaseRuns release)
    {
        foreach (var run in release.Runs)
        {
            RequestOutcome(run.Seq);
        }
    }

    public void RequestRecords(SubmitJobs submit)
    {
        foreach (ref readonly var job in submit.Jobs.AsSpan())
        {
            RequestTargets(job.Parents?.Targets ?? []);
        }

        if (!queues.TryFindNamespace(submit.Namespace, out var ns))
        {
            return;
        }

        foreach (ref readonly var job in submit.Jobs.AsSpan())
        {
            if (!job.Id.IsEmpty)
            {
                reads.RequestName(JobIds.ComputeIdKey(entry.HashKey, ns.Number, job.Id.Span));
            }

            if (job.Spec.Unique is { } rule)
            {
                reads.RequestName(JobIds.HashUniqueKey(entry.HashKey, ns.Number, rule.Key.Span));
            }
        }
    }

    public void RequestRecords(SubmitBlock submit)
    {
        if (queues.TryFindNamespace(submit.Namespace, out var ns) && CommandBounds.IsValid(submit.Jobs))
        {
            var first = JobIds.ComputeIdKey(
                entry.HashKey, ns.Number, submit.Jobs.UuidHighBits, submit.Jobs.FirstUuidLowBits);
            for (var i = 0; i < submit.Jobs.ReservedIdCount; i++)
            {
                reads.RequestName(first.WithPosition(first.PositionInSeries + i));
            }
        }
    }

    public void RequestRecords(string spaceName, JobRef[] jobs)
    {
        if (!queues.TryFindNamespace(spaceName, out var ns))
        {
            return;
        }

        foreach (var job in jobs)
        {
            if (JobIds.TryGetSeq(job.Id.Span, out var seq))
            {
                reads.RequestRun(seq);
            }
            else
            {
                reads.RequestName(JobIds.ComputeIdKey(entry.HashKey, ns.Number, job.Id.Span));
            }
        }
    }

    public void RequestRecords(AckRuns ack)
    {
        foreach (ref readonly var item in ack.Items.AsSpan())
        {
            RequestOutcome(item.Seq);
            RequestAttemptRecord(in item);
        }

        var seqs = leases.CopyBlockRunSeqs(ack, stackalloc long[Limits.MaxRunsPerGrant]);
        for (var bit = 0; bit < seqs.Length; bit++)
        {
            if (ack.HasSucceeded(bit))
            {
                RequestOutcome(seqs[bit]);
            }
        }
    }

    // Prefetches the attempt record if the ack arrives after its lease has ended, because the ack's error message is
    // then stored in that record.
    private void RequestAttemptRecord(in AckItem item)
    {
        if (item.Token.IsNone || !item.AckType.TryGetRetryOutcome(out _))
        {
            return;
        }

        var isCurrentLease = runs.TryGetSlot(item.Seq, out var slot)
            && runs[slot].State == RunState.Leased && runs[slot].LeaseToken == item.Token.Value;
        if (!isCurrentLease)
        {
            reads.RequestAttempt(item.Token);
        }
    }

    // A worker can name any run here, also one of another namespace, so this must not read the run's payload.
    private void RequestOutcome(long seq)
    {
        if (seq is > 0 and <= Ticket.MaxSeq && !runs.LiveSeqs[seq])
        {
            reads.RequestOutcome(seq);
        }
    }

    public void RequestUniqueKeys(string spaceName, JobRef[] jobs)
    {
        if (!queues.TryFindNamespace(spaceName, out var ns))
        {
            return;
        }

        foreach (var job in jobs)
        {
            if (TryFindById(ns.Number, job.Id.Span, out var seq))
            {
                RequestUniqueKey(seq);
            }
        }
    }

    public void RequestUniqueKey(long seq)
    {
        if (reads.TryGetJob(seq, out var job) && job.Spec.Unique is { } rule)
        {
            reads.RequestName(JobIds.HashUniqueKey(entry.HashKey, job.NamespaceId, rule.Key.Span));
        }
    }
}
