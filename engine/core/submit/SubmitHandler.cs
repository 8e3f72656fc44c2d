namespace Sched.Engine;

/// <summary>
/// Handles submissions. The job ID makes them idempotent: a duplicate gets the original result. Each job in a command
/// is accepted or rejected independently, except as <see cref="SubmitOrder"/> requires.
/// </summary>
internal sealed partial class SubmitHandler(
    ApplyContext entry,
    RunTable runs,
    QueueTable queues,
    ReadyRuns ready,
    RunHistory history,
    ScheduleRuns scheduleRuns,
    BatchTable batches,
    VersionTable keyVersions,
    WaitTable waits,
    SavedStateTable savedStates,
    FamilyTable families,
    ClaimTable claims,
    AnswerTable answers,
    AdmissionHandler admission,
    RunLookup lookup,
    UniqueKeys uniqueKeys,
    RunFactory runFactory)
{
    /// <summary>
    /// The index of the job that the last <see cref="SubmitJobs"/> command was processing. If the command threw an
    /// exception, this identifies the job that caused it.
    /// </summary>
    public int CurrentJobIndex { get; private set; }

    public Result Submit(SubmitJobs submit)
    {
        var results = new ItemResult[submit.Jobs.Length];
        queues.TryFindNamespace(submit.Namespace, out var ns);
        var isLimited = false;
        for (var i = 0; i < results.Length; i++)
        {
            CurrentJobIndex = i;
            ref readonly var request = ref submit.Jobs[i];
            var earlierRejection = isLimited
                ? SubmitOrder.FindEarlierRejection(submit, results.AsSpan(0, i), i)
                : ResultCode.Done;
            results[i] = request.SourceFollowUp is { } followUp
                ? SubmitFollowUp(ns, in request, submit.Queues[request.QueueIndex], followUp)
                : SubmitOnce(ns, in request, submit, earlierRejection);
            isLimited |= SubmitOrder.IsLimitRejection(results[i].Code);
            runFactory.ExpireIfTooLate(in results[i]);
        }

        return new Result(ResultCode.Done, results, []);
    }

    private ItemResult SubmitOnce(NamespaceState? ns, in NewJob request, SubmitJobs submit, ResultCode earlierRejection)
    {
        if (ns is not null && answers.Find(ns.Number, submit.Call, in request) is { } first)
        {
            return first;
        }

        var answer = Submit(ns, in request, submit.Queues[request.QueueIndex], earlierRejection);
        if (ns is not null)
        {
            answers.Record(ns.Number, submit.Call, in request, in answer);
        }

        return answer;
    }

    // Submits a follow-up job and removes it from the list of pending follow-ups, even if the submission is rejected.
    private ItemResult SubmitFollowUp(NamespaceState? ns, in NewJob request, string queueName, FollowUp followUp)
    {
        if (!history.TryRemovePendingFollowUp(followUp))
        {
            return new ItemResult(ResultCode.FollowUpGone);
        }

        // The predecessor's batch, if any, already counted this follow-up when the predecessor finished. Below, either
        // add the job to the batch or undo that count.
        var batch = followUp.IsForBatch ? null : batches.FindByJob(followUp.ParentSeq);
        var result = batch?.Stage == BatchStage.Cancelled
            ? new ItemResult(ResultCode.FollowUpGone)
            : Submit(ns, request with { BatchName = default }, queueName, ResultCode.Done);
        var isRejected = RejectedFollowUp.IsRejection(result.Code);
        if (isRejected)
        {
            history.RecordFollowUpRejection(followUp, result.Code, ns?.Number ?? 0);
        }

        if (batch is not null && result.Code == ResultCode.Done)
        {
            batches.AddJob(batch, result.RunSeq, queueName, isFollowUp: true);
        }
        else if (batch is not null)
        {
            batches.WithdrawExpectedJob(batch, isRejected);
            scheduleRuns.RecordFinishedBatches();
        }

        return result;
    }

    private ItemResult Submit(NamespaceState? ns, in NewJob request, string queueName, ResultCode earlierRejection)
    {
        if (ns is null)
        {
            return new ItemResult(ResultCode.NamespaceNotFound);
        }

        if (request.Child is not null && !entry.Rules.HasChildGroups)
        {
            return SubmitUngroupedChild(ns, in request, queueName, earlierRejection);
        }

        if (!CommandBounds.IsValid(in request))
        {
            return new ItemResult(ResultCode.OutOfBounds);
        }

        if (request.Child is { } child && CheckPlaceInGroup(ns, in request, child) is { } misplaced)
        {
            return misplaced;
        }

        var batch = request.BatchName.IsEmpty ? null : batches.Index.Find(ns.Number, request.BatchName.Span);
        if (batch is null && !request.BatchName.IsEmpty && entry.Rules.ChecksBatchBeforeId)
        {
            return new ItemResult(ResultCode.BatchNotFound);
        }

        var key = default(NameKey);
        var isSuperseded = request.Spec.Unique is not null && keyVersions.IsSuperseded(GetVersionStamp(ns, in request));
        if (!request.Id.IsEmpty)
        {
            key = JobIds.ComputeIdKey(entry.HashKey, ns.Number, request.Id.Span);
            if (lookup.TryFindNameRecord(key, request.Id.Span, out var name)
                && lookup.TryGetReservedResult(name.JobSeq, out var existing))
            {
                if (name.IsContentHashMissing)
                {
                    // Compaction keeps the record of a job whose ID is reserved, so the store has lost it.
                    throw CorruptRecordException.ForMissingJob(name.JobSeq);
                }

                var isSame = name.ContentHash == request.ContentHash && request.Child is null
                    && (batch is null || batches.FindByJob(name.JobSeq) == batch);
                if (isSame || !isSuperseded)
                {
                    return existing with { Code = isSame ? ResultCode.Duplicate : ResultCode.JobIdReused };
                }
            }
        }

        if (isSuperseded)
        {
            return new ItemResult(ResultCode.Superseded);
        }

        if (!request.BatchName.IsEmpty && CheckBatchCapacity(batch) is not ResultCode.Done and var batchCode)
        {
            return new ItemResult(batchCode);
        }

        return earlierRejection == ResultCode.Done
            ? SubmitNewJob(ns, in request, queueName, key, batch)
            : new ItemResult(earlierRejection);
    }

    private ItemResult SubmitNewJob(
        NamespaceState ns, in NewJob request, string queueName, NameKey key, BatchState? batch)
    {
        if (entry.ResolveDueMs(request.DueMs, request.DueIsDelay) > Limits.MaxDueMs)
        {
            return new ItemResult(ResultCode.DueOutOfRange);
        }

        if (ResolveDependencies(request.Dependencies, batch, out var targets) is not ResultCode.Done and var targetCode)
        {
            return new ItemResult(targetCode);
        }

        if (batch is not null && entry.Rules.RejectsCyclesThroughOrderedKeys
            && IsBehindWaiterOfBatch(ns, in request, queueName, batch))
        {
            return new ItemResult(ResultCode.WaitCycle);
        }

        // A follow-up takes over the quota that its predecessor used, and a child's quota is reserved.
        var version = GetVersionStamp(ns, in request);
        var conflict = uniqueKeys.CheckConflict(ns.Number, request.Spec.Unique, out var claim);
        if (request is { SourceFollowUp: null, Child: null }
            && CheckQuotas(ns, in request, in version, claim.ReplacedJobSeq, targets)
                is not ResultCode.Done and var quotaCode)
        {
            return new ItemResult(quotaCode);
        }

        if ((request.Child is not null && IsHeldUpByAncestor(
                ns, in request, queueName, [conflict?.RunSeq ?? 0, claim.ReplacedJobSeq, claim.LeasedHolderSeq]))
            || (batch is not null && claim.MustWaitForHolder && MayWaitFor(claim.LeasedHolderSeq, batch)))
        {
            return new ItemResult(ResultCode.WaitCycle);
        }

        OccurrenceRef? occurrence = null;
        if (!request.TriggeredScheduleName.IsEmpty
            && scheduleRuns.CheckManualRun(ns.Number, request.TriggeredScheduleName, out occurrence) is { } busy)
        {
            return busy;
        }

        if (conflict is { } rejection)
        {
            return rejection;
        }

        if (targets.Length > 0
            && CheckDependencyRules(ns.Number, in request, in claim, targets) is not ResultCode.Done and var waitCode)
        {
            return new ItemResult(waitCode);
        }

        // A leased job that loses its key is replaced too, as soon as it returns to its queue.
        var replaced = claim.IsKeyTakenByForce && entry.Rules.ProtectsLeasedKeyHolders
            ? claim.LeasedHolderSeq
            : claim.ReplacedJobSeq;
        if (replaced > 0 && IsBatchProtected(batches.FindByJob(replaced), request.SourceFollowUp))
        {
            return new ItemResult(ResultCode.CommandRoleRequired);
        }

        return AcceptJob(ns, in request, queueName, key, batch, occurrence, in claim, targets);
    }

    private ItemResult AcceptJob(
        NamespaceState ns, in NewJob request, string queueName, NameKey key, BatchState? batch,
        OccurrenceRef? occurrence, in UniqueKeyClaim claim, TargetView[] targets)
    {
        var code = queues.FindOrCreateQueue(ns, queueName, out var queue);
        if (code != ResultCode.Done)
        {
            return new ItemResult(code);
        }

        // A follow-up was accepted with its predecessor, and nobody could submit it again after a rejection.
        var ignoreLimit = request.SourceFollowUp is not null && entry.Rules.ExemptsFollowUpsFromPolicyLimit;
        var policy = -1;
        if (request.Spec.Policy is { } requested
            && !runs.Policies.TryInternPolicy(ns.Number, requested, out policy, ignoreLimit))
        {
            return new ItemResult(ResultCode.TooManyPolicies);
        }

        // From here on the item cannot fail.
        var (dueMs, version) = (entry.ResolveDueMs(request.DueMs, request.DueIsDelay), GetVersionStamp(ns, in request));
        keyVersions.RecordVersion(ns, in version, isSubmission: false);
        if (request is { SourceFollowUp: null, Child: null })
        {
            ns.ChargeSubmitRate(entry.SteadyMs);
        }

        if (batch is null)
        {
            return runFactory.CreateRuns(queues[queue], in request, occurrence, dueMs, key, policy, in claim, targets);
        }

        // Count the new job in the batch before creating it. It may replace the batch's last unfinished job (same
        // unique key), and the batch must not complete at that moment.
        batches.AddExpectedJob(batch);
        var result = runFactory.CreateRuns(
            queues[queue], in request, occurrence, dueMs, key, policy, in claim, targets);
        batches.AddJob(batch, result.RunSeq, queues[queue].Name, isFollowUp: false);
        if (entry.Rules.ErasesKeys)
        {
            batch.RecordKey(SipHash.Hash128(entry.HashKey, request.Spec.Key.Span).Low);
        }

        return result;
    }

    // A follow-up has no caller, and so no role. It may replace only the jobs of its predecessor's batch, for which
    // the predecessor's submitter was authorized.
    private bool IsBatchProtected(BatchState? batch, FollowUp? follows) => follows is null
        ? entry.CommandRestrictions.ForbidsChangingBatch(batch)
        : batch is { CanStartCommandJob: true } && batch != batches.FindByJob(follows.ParentSeq);

    private ResultCode CheckBatchCapacity(BatchState? batch) => batch switch
    {
        null => ResultCode.BatchNotFound,
        _ when entry.CommandRestrictions.IsNewerThanAuthorized(batch.Number) => ResultCode.BatchNotFound,
        { AcceptsJobs: false } => ResultCode.BatchDone,
        { JobCount: >= Limits.MaxJobsPerBatch } => ResultCode.BatchFull,
        _ => ResultCode.Done,
    };

    // A job takes over the quota of the job that it replaces. That job has a unique key, and therefore an options row.
    private ResultCode CheckQuotas(
        NamespaceState ns, in NewJob request, in VersionStamp version, long replaced, TargetView[] targets,
        long extraBytes = 0)
    {
        var bytes = (1L << request.Spec.SizeBytesLog2) + (targets.Length > 0 ? waits.GetQuotaBytes(targets) : 0)
            + extraBytes + (keyVersions.NeedsNewRow(in version) ? Limits.QuotaBytesPerVersion : 0);
        var code = !HasClusterCapacity(ns, 1) ? ResultCode.TooManyJobs
            : replaced > 0 && runs.TryGetOptionSlot(replaced, out var optionSlot)
                ? ns.CheckChangeQuotas(
                    bytes - (1L << runs.OptionRows[optionSlot].Options.SizeBytesLog2), entry.SteadyMs)
            : ns.CheckSubmitQuotas(1, bytes, entry.SteadyMs);
        return code == ResultCode.Done ? keyVersions.CheckRowQuota(ns, in version) : code;
    }

    private bool HasClusterCapacity(NamespaceState ns, int jobs) => SharedCapacity.AllowsWithReserve(
        entry.Rules, Limits.MaxLiveJobs, runs.LiveSeqs.Count, ns.LiveJobCount, jobs);

    private VersionStamp GetVersionStamp(NamespaceState ns, in NewJob request) =>
        request.Spec.Unique is { } rule
            ? keyVersions.CreateKeyStamp(ns, rule.Key.Span, rule.Version, rule.Owner)
            : default;
}
