using System.Diagnostics.CodeAnalysis;

namespace Sched.Engine;

/// <summary>The lifecycle of batches: jobs join and finish, follow-ups become due, and old batches expire.</summary>
internal sealed partial class BatchTable : IDisposable
{
    // The maximum number of expired batches removed per log entry. It exceeds the number of batches that one entry can
    // open, so expired batches do not accumulate.
    private const int MaxExpiredRemovalsPerEntry = 1_024;

    private readonly ApplyContext _applyContext;
    private readonly QueueTable _queues;

    // Batches of schedule runs that finished during the current command.
    private readonly Queue<BatchState> _finishedScheduleRunBatches = [];

    public BatchTable(ApplyContext entry, QueueTable queues, WaitTable waits)
    {
        (_applyContext, _queues) = (entry, queues);
        Index = new BatchIndex(entry, waits);
        JobMembership = new BatchJobs(Index);
        waits.OnBatchReferencesChanged = Index.UpdateExpiry;
    }

    public BatchIndex Index { get; }

    public BatchJobs JobMembership { get; }

    /// <summary>The batch follow-ups that the leader has yet to submit.</summary>
    public FollowUpsByNamespace PendingFollowUps { get; } = new();

    /// <summary>The batch of a job; null if it has none.</summary>
    public BatchState? FindByJob(long seq) =>
        Index.Count == 0 ? null : FindByScheduleRun(seq) ?? Index.Find(JobMembership.FindRange(seq).BatchNumber);

    /// <summary>The batch that a schedule run opened; null if there is none.</summary>
    public BatchState? FindByScheduleRun(long seq) =>
        Index.Find(seq) is { ScheduleRun.IsScheduleRunBatch: true } batch ? batch : null;

    public bool TryDequeueFinishedRunBatch([NotNullWhen(true)] out BatchState? batch) =>
        _finishedScheduleRunBatches.TryDequeue(out batch);

    /// <summary>Whether the namespace has room for another batch.</summary>
    public bool HasCapacity(uint ns) => Index.CountUnfinished(ns) < Limits.MaxLiveBatchesPerNamespace
        && (Index.CountInNamespace(ns) < Limits.MaxRetainedBatchesPerNamespace || FindEvictableBatch(ns) is not null);

    public void Add(BatchState batch)
    {
        Invariant.Holds(HasCapacity(batch.NamespaceNumber));
        if (Index.CountInNamespace(batch.NamespaceNumber) >= Limits.MaxRetainedBatchesPerNamespace)
        {
            Remove(FindEvictableBatch(batch.NamespaceNumber)!);
        }

        Index.Add(batch);
        AdjustReservedQuota(batch, batch.OnFinishFollowUp, 1);
        AdjustReservedQuota(batch, batch.OnSuccessFollowUp, 1);
    }

    /// <summary>
    /// Counts a job before it is created, so that the batch cannot finish in the meantime. Must be followed by
    /// <see cref="AddJob"/> or <see cref="WithdrawExpectedJob"/>.
    /// </summary>
    public void AddExpectedJob(BatchState batch)
    {
        batch.JobCount++;
        Index.Update(batch);
    }

    /// <summary>Adds a job to a batch. The caller must already have counted the job by calling Expect.</summary>
    public void AddJob(BatchState batch, long seq, string queue, bool isFollowUp)
    {
        JobMembership.AddJob(batch, seq, isFollowUp);
        batch.LastJobSeq = seq;
        batch.LastJobAddedAtMs = isFollowUp ? batch.LastJobAddedAtMs : _applyContext.RequestTimeMs;
        if (batch.FirstJobSeq == 0)
        {
            (batch.FirstJobSeq, batch.FirstJobQueueName) = (seq, queue);
        }
    }

    /// <summary>
    /// Called when a follow-up that the batch has already counted will not be created. If it was rejected, it counts as
    /// a failed job; otherwise it is removed from the count.
    /// </summary>
    public void WithdrawExpectedJob(BatchState batch, bool isRejected)
    {
        _ = isRejected ? batch.RejectedFollowUpCount++ : batch.JobCount--;
        RecordProgress(batch);
    }

