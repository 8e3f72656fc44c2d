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
        var results = new ItemResult[submit.Jobs.Length];
        queues.TryFindNamespace(submit.Namespace, out var space);
        var isLimited = false;
        for (var i = 0; i < results.Length; i++)
        {
            CurrentItem = i;
            ref readonly var request = ref submit.Jobs[i];
            var earlier = isLimited ? SubmitOrder.RejectionOf(submit, results.AsSpan(0, i), i) : ResultCode.Done;
            results[i] = request.Follows is { } followUp
                ? SubmitFollowUp(space, in request, submit.Queues[request.Queue], followUp)
                : Submit(space, in request, submit.Queues[request.Queue], earlier);
            isLimited |= SubmitOrder.IsLimit(results[i].Code);
        }

        return new Result(ResultCode.Done, results, []);
    }

    // Submits a follow-up job and removes it from the list of pending follow-ups, even if the submission is rejected.
    private ItemResult SubmitFollowUp(NamespaceState? space, in NewJob request, string queueName, FollowUp followUp)
    {
        if (!history.TakeFollowUp(followUp))
        {
            return new ItemResult(ResultCode.FollowUpGone);
        }

        // The parent's batch, if any, already counted this follow-up when the parent finished. Below, either add the
        // job to the batch or undo that count.
        var batch = followUp.IsForBatch ? null : history.Batches.BatchOf(followUp.Seq);
        var result = batch?.Stage == BatchStage.Cancelled
            ? new ItemResult(ResultCode.FollowUpGone)
            : Submit(space, request with { Batch = default }, queueName, ResultCode.Done);
        var isRejected = RejectedFollowUp.IsRejection(result.Code);
        if (isRejected)
        {
            history.RecordRejection(followUp, result.Code);
        }

        if (batch is not null && result.Code == ResultCode.Done)
        {
            history.Batches.AddJob(batch, result.Seq, queueName, isFollowUp: true);
        }
        else if (batch is not null)
        {
            history.Batches.Withdraw(batch, isRejected);
            scheduleRuns.RecordFinishedBatches();
        }

        return result;
    }

    private ItemResult Submit(NamespaceState? space, in NewJob request, string queueName, ResultCode earlier)
    {
        if (space is null)
        {
            return new ItemResult(ResultCode.NamespaceNotFound);
        }

        if (!CommandBounds.IsValid(in request))
        {
            return new ItemResult(ResultCode.OutOfBounds);
        }

        var batch = request.Batch.IsEmpty ? null : history.Batches.Index.Find(space.Number, request.Batch.Span);
        var key = default(NameKey);
        var isSuperseded = request.Spec.Unique is not null
            && queues.Versions.IsSuperseded(VersionOf(space, in request));
        if (!request.Id.IsEmpty)
        {
            key = JobIds.KeyOf(entry.HashKey, space.Number, request.Id.Span);
            if (lookup.TryFindByName(key, request.Id.Span, out var name)
                && lookup.TryGetReservedResult(name.Seq, out var old))
            {
                var isSame = name.ContentHash == request.ContentHash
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

        if (!request.Batch.IsEmpty && CapacityIn(batch) is not ResultCode.Done and var closed)
        {
            return new ItemResult(closed);
        }

        return earlier == ResultCode.Done
            ? SubmitNew(space, in request, queueName, key, batch)
            : new ItemResult(earlier);
    }

    private ItemResult SubmitNew(
        NamespaceState space, in NewJob request, string queueName, NameKey key, BatchState? batch)
    {
        var dueMs = entry.DueOf(request.DueMs, request.DueIsDelay);
        if (dueMs > Limits.DueMsMax)
        {
            return new ItemResult(ResultCode.DueOutOfRange);
        }

        // Follow-ups skip the quota check, because a follow-up takes over the quota that its parent job used.
        var version = VersionOf(space, in request);
        var conflict = uniqueKeys.Check(space.Number, request.Spec.Unique, out var claim);
        if (request.Follows is null
            && CapacityFor(space, in request, in version, claim.Replaced) is not ResultCode.Done and var full)
        {
            return new ItemResult(full);
        }

        OccurrenceRef? occurrence = null;
        if (!request.Schedule.IsEmpty
            && scheduleRuns.CheckManualRun(space.Number, request.Schedule, out occurrence) is { } busy)
        {
            return busy;
        }

        if (conflict is { } rejection)
        {
            return rejection;
        }

        if (claim.Replaced > 0 && IsProtected(history.Batches.BatchOf(claim.Replaced), request.Follows))
        {
            return new ItemResult(ResultCode.CommandRoleRequired);
        }

        var code = queues.FindOrCreate(space, queueName, out var queue);
        if (code != ResultCode.Done)
        {
            return new ItemResult(code);
        }

        var policy = -1;
        if (request.Spec.Policy is { } requested && !runs.Policies.TryAcquire(space.Number, requested, out policy))
        {
            return new ItemResult(ResultCode.TooManyPolicies);
        }

        // From here on the item cannot fail.
        queues.Versions.Record(space, in version, isSubmission: false);
        if (request.Follows is null)
        {
            space.CountSubmits(entry.SteadyMs);
        }

        if (batch is null)
        {
            return runFactory.Accept(queues[queue], in request, occurrence, dueMs, key, policy, in claim);
        }

        // Count the new job in the batch before creating it. It may replace the batch's last unfinished job (same
        // unique key), and the batch must not complete at that moment.
        history.Batches.Expect(batch);
        var result = runFactory.Accept(queues[queue], in request, occurrence, dueMs, key, policy, in claim);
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
        { AcceptsJobs: false } => ResultCode.BatchDone,
        { Members: >= Limits.JobsPerBatch } => ResultCode.BatchFull,
        _ => ResultCode.Done,
    };

    // A job takes over the quota of the job that it replaces. That job has a unique key, and therefore an options row.
    private ResultCode CapacityFor(NamespaceState space, in NewJob request, in VersionStamp version, long replaced)
    {
        var bytes = (1L << request.Spec.SizeClass) + (queues.Versions.IsNew(in version) ? Limits.VersionBytes : 0);
        var code = runs.IsFull ? ResultCode.TooManyJobs
            : replaced > 0 && runs.TryGetOptionSlot(replaced, out var optionSlot)
                ? space.CapacityForChange(
                    bytes - (1L << runs.OptionRows.Peek(optionSlot).Options.SizeClass), entry.SteadyMs)
            : space.CapacityForSubmit(1, bytes, entry.SteadyMs);
        return code == ResultCode.Done ? queues.Versions.CapacityForRow(space, in version) : code;
    }

    private VersionStamp VersionOf(NamespaceState space, in NewJob request) =>
        request.Spec.Unique is { } rule
            ? queues.Versions.StampForKey(space, rule.Key.Span, rule.Version, rule.Owner)
            : default;
}
