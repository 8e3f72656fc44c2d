using Sched.Wheel;

namespace Sched.Engine;

/// <summary>Writes the records of jobs that <see cref="SubmitHandler"/> has accepted, and creates their runs.</summary>
internal sealed class RunFactory(
    ApplyContext entry,
    EntryRecordCache reads,
    RunTable runs,
    QueueTable queues,
    ReadyRuns ready,
    WaitTable waits,
    FamilyTable families,
    RunTransitions transitions,
    UniqueKeys uniqueKeys,
    JobMutationHandler mutations)
{
    public ItemResult CreateRuns(
        QueueState queue,
        in NewJob request,
        OccurrenceRef? occurrence,
        long dueMs,
        NameKey key,
        int policy,
        in UniqueKeyClaim claim,
        TargetView[] dependencies)
    {
        var job = new JobRecord
        {
            Seq = runs.AllocateSeq(),
            Id = request.Id,
            NamespaceId = queue.NamespaceNumber,
            QueueId = queue.Number,
            DueMs = dueMs,
            DueIsDelay = request.DueIsDelay && request.DueMs > 0,
            SubmittedMs = entry.RequestTimeMs,
            Spec = claim.InheritedOwner == 0
                ? request.Spec
                : request.Spec with { Unique = request.Spec.Unique! with { Owner = claim.InheritedOwner } },
            Occurrence = occurrence,
        };
        reads.Put(in job);
        if (!request.Id.IsEmpty)
        {
            var id = JobIds.IsUuid(request.Id.Span) ? default : request.Id;
            reads.Put(new NameRecord
            {
                LookupKey = key,
                JobSeq = job.Seq,
                ContentHash = request.ContentHash,
                FullJobId = id,
            });
        }

        // Start the wait before any other job changes, so that it misses no change of a dependency's status.
        if (request.Dependencies is { Kind: var kind })
        {
            waits.Add(job.Seq, queue.NamespaceNumber, kind, dependencies);
        }

        if (request.Child is not null)
        {
            families.AddChild(in request, in job);
        }

        if (claim.ReplacedJobSeq > 0)
        {
            mutations.CancelReplacedJob(claim.ReplacedJobSeq, job.Seq);
        }

        return ActivateRun(queue, in job, policy, in claim, request.SourceFollowUp);
    }

    public ItemResult[] CreateRuns(QueueState queue, JobBlock jobs, NameKey firstName, int policy)
    {
        var block = new BlockRecord
        {
            FirstSeq = runs.LastSeq + 1,
            NamespaceId = queue.NamespaceNumber,
            QueueId = queue.Number,
            DueMs = entry.ResolveDueMs(jobs.DueMs, jobs.DueIsDelay),
            SubmittedMs = entry.RequestTimeMs,
            FirstIdKey = firstName,
            Jobs = jobs,
        };
        reads.Put(in block);
        var results = new ItemResult[jobs.Count];
        if (jobs.SharedSpec.HasOnlyBasicOptions && !jobs.HasKeyColumn && block.DueMs > entry.RequestTimeMs)
        {
            SchedulePlainRuns(queue, jobs, block.DueMs, results);
            return results;
        }

        for (var i = 0; i < results.Length; i++)
        {
            // Each job holds a reference to the policy. The caller already added the first job's reference.
            if (i > 0 && policy >= 0)
            {
                runs.Policies.AddReference(policy);
            }

            var (job, seq) = (block.GetJobHeader(i), runs.AllocateSeq());
            Invariant.Holds(job.Seq == seq);
            results[i] = ActivateRun(queue, in job, policy);
        }

        return results;
    }

    /// <summary>
    /// Expires a new job that arrived after its start deadline. Call it when the job has joined its batch and group,
    /// and before the next job, which may need its unique key or its quota.
    /// </summary>
    public void ExpireIfTooLate(in ItemResult result)
    {
        if (entry.Rules.ExpiresLateArrivals && result.Code == ResultCode.Done && result.DueMs < entry.ClockMs)
        {
            transitions.ExpireIfTooLate(result.RunSeq);
        }
    }

    // A faster version of Begin for jobs that have no special options and are not yet due. It avoids building a record
    // for each job.
    private void SchedulePlainRuns(QueueState queue, JobBlock jobs, long firstDueMs, ItemResult[] results)
    {
        var (ns, priority) = (queues.GetNamespaceOfQueue(queue.Number), jobs.SharedSpec.Priority);
        var basis = jobs.DueIsDelay ? DueTimeBase.Delay : DueTimeBase.Date;
        for (var i = 0; i < results.Length; i++)
        {
            var (seq, dueMs) = (runs.AllocateSeq(), firstDueMs + jobs.GetDueOffsetMs(i));
            var sizeClass = Ticket.SizeClassOf(jobs.GetJobBytes(i));
            runs.MarkLive(seq);
            ns.AdjustJobUsage(sizeClass, 1);
            queues.AdjustScheduledCount(queue, dueMs, 1);
            var ticket = Ticket.Create(seq, queue.Number, dueMs, priority, sizeClass, TicketKind.Job, isPlain: true);
            runs.TimingWheel.Insert(ticket.With(basis));
            results[i] = new ItemResult(ResultCode.Done, seq, RunState.Scheduled, DueMs: dueMs);
        }
    }

    // Makes a stored job live and adds it to the wheel or a ready list.
    private ItemResult ActivateRun(
        QueueState queue, in JobRecord job, int policy, in UniqueKeyClaim claim = default, FollowUp? follows = null)
    {
        var ticket = job.InitialTicket;
        transitions.MarkLive(in job, queue, policy);
        uniqueKeys.AcquireKey(in job, in claim);
        var isLate = IsLateArrival(in job);
        if (!isLate)
        {
            runs.StartDeadlines.SetTimer(ticket, job.Spec.StartDeadlineMs);
        }

        if (follows is not null && queue.BlockedKeyCount > 0)
        {
            transitions.LetFollowUpBypassBlocker(queue, job.Seq, follows);
        }

        var isHeld = !ticket.IsPlain && waits.IsHeld(job.Seq);
        if (isHeld && job.DueMs > entry.RequestTimeMs)
        {
            // With a row, the run can be cancelled without reading its record.
            transitions.EnqueueRun(runs.AddRow(in ticket, RunState.Scheduled));
            return new ItemResult(ResultCode.Done, job.Seq, RunState.Scheduled, DueMs: job.DueMs);
        }

        if (job.DueMs > entry.RequestTimeMs)
        {
            queues.AdjustScheduledCount(queue, job.DueMs, 1);
            runs.TimingWheel.Insert(ticket);
            return new ItemResult(ResultCode.Done, job.Seq, RunState.Scheduled, DueMs: job.DueMs);
        }

        var isOrdered = ready.Lines.JoinsLineWhenDue(in ticket);
        if (entry.RequestTimeMs > entry.ClockMs
            || (isOrdered && !isHeld
                && runs.TimingWheel.Time < entry.ClockMs && runs.TimingWheel.NextDue <= entry.ClockMs))
        {
            // The clock of a paused cluster has not reached the job yet. Or the wheel may still hold an overdue job of
            // the same key, which this job must not overtake.
            var slot = runs.AddRow(ticket.At(entry.RequestTimeMs), RunState.Scheduled);
            runs.EditRow(slot).DueClockEra = entry.ClockEra;
            if (isLate)
            {
                ShortenStartDeadline(slot, in job);
            }

            transitions.EnqueueRun(slot);
            return new ItemResult(ResultCode.Done, job.Seq, RunState.Scheduled, DueMs: job.DueMs);
        }

        if (isLate)
        {
            var slot = runs.AddRow(in ticket, RunState.Ready);
            ShortenStartDeadline(slot, in job);
            transitions.EnqueueRun(slot);
        }
        else
        {
            ready.AddRun(queue, ticket);
        }

        var state = isHeld || (claim.MustWaitForHolder && !isOrdered) ? RunState.Scheduled : RunState.Ready;
        return new ItemResult(ResultCode.Done, job.Seq, state, DueMs: job.DueMs);
    }

    // Whether the job has a start deadline and arrives after its due time. 0 is no due time. A paused cluster
    // has no reliable time.
    private bool IsLateArrival(in JobRecord job) =>
        job.DueMs > 0 && job.DueMs < job.SubmittedMs && job.Spec.StartDeadlineMs > 0
        && entry.Rules.ExpiresLateArrivals && !entry.IsClusterPaused;

    // Only the start deadline counts from the due time. The run's age and its place in its queue count from now.
    private void ShortenStartDeadline(int slot, in JobRecord job)
    {
        runs.LateRuns.Add(job.Seq, job.SubmittedMs - job.DueMs);
        if (!runs.IsPastStartDeadline(in runs[slot], entry.ClockMs))
        {
            runs.StartDeadlines.SetTimer(slot);
        }
    }
}