    /// <summary>Counts the outcome of a job, if it belongs to a batch.</summary>
    /// <param name="seq">The job.</param>
    /// <param name="state">Its outcome.</param>
    /// <param name="expiresMs">When the outcome expires, on the steady clock.</param>
    /// <param name="isBlocking">Whether the job blocks its key, and is retained for as long as it does.</param>
    public void RecordOutcome(long seq, RunState state, long expiresMs, bool isBlocking = false)
    {
        if (FindByJob(seq) is not { } batch)
        {
            return;
        }

        if (seq == batch.Number)
        {
            batch.ScheduleRun.OwnJobState = state;
            batch.Stage = batch.Stage == BatchStage.Open ? BatchStage.Closed : batch.Stage;
        }
        else if (state == RunState.Succeeded && !batch.HasSucceededJob)
        {
            batch.HasSucceededJob = !JobMembership.FindRange(seq).IsFollowUp;
        }

        if (state.IsFinalFailure())
        {
            JobMembership.MarkDead(seq);
            batch.KeyBlockingJobCount += isBlocking ? 1 : 0;
            batch.DeadJobsExpireAtMs = Math.Max(batch.DeadJobsExpireAtMs, expiresMs);
        }
        else
        {
            batch.OutcomesExpireAtMs = Math.Max(batch.OutcomesExpireAtMs, expiresMs);
        }

        batch.AdjustFinishedCount(state, 1);
        RecordProgress(batch);
    }

    /// <summary>
    /// Removes a Dead or Unknown outcome from the batch's counts when the job is requeued or gets a new outcome.
    /// </summary>
    /// <param name="seq">The job.</param>
    /// <param name="state">The previous outcome, which is removed from the batch's counts.</param>
    /// <param name="isDismissed">Whether the job no longer makes its batch fail.</param>
    /// <param name="wasBlocking">Whether the job blocked its key.</param>
    public void RemoveOutcome(long seq, RunState state, bool isDismissed, bool wasBlocking)
    {
        if (FindByJob(seq) is not { } batch)
        {
            return;
        }

        batch.AdjustFinishedCount(state, -1);
        batch.KeyBlockingJobCount -= wasBlocking ? 1 : 0;
        JobMembership.UnmarkDead(seq);
        if (seq != batch.Number)
        {
            batch.CancelledDeadJobCount += isDismissed ? 1 : 0;
        }
        else if (batch.Stage != BatchStage.Cancelled)
        {
            // This job is the schedule run that owns the batch. Reopen the batch, so that the run's next attempt can
            // continue to use it.
            batch.Stage = BatchStage.Open;
        }

        Index.Update(batch);
    }

    public void Close(BatchState batch)
    {
        if (batch.Stage == BatchStage.Open)
        {
            batch.Stage = BatchStage.Closed;
            RecordProgress(batch);
        }
    }

    /// <summary>Treats a failed batch as succeeded.</summary>
    public void AcceptFailedBatch(BatchState batch)
    {
        Invariant.Holds(batch.IsDoneWithNoLiveJobs);
        batch.IsFailureAccepted = true;
        RecordProgress(batch);
    }

    /// <summary>Drops the follow-ups of a batch. The caller cancels its jobs.</summary>
    public void CancelAndDropFollowUps(BatchState batch)
    {
        batch.CompletedAtMs = batch.Stage == BatchStage.Cancelled ? batch.CompletedAtMs : _applyContext.ClockMs;
        (batch.Stage, batch.LastProgressSteadyMs) = (BatchStage.Cancelled, _applyContext.SteadyMs);
        DropFollowUps(batch);
        Index.Update(batch);
    }

    /// <summary>Drops the follow-ups that were not yet submitted. Returns false if there were none.</summary>
    public bool TryDropFollowUps(BatchState batch)
    {
        if (batch is { OnFinishFollowUp.Stage: FollowUpStage.None, OnSuccessFollowUp.Stage: FollowUpStage.None })
        {
            return false;
        }

        DropFollowUps(batch);
        Index.Update(batch);
        return true;
    }

    /// <summary>Removes a batch's follow-up from the pending list. Returns false if it was not pending.</summary>
    public bool TryRemovePendingFollowUp(long number, FollowUpKind kind)
    {
        if (Index.Find(number) is not { } batch || batch.GetFollowUp(kind).Stage != FollowUpStage.Pending)
        {
            return false;
        }

        DropFollowUp(batch, kind);
        Index.Update(batch);
        return true;
    }

