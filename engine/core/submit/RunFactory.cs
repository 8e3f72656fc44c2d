using Sched.Wheel;

namespace Sched.Engine;

/// <summary>Writes the records of jobs that <see cref="SubmitHandler"/> has accepted, and creates their runs.</summary>
internal sealed class RunFactory(
    ApplyContext entry,
    EntryReads reads,
    RunTable runs,
    QueueTable queues,
    ReadyRuns ready,
    RunTransitions transitions,
    UniqueKeys uniqueKeys,
    JobMutationHandler mutations)
{
    public ItemResult Accept(
        QueueState queue,
        in NewJob request,
        OccurrenceRef? occurrence,
        long dueMs,
        NameKey key,
        int policy,
        in KeyClaim claim)
    {
        var job = new JobRecord
        {
            Seq = runs.NextSeq(),
            Id = request.Id,
            Namespace = queue.Namespace,
            Queue = queue.Number,
            DueMs = dueMs,
            DueIsDelay = request.DueIsDelay && request.DueMs > 0,
            SubmittedMs = entry.RequestMs,
            Spec = claim.InheritedOwner == 0
                ? request.Spec
                : request.Spec with { Unique = request.Spec.Unique! with { Owner = claim.InheritedOwner } },
            Occurrence = occurrence,
        };
        reads.Put(in job);
        if (!request.Id.IsEmpty)
        {
            var id = JobIds.IsUuid(request.Id.Span) ? default : request.Id;
            reads.Put(new NameRecord { Key = key, Seq = job.Seq, ContentHash = request.ContentHash, Id = id });
        }

        if (claim.Replaced > 0)
        {
            mutations.Replace(claim.Replaced, job.Seq);
        }

        return Begin(queue, in job, policy, in claim, request.Follows);
    }

    public ItemResult[] Accept(QueueState queue, JobBlock jobs, NameKey firstName, int policy)
    {
        var block = new BlockRecord
        {
            FirstSeq = runs.LastSeq + 1,
            Namespace = queue.Namespace,
            Queue = queue.Number,
            DueMs = entry.DueOf(jobs.DueMs, jobs.DueIsDelay),
            SubmittedMs = entry.RequestMs,
            FirstName = firstName,
            Jobs = jobs,
        };
        reads.Put(in block);
        var results = new ItemResult[jobs.Count];
        if (jobs.Spec.IsPlain && block.DueMs > entry.RequestMs)
        {
            BeginPlain(queue, jobs, block.DueMs, results);
            return results;
        }

        for (var i = 0; i < results.Length; i++)
        {
            // Each job holds a reference to the policy. The caller already added the first job's reference.
            if (i > 0 && policy >= 0)
            {
                runs.Policies.Acquire(policy);
            }

            var (job, seq) = (block.HeadAt(i), runs.NextSeq());
            Invariant.Holds(job.Seq == seq);
            results[i] = Begin(queue, in job, policy);
        }

        return results;
    }

    // A faster version of Begin for jobs that have no special options and are not yet due. It avoids building a record
    // for each job.
    private void BeginPlain(QueueState queue, JobBlock jobs, long firstDueMs, ItemResult[] results)
    {
        var (space, priority) = (queues.SpaceOf(queue.Number), jobs.Spec.Priority);
        var basis = jobs.DueIsDelay ? DueTimeBase.Delay : DueTimeBase.Date;
        for (var i = 0; i < results.Length; i++)
        {
            var (seq, dueMs) = (runs.NextSeq(), firstDueMs + jobs.DueOffsetAt(i));
            var sizeClass = Ticket.SizeClassOf(jobs.BytesAt(i));
            runs.MarkLive(seq);
            space.CountJob(sizeClass, 1);
            queues.CountScheduled(queue, dueMs, 1);
            var ticket = Ticket.Create(seq, queue.Number, dueMs, priority, sizeClass, TicketKind.Job, isPlain: true);
            runs.Wheel.Insert(ticket.With(basis));
            results[i] = new ItemResult(ResultCode.Done, seq, RunState.Scheduled, DueMs: dueMs);
        }
    }

    // Makes a stored job live and adds it to the wheel or a ready list.
    private ItemResult Begin(
        QueueState queue, in JobRecord job, int policy, in KeyClaim claim = default, FollowUp? follows = null)
    {
        var ticket = job.Ticket;
        transitions.MarkLive(in job, queue, policy);
        uniqueKeys.Acquire(in job, in claim);
        runs.StartDeadlines.Arm(ticket, job.Spec.StartDeadlineMs);
        if (follows is not null && queue.BlockedKeys > 0)
        {
            transitions.BypassBlockingRun(queue, job.Seq, follows);
        }

        if (job.DueMs > entry.RequestMs)
        {
            queues.CountScheduled(queue, job.DueMs, 1);
            runs.Wheel.Insert(ticket);
            return new ItemResult(ResultCode.Done, job.Seq, RunState.Scheduled, DueMs: job.DueMs);
        }

        var isOrdered = ready.IsOrdered(in ticket);
        if (entry.RequestMs > entry.ClockMs
            || (isOrdered && runs.Wheel.Time < entry.ClockMs && runs.Wheel.NextDue <= entry.ClockMs))
        {
            // The clock of a paused cluster has not reached the job yet. Or the wheel may still hold an overdue job of
            // the same key, which this job must not overtake.
            var slot = runs.AddRow(ticket.At(entry.RequestMs), RunState.Scheduled);
            runs.Change(slot).DelayEra = entry.Era;
            transitions.Enqueue(slot);
            return new ItemResult(ResultCode.Done, job.Seq, RunState.Scheduled, DueMs: job.DueMs);
        }

        ready.Add(queue, ticket);
        var state = claim.MustWait && !isOrdered ? RunState.Scheduled : RunState.Ready;
        return new ItemResult(ResultCode.Done, job.Seq, state, DueMs: job.DueMs);
    }
}
