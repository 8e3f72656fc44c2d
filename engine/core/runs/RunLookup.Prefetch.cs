using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Collects the records that a log entry's commands will need, so that they can be read from the store in batches. Time
/// advances, lease grants and the first ack of a lease need no records.
/// </summary>
internal sealed partial class RunLookup
{
    public void Prefetch(ReadOnlySpan<Command> commands)
    {
        reads.Clear();
        foreach (var command in commands)
        {
            command.Prefetch(this);
        }

        reads.Fetch();
        foreach (var command in commands)
        {
            command.PrefetchUniqueKeys(this);
        }

        reads.Fetch();
    }

    public void Want(CancelByKey cancel)
    {
        if (queues.TryFindNamespace(cancel.Namespace, out var space))
        {
            reads.RequestName(JobIds.UniqueKeyOf(entry.HashKey, space.Number, cancel.Key.Span));
        }
    }

    public void Want(BulkStep step)
    {
        foreach (var run in step.Runs)
        {
            reads.RequestRun(run);
        }
    }

    public void Want(ReleaseRuns release)
    {
        foreach (var run in release.Runs)
        {
            WantOutcome(run.Seq);
        }
    }

    public void Want(SubmitJobs submit)
    {
        if (!queues.TryFindNamespace(submit.Namespace, out var space))
        {
            return;
        }

        foreach (ref readonly var job in submit.Jobs.AsSpan())
        {
            if (!job.Id.IsEmpty)
            {
                reads.RequestName(JobIds.KeyOf(entry.HashKey, space.Number, job.Id.Span));
            }

            if (job.Spec.Unique is { } rule)
            {
                reads.RequestName(JobIds.UniqueKeyOf(entry.HashKey, space.Number, rule.Key.Span));
            }
        }
    }

    public void Want(SubmitBlock submit)
    {
        if (queues.TryFindNamespace(submit.Namespace, out var space) && CommandBounds.IsValid(submit.Jobs))
        {
            var first = JobIds.KeyOf(entry.HashKey, space.Number, submit.Jobs.IdHigh, submit.Jobs.IdLow);
            for (var i = 0; i < submit.Jobs.ReservedIds; i++)
            {
                reads.RequestName(first.At(first.Position + i));
            }
        }
    }

    public void Want(string spaceName, JobRef[] jobs)
    {
        if (!queues.TryFindNamespace(spaceName, out var space))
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
                reads.RequestName(JobIds.KeyOf(entry.HashKey, space.Number, job.Id.Span));
            }
        }
    }

    public void Want(AckRuns ack)
    {
        foreach (ref readonly var item in ack.Items.AsSpan())
        {
            WantOutcome(item.Seq);
            RequestAttempt(in item);
        }

        var seqs = leases.SeqsOf(ack, stackalloc long[Limits.RunsPerGrant]);
        for (var bit = 0; bit < seqs.Length; bit++)
        {
            if (ack.HasSucceeded(bit))
            {
                WantOutcome(seqs[bit]);
            }
        }
    }

    // Prefetches the attempt record if the ack arrives after its lease has ended, because the ack's error message is
    // then stored in that record.
    private void RequestAttempt(in AckItem item)
    {
        if (item.Token.IsNone || !item.AckType.EndsLease(out _))
        {
            return;
        }

        var isCurrentLease = runs.TryGetSlot(item.Seq, out var slot)
            && runs[slot].State == RunState.Leased && runs[slot].Token == item.Token.Value;
        if (!isCurrentLease)
        {
            reads.RequestAttempt(item.Token);
        }
    }

    private void WantOutcome(long seq)
    {
        if (seq is > 0 and <= Ticket.SeqMax && !runs.Live[seq])
        {
            reads.RequestRun(seq);
        }
    }

    public void WantUniqueKeys(string spaceName, JobRef[] jobs)
    {
        if (!queues.TryFindNamespace(spaceName, out var space))
        {
            return;
        }

        foreach (var job in jobs)
        {
            if (TryFindById(space.Number, job.Id.Span, out var seq))
            {
                WantUniqueKey(seq);
            }
        }
    }

    public void WantUniqueKey(long seq)
    {
        if (reads.TryGetJob(seq, out var job) && job.Spec.Unique is { } rule)
        {
            reads.RequestName(JobIds.UniqueKeyOf(entry.HashKey, job.Namespace, rule.Key.Span));
        }
    }
}
