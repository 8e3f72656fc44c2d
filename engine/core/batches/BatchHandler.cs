using System.Text;

namespace Sched.Engine;

/// <summary>Commands that open, close, cancel and accept batches.</summary>
internal sealed class BatchHandler(
    ApplyContext entry,
    EntryRecordCache reads,
    RunTable runs,
    QueueTable queues,
    BatchTable batches,
    BulkOperationHandler bulk,
    ScheduleRuns scheduleRuns)
{
    public Result Open(OpenBatch open)
    {
        if (!queues.TryFindNamespace(open.Namespace, out var ns))
        {
            return Result.FromCode(ResultCode.NamespaceNotFound);
        }

        if (!CommandBounds.IsValid(open.Batch) || open.Batch.Id.IsEmpty || open.Batch.IsDependentOrChild)
        {
            return Result.FromCode(ResultCode.OutOfBounds);
        }

        var optionSlot = -1;
        if (open.Run != 0 && !(runs.TryGetOptionSlot(open.Run, out optionSlot)
            && queues[runs.OptionRows[optionSlot].Options.OriginalQueueId].NamespaceNumber == ns.Number
            && (batches.FindByJob(open.Run) is not { } other || other.Number == open.Run)))
        {
            return Result.FromCode(ResultCode.BatchNotFound);
        }

        var name = Encoding.UTF8.GetString(open.Batch.Id.Span);
        if ((batches.FindByScheduleRun(open.Run) ?? batches.Index.Find(ns.Number, open.Batch.Id.Span)) is { } existing)
        {
            var isSame = existing.ContentHash == open.Batch.ContentHash
                && existing.Name == name && (existing.ScheduleRun.IsScheduleRunBatch ? existing.Number : 0) == open.Run;
            return Result.FromCode(isSame ? ResultCode.Duplicate : ResultCode.BatchReused, existing.Number);
        }

        if (optionSlot >= 0 && runs.TryGetSlot(open.Run, out var slot) && runs[slot].IsCancelling)
        {
            return Result.FromCode(ResultCode.BatchDone);
        }

        if (!batches.HasCapacity(ns.Number))
        {
            return Result.FromCode(ResultCode.TooManyBatches);
        }

        return optionSlot >= 0
            ? OpenForScheduleRun(open, ns, name, runs.OptionRows[optionSlot].Options)
            : Open(open, ns, name);
    }

    public Result Close(CloseBatch close)
    {
        if (FindBatch(close.Namespace, close.Name, out var notFoundCode) is not { } batch)
        {
            return Result.FromCode(notFoundCode);
        }

        if (close.Cancel is not { } cancel || batch is { Stage: BatchStage.Cancelled, LiveJobCount: 0 })
        {
            batches.Close(batch);
            return Result.FromCode(ResultCode.Done, batch.Number);
        }

        if (batch is { IsDoneWithNoLiveJobs: true, HasFailed: false })
        {
            return Result.FromCode(ResultCode.AlreadyFinished, batch.Number);
        }

        var started = bulk.Start(cancel);
        if (started.Code is not (ResultCode.Done or ResultCode.Duplicate))
        {
            return started;
        }

        batches.CancelAndDropFollowUps(batch);
        return Result.FromCode(ResultCode.Done, batch.Number);
    }

    public Result AcceptFailedBatch(AcceptBatch accept)
    {
        if (FindBatch(accept.Namespace, accept.Name, out var notFoundCode) is not { } batch)
        {
            return Result.FromCode(notFoundCode);
        }

        if (batch.IsFailureAccepted || batch is { IsDoneWithNoLiveJobs: true, HasFailed: false })
        {
            return Result.FromCode(ResultCode.Duplicate, batch.Number);
        }

        if (!batch.IsDoneWithNoLiveJobs
            || batch.ScheduleRun is { IsScheduleRunBatch: true, OwnJobState: not RunState.Succeeded })
        {
            return Result.FromCode(ResultCode.InvalidState, batch.Number);
        }

        batches.AcceptFailedBatch(batch);
        scheduleRuns.RecordFinishedBatches();
        return Result.FromCode(ResultCode.Done, batch.Number);
    }

    // Opening a batch counts as a submission. Reserve quota for its follow-up jobs now, so that they cannot be rejected
    // later.
    private Result Open(OpenBatch open, NamespaceState ns, string name)
    {
        var request = open.Batch;
        var (onFinishBytes, onSuccessBytes) = (request.Spec.OnDead.Length, request.Spec.OnSuccess.Length);
        var capacity = ns.CheckSubmitQuotas(
            Math.Sign(onFinishBytes) + Math.Sign(onSuccessBytes), onFinishBytes + onSuccessBytes, entry.SteadyMs);
        if (capacity != ResultCode.Done)
        {
            return Result.FromCode(capacity);
        }

        if (entry.Rules.HasBatchQuota
            && batches.Index.CountInNamespace(ns.Number) >= ns.Quotas.MaxRetainedBatches)
        {
            return Result.FromCode(ResultCode.BatchQuota);
        }

        // From here on the command cannot fail.
        ns.ChargeSubmitRate(entry.SteadyMs);
        var record = new JobRecord
        {
            Seq = runs.AllocateSeq(),
            Id = request.Id,
            NamespaceId = ns.Number,
            SubmittedMs = entry.RequestTimeMs,
            Spec = request.Spec,
        };
        reads.Put(in record);
        batches.Add(new BatchState(record.Seq, ns.Number, name, request.ContentHash)
        {
            OpenedBy = entry.CallerName,
            OpenedAtMs = entry.RequestTimeMs,
            HasCommandFollowUp = open.HasCommand,
            OnFinishFollowUp = BatchFollowUp.Create(onFinishBytes > 0, onFinishBytes),
            OnSuccessFollowUp = BatchFollowUp.Create(onSuccessBytes > 0, onSuccessBytes),
        });
        return Result.FromCode(ResultCode.Done, record.Seq);
    }

    // Opens a batch with the run as its first job. The batch takes over the run's follow-ups and is exempt from quotas.
    private Result OpenForScheduleRun(OpenBatch open, NamespaceState ns, string name, in RunOptions options)
    {
        batches.Add(new BatchState(open.Run, ns.Number, name, open.Batch.ContentHash)
        {
            OpenedBy = entry.CallerName,
            OpenedAtMs = entry.RequestTimeMs,
            HasCommandFollowUp = open.HasCommand,
            FirstJobSeq = open.Run,
            FirstJobQueueName = queues[options.OriginalQueueId].Name,
            JobCount = 1,
            OnFinishFollowUp = BatchFollowUp.Create(options.HasOnDead),
            OnSuccessFollowUp = BatchFollowUp.Create(options.HasOnSuccess),
            ScheduleRun = new BatchScheduleRun { IsScheduleRunBatch = true },
        });
        return Result.FromCode(ResultCode.Done, open.Run);
    }

    private BatchState? FindBatch(string spaceName, string name, out ResultCode notFoundCode)
    {
        var hasNamespace = queues.TryFindNamespace(spaceName, out var ns);
        notFoundCode = hasNamespace ? ResultCode.BatchNotFound : ResultCode.NamespaceNotFound;
        return hasNamespace && batches.Index.Find(ns!.Number, Encoding.UTF8.GetBytes(name)) is { } batch
            && !entry.CommandRestrictions.IsNewerThanAuthorized(batch.Number)
            ? batch
            : null;
    }
}
