using System.Text;

namespace Sched.Engine;

/// <summary>Commands that open, close, cancel and accept batches.</summary>
internal sealed class BatchHandler(
    ApplyContext entry,
    EntryReads reads,
    RunTable runs,
    QueueTable queues,
    BatchTable batches,
    BulkOperationHandler bulk,
    ScheduleRuns scheduleRuns)
{
    public Result Open(OpenBatch open)
    {
        if (!queues.TryFindNamespace(open.Namespace, out var space))
        {
            return Result.Of(ResultCode.NamespaceNotFound);
        }

        if (!CommandBounds.IsValid(open.Batch) || open.Batch.Id.IsEmpty)
        {
            return Result.Of(ResultCode.OutOfBounds);
        }

        var run = -1;
        if (open.Run != 0 && !(runs.TryGetOptionSlot(open.Run, out run)
            && queues[runs.OptionRows.Peek(run).Options.Queue].Namespace == space.Number
            && (batches.BatchOf(open.Run) is not { } other || other.Number == open.Run)))
        {
            return Result.Of(ResultCode.BatchNotFound);
        }

        var name = Encoding.UTF8.GetString(open.Batch.Id.Span);
        if ((batches.FindByRun(open.Run) ?? batches.Index.Find(space.Number, open.Batch.Id.Span)) is { } existing)
        {
            var isSame = existing.ContentHash == open.Batch.ContentHash
                && existing.Name == name && (existing.Run.Exists ? existing.Number : 0) == open.Run;
            return Result.Of(isSame ? ResultCode.Duplicate : ResultCode.BatchReused, existing.Number);
        }

        if (run >= 0 && runs.TryGetSlot(open.Run, out var slot) && runs[slot].IsCancelling)
        {
            return Result.Of(ResultCode.BatchDone);
        }

        if (!batches.HasCapacity(space.Number))
        {
            return Result.Of(ResultCode.TooManyBatches);
        }

        return run >= 0 ? OpenForRun(open, space, name, in runs.OptionRows.Peek(run).Options) : Open(open, space, name);
    }

    public Result Close(CloseBatch close)
    {
        if (Find(close.Namespace, close.Name, out var missing) is not { } batch)
        {
            return Result.Of(missing);
        }

        if (close.Cancel is not { } cancel || batch is { Stage: BatchStage.Cancelled, Live: 0 })
        {
            batches.Close(batch);
            return Result.Of(ResultCode.Done, batch.Number);
        }

        if (batch is { IsComplete: true, HasFailed: false })
        {
            return Result.Of(ResultCode.AlreadyFinished, batch.Number);
        }

        var started = bulk.Start(cancel);
        if (started.Code is not (ResultCode.Done or ResultCode.Duplicate))
        {
            return started;
        }

        batches.Cancel(batch);
        return Result.Of(ResultCode.Done, batch.Number);
    }

    public Result Accept(AcceptBatch accept)
    {
        if (Find(accept.Namespace, accept.Name, out var missing) is not { } batch)
        {
            return Result.Of(missing);
        }

        if (batch.IsAccepted || batch is { IsComplete: true, HasFailed: false })
        {
            return Result.Of(ResultCode.Duplicate, batch.Number);
        }

        if (!batch.IsComplete || batch.Run is { Exists: true, State: not RunState.Succeeded })
        {
            return Result.Of(ResultCode.InvalidState, batch.Number);
        }

        batches.Accept(batch);
        scheduleRuns.RecordFinishedBatches();
        return Result.Of(ResultCode.Done, batch.Number);
    }

    // Opening a batch counts as a submission. Reserve quota for its follow-up jobs now, so that they cannot be rejected
    // later.
    private Result Open(OpenBatch open, NamespaceState space, string name)
    {
        var request = open.Batch;
        var (onFinishBytes, onSuccessBytes) = (request.Spec.OnDead.Length, request.Spec.OnSuccess.Length);
        var capacity = space.CapacityForSubmit(
            Math.Sign(onFinishBytes) + Math.Sign(onSuccessBytes), onFinishBytes + onSuccessBytes, entry.SteadyMs);
        if (capacity != ResultCode.Done)
        {
            return Result.Of(capacity);
        }

        // From here on the command cannot fail.
        space.CountSubmits(entry.SteadyMs);
        var record = new JobRecord
        {
            Seq = runs.NextSeq(),
            Id = request.Id,
            Namespace = space.Number,
            SubmittedMs = entry.RequestMs,
            Spec = request.Spec,
        };
        reads.Put(in record);
        batches.Add(new BatchState(record.Seq, space.Number, name, request.ContentHash)
        {
            OpenedBy = entry.Caller,
            OpenedMs = entry.RequestMs,
            HasCommand = open.HasCommand,
            OnFinish = BatchFollowUp.Of(onFinishBytes > 0, onFinishBytes),
            OnSuccess = BatchFollowUp.Of(onSuccessBytes > 0, onSuccessBytes),
        });
        return Result.Of(ResultCode.Done, record.Seq);
    }

    // Opens a batch with the run as its first job. The batch takes over the run's follow-ups and is exempt from quotas.
    private Result OpenForRun(OpenBatch open, NamespaceState space, string name, in RunOptions options)
    {
        batches.Add(new BatchState(open.Run, space.Number, name, open.Batch.ContentHash)
        {
            OpenedBy = entry.Caller,
            OpenedMs = entry.RequestMs,
            HasCommand = open.HasCommand,
            FirstJob = open.Run,
            FirstQueue = queues[options.Queue].Name,
            Members = 1,
            OnFinish = BatchFollowUp.Of(options.HasOnDead),
            OnSuccess = BatchFollowUp.Of(options.HasOnSuccess),
            Run = new BatchScheduleRun { Exists = true },
        });
        return Result.Of(ResultCode.Done, open.Run);
    }

    private BatchState? Find(string spaceName, string name, out ResultCode missing)
    {
        var hasNamespace = queues.TryFindNamespace(spaceName, out var space);
        missing = hasNamespace ? ResultCode.BatchNotFound : ResultCode.NamespaceNotFound;
        return hasNamespace && batches.Index.Find(space!.Number, Encoding.UTF8.GetBytes(name)) is { } batch
            && !entry.Restrictions.IsUnchecked(batch.Number)
            ? batch
            : null;
    }
}