    public void RemoveExpired()
    {
        for (var left = MaxExpiredRemovalsPerEntry; left > 0 && Index.FindFirstExpired() is { } batch; left--)
        {
            Remove(batch);
        }
    }

    /// <summary>Removes the batches of a namespace. Returns false if the entry's budget ran out first.</summary>
    public bool TryRemoveAllInNamespace(uint ns)
    {
        while (Index.ListNewestFirst(ns).FirstOrDefault() is { } batch)
        {
            if (!_applyContext.TrySpendWorkUnits(Limits.WorkUnitsPerOutcome))
            {
                return false;
            }

            Remove(batch);
        }

        return true;
    }

    public void Dispose()
    {
        JobMembership.Dispose();
        Index.Dispose();
    }

    private void RecordProgress(BatchState batch)
    {
        batch.LastProgressSteadyMs = _applyContext.SteadyMs;
        if (batch is { LiveJobCount: 0, Stage: BatchStage.Closed or BatchStage.Done })
        {
            Complete(batch);
        }

        if (batch is { LiveJobCount: 0, ScheduleRun.IsScheduleRunBatch: true })
        {
            _finishedScheduleRunBatches.Enqueue(batch);
        }

        Index.Update(batch);
    }

    private void Complete(BatchState batch)
    {
        batch.CompletedAtMs = batch.Stage == BatchStage.Done ? batch.CompletedAtMs : _applyContext.ClockMs;
        batch.Stage = BatchStage.Done;

        // For a schedule run, the batch-end follow-up is the schedule's on_dead job, so it only runs on failure.
        if (!batch.ScheduleRun.IsScheduleRunBatch || batch.ScheduleRunOutcome.IsFinalFailure())
        {
            MarkFollowUpPending(batch, FollowUpKind.OnBatchEnd);
        }

        if (!batch.HasFailed)
        {
            MarkFollowUpPending(batch, FollowUpKind.OnBatchSuccess);
        }
    }

    private void MarkFollowUpPending(BatchState batch, FollowUpKind kind)
    {
        ref var followUp = ref batch.GetFollowUp(kind);
        if (followUp.Stage == FollowUpStage.Waiting)
        {
            followUp.Stage = FollowUpStage.Pending;
            PendingFollowUps.Add(batch.NamespaceNumber, new FollowUp(batch.Number, 0, kind));
            _applyContext.XorIntoStateHash(HashFollowUp(batch.Number, kind));
            _applyContext.Effects.FollowUpsToSubmit.Add(new FollowUp(batch.Number, 0, kind));
        }
    }

    private void DropFollowUps(BatchState batch)
    {
        DropFollowUp(batch, FollowUpKind.OnBatchEnd);
        DropFollowUp(batch, FollowUpKind.OnBatchSuccess);
    }

    private void DropFollowUp(BatchState batch, FollowUpKind kind)
    {
        if (PendingFollowUps.Remove(batch.NamespaceNumber, new FollowUp(batch.Number, 0, kind)))
        {
            _applyContext.XorIntoStateHash(HashFollowUp(batch.Number, kind));
        }

        AdjustReservedQuota(batch, batch.GetFollowUp(kind), -1);
        batch.GetFollowUp(kind) = default;
    }

    private void AdjustReservedQuota(BatchState batch, BatchFollowUp followUp, int delta)
    {
        if (followUp.ReservedBytes > 0)
        {
            _queues.GetNamespace(batch.NamespaceNumber).AdjustReservedQuota(followUp.ReservedBytes, delta);
        }
    }

    // Returns the oldest final batch if it finished at least an hour ago; otherwise null. Batches are kept that long so
    // that retried requests can still find them.
    private BatchState? FindEvictableBatch(uint ns) =>
        Index.FindOldestFinal(ns) is { } batch
        && _applyContext.SteadyMs >= batch.LastProgressSteadyMs + Limits.MinRetentionMs
            ? batch
            : null;

    private void Remove(BatchState batch)
    {
        // Do not modify a final batch, because a snapshot may still refer to it.
        if (!batch.CanNoLongerChange)
        {
            DropFollowUps(batch);
        }

        Index.Remove(batch);
        JobMembership.RemoveBatch(batch);
    }

    private static ulong HashFollowUp(long batch, FollowUpKind kind) =>
        HashMixer.Combine(HashMixer.Mix((ulong)batch), (ulong)kind);
}
