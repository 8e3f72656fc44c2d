namespace Sched.Engine;

/// <summary>
/// Handles submissions. The job ID makes them idempotent: a duplicate gets the original result. Each job in a command
/// is accepted or rejected independently, except as <see cref="SubmitOrder"/> requires.
/// </summary>
internal sealed partial class SubmitHandler(
    ApplyContext entry,
    RunTable runs,
    QueueTable queues,
    RunHistory history,
    ScheduleRuns scheduleRuns,
    RunLookup lookup,
    UniqueKeys uniqueKeys,
    RunFactory runFactory)
{
    /// <summary>
    /// The index of the job that the last <see cref="SubmitJobs"/> command was processing. If the command threw an
    /// exception, this identifies the job that caused it.
    /// </summary>
    public int CurrentItem { get; private set; }

    public Result Submit(SubmitJobs submit)
    {
        var answers = new ItemResult[submit.Jobs.Length];
        queues.TryFindNamespace(submit.Namespace, out var space);
        var isLimited = false;
        for (var i = 0; i < answers.Length; i++)
        {
            CurrentItem = i;
            ref readonly var asked = ref submit.Jobs[i];
            var earlier = isLimited ? SubmitOrder.RejectionOf(submit, answers.AsSpan(0, i), i) : ResultCode.Done;
            answers[i] = asked.Follows is { } followUp
                ? SubmitFollowUp(space, in asked, submit.Queues[asked.Queue], followUp)
                : Submit(space, in asked, submit.Queues[asked.Queue], earlier);
            isLimited |= SubmitOrder.IsLimit(answers[i].Code);
        }

        return new Result(ResultCode.Done, answers, []);
    }

    // Submits a follow-up job and removes it from the list of pending follow-ups, even if the submission is rejected.
    private ItemResult SubmitFollowUp(NamespaceState? space, in NewJob asked, string queueName, FollowUp followUp)
    {
        if (!history.TakeFollowUp(followUp))
        {
            return new ItemResult(ResultCode.FollowUpGone);
        }

        // The parent's batch, if any, already counted this follow-up when the parent finished. Below, either add the
        // job to the batch or undo that count.
        var batch = followUp.IsOfBatch ? null : history.Batches.BatchOf(followUp.Seq);
        var result = batch?.Stage == BatchStage.Cancelled
            ? new ItemResult(ResultCode.FollowUpGone)
            : Submit(space, asked with { Batch = default }, queueName, ResultCode.Done);
        var isRejected = RejectedFollowUp.IsRejection(result.Code);
        if (isRejected)
        {
            history.NoteRejected(followUp, result.Code);
        }

        if (batch is not null && result.Code == ResultCode.Done)
        {
            history.Batches.AddJob(batch, result.Seq, queueName, isFollowUp: true);
        }
        else if (batch is not null)
        {
            history.Batches.Withdraw(batch, isRejected);
            scheduleRuns.NoteFinishedBatches();
        }

        return result;
    }

    private ItemResult Submit(NamespaceState? space, in NewJob asked, string queueName, ResultCode earlier)
    {
        if (space is null)
        {
            return new ItemResult(ResultCode.NamespaceNotFound);
        }

        if (!CommandBounds.Hold(in asked))
        {
            return new ItemResult(ResultCode.OutOfBounds);
        }

        var batch = asked.Batch.IsEmpty ? null : history.Batches.Index.Find(space.Number, asked.Batch.Span);
        var key = default(NameKey);
        var isSuperseded = asked.Spec.Unique is not null && queues.Versions.IsSuperseded(VersionOf(space, in asked));
        if (!asked.Id.IsEmpty)
        {
            key = JobIds.KeyOf(entry.HashKey, space.Number, asked.Id.Span);
            if (lookup.TryFindByName(key, asked.Id.Span, out var name) && lookup.TryShowTaken(name.Seq, out var old))
            {
                var isSame = name.ContentHash == asked.ContentHash
                    && (batch is null || history.Batches.BatchOf(name.Seq) == batch);
                if (isSame || !isSuperseded)
                {
                    return old with { Code = isSame ? ResultCode.Duplicate : ResultCode.JobIdReused };
                }
            }
        }

        if (isSuperseded)
        {
            return new ItemResult(ResultCode.Superseded);
        }

        if (!asked.Batch.IsEmpty && CapacityIn(batch) is not ResultCode.Done and var closed)
        {
            return new ItemResult(closed);
        }

        return earlier == ResultCode.Done ? SubmitNew(space, in asked, queueName, key, batch) : new ItemResult(earlier);
    }

    private ItemResult SubmitNew(
        NamespaceState space, in NewJob asked, string queueName, NameKey key, BatchState? batch)
    {
        var dueMs = entry.DueOf(asked.DueMs, asked.DueIsDelay);
        if (dueMs > Limits.DueMsMax)
        {
            return new ItemResult(ResultCode.DueOutOfRange);
        }

        // Follow-ups skip the quota check, because a follow-up takes over the quota that its parent job used.
        var version = VersionOf(space, in asked);
        var conflict = uniqueKeys.Check(space.Number, asked.Spec.Unique, out var claim);
        if (asked.Follows is null
            && CapacityFor(space, in asked, in version, claim.Replaced) is not ResultCode.Done and var full)
        {
            return new ItemResult(full);
        }

        OccurrenceRef? occurrence = null;
        if (!asked.Schedule.IsEmpty
            && scheduleRuns.CheckManualRun(space.Number, asked.Schedule, out occurrence) is { } busy)
        {
            return busy;
        }

        if (conflict is { } rejection)
        {
            return rejection;
        }

        if (claim.Replaced > 0 && IsProtected(history.Batches.BatchOf(claim.Replaced), asked.Follows))
        {
            return new ItemResult(ResultCode.CommandRoleRequired);
        }

        var found = queues.FindOrCreate(space, queueName, out var queue);
        if (found != ResultCode.Done)
        {
            return new ItemResult(found);
        }

        var policy = -1;
        if (asked.Spec.Policy is { } rules && !runs.Policies.TryTake(space.Number, rules, out policy))
        {
            return new ItemResult(ResultCode.TooManyPolicies);
        }

        // From here on the item cannot fail.
        queues.Versions.Record(space, in version, isSubmission: false);
        if (asked.Follows is null)
        {
            space.CountSubmits(entry.SteadyMs);
        }

        if (batch is null)
        {
            return runFactory.Accept(queues[queue], in asked, occurrence, dueMs, key, policy, in claim);
        }

        // Count the new job in the batch before creating it. It may replace the batch's last unfinished job (same
        // unique key), and the batch must not complete at that moment.
        history.Batches.Expect(batch);
        var result = runFactory.Accept(queues[queue], in asked, occurrence, dueMs, key, policy, in claim);
        history.Batches.AddJob(batch, result.Seq, queues[queue].Name, isFollowUp: false);
        return result;
    }

    // A follow-up has no caller, and so no role. It may replace only the jobs of its parent's batch.
    private bool IsProtected(BatchState? batch, FollowUp? follows) => follows is null
        ? entry.Restrictions.Protects(batch)
        : batch is { MayStartCommand: true } && batch != history.Batches.BatchOf(follows.Seq);

    private ResultCode CapacityIn(BatchState? batch) => batch switch
    {
        null => ResultCode.BatchNotFound,
        _ when entry.Restrictions.IsUnchecked(batch.Number) => ResultCode.BatchNotFound,
        { TakesJobs: false } => ResultCode.BatchDone,
        { Members: >= Limits.JobsPerBatch } => ResultCode.BatchFull,
        _ => ResultCode.Done,
    };

    // A job takes over the quota of the job that it replaces. That job has a unique key, and therefore an options row.
    private ResultCode CapacityFor(NamespaceState space, in NewJob asked, in VersionStamp version, long replaced)
    {
        var bytes = (1L << asked.Spec.SizeClass) + (queues.Versions.IsNew(in version) ? Limits.VersionBytes : 0);
        var code = runs.IsFull ? ResultCode.TooManyJobs
            : replaced > 0 && runs.TryGetSide(replaced, out var side)
                ? space.CapacityForChange(bytes - (1L << runs.Sides.Peek(side).Terms.SizeClass), entry.SteadyMs)
            : space.CapacityForSubmit(1, bytes, entry.SteadyMs);
        return code == ResultCode.Done ? queues.Versions.CapacityForRow(space, in version) : code;
    }

    private VersionStamp VersionOf(NamespaceState space, in NewJob asked) =>
        asked.Spec.Unique is { } rule ? queues.Versions.OfKey(space, rule.Key.Span, rule.Version, rule.Owner) : default;
}
