using System.Diagnostics.CodeAnalysis;

namespace Sched.Engine;

/// <summary>The lifecycle of batches: jobs join and finish, follow-ups become due, and old batches expire.</summary>
internal sealed partial class BatchTable : IDisposable
{
    // The maximum number of expired batches removed per log entry. It exceeds the number of batches that one entry can
    // open, so expired batches do not accumulate.
    private const int ExpiredPerEntry = 1_024;

    private readonly ApplyContext _entry;
    private readonly QueueTable _queues;
    private readonly SortedSet<(long Batch, FollowUpKind Kind)> _pending = [];

    // Batches of schedule runs that finished during the current command.
    private readonly Queue<BatchState> _finishedRuns = [];

    public BatchTable(ApplyContext entry, QueueTable queues)
    {
        (_entry, _queues) = (entry, queues);
        Index = new BatchIndex(entry);
        Members = new BatchJobs(Index);
    }

    public BatchIndex Index { get; }

    public BatchJobs Members { get; }

    /// <summary>The batch follow-ups that the leader has yet to submit.</summary>
    public IEnumerable<FollowUp> FollowUps =>
        _pending.Select(static pending => new FollowUp(pending.Batch, 0, pending.Kind));

    /// <summary>The batch of a job; null if it has none.</summary>
    public BatchState? BatchOf(long seq) =>
        Index.Count == 0 ? null : FindByRun(seq) ?? Index.Find(Members.RangeOf(seq).Batch);

    /// <summary>The batch that a schedule run opened; null if there is none.</summary>
    public BatchState? FindByRun(long seq) => Index.Find(seq) is { Run.Exists: true } batch ? batch : null;

    public bool TryTakeFinishedRun([NotNullWhen(true)] out BatchState? batch) => _finishedRuns.TryDequeue(out batch);

    /// <summary>Whether the namespace has room for another batch.</summary>
    public bool HasCapacity(uint space) => Index.CountUnfinished(space) < Limits.BatchesPerNamespace
        && (Index.CountAll(space) < Limits.BatchesKeptPerNamespace || Evictable(space) is not null);

    public void Add(BatchState batch)
    {
        Invariant.Holds(HasCapacity(batch.Namespace));
        if (Index.CountAll(batch.Namespace) >= Limits.BatchesKeptPerNamespace)
        {
            Remove(Evictable(batch.Namespace)!);
        }

        Index.Add(batch);
        Reserve(batch, batch.OnFinish, 1);
        Reserve(batch, batch.OnSuccess, 1);
    }

    /// <summary>
    /// Counts a job before it is created, so that the batch cannot finish in the meantime. Must be followed by
    /// <see cref="AddJob"/> or <see cref="Withdraw"/>.
    /// </summary>
    public void Expect(BatchState batch)
    {
        batch.Members++;
        Index.Update(batch);
    }

    /// <summary>Adds a job to a batch. The caller must already have counted the job by calling Expect.</summary>
    public void AddJob(BatchState batch, long seq, string queue, bool isFollowUp)
    {
        Members.Add(batch, seq, isFollowUp);
        batch.LastJob = seq;
        batch.AddedMs = isFollowUp ? batch.AddedMs : _entry.RequestMs;
        if (batch.FirstJob == 0)
        {
            (batch.FirstJob, batch.FirstQueue) = (seq, queue);
        }
    }

    /// <summary>
    /// Called when a follow-up that the batch has already counted will not be created. If it was rejected, it counts as
    /// a failed job; otherwise it is removed from the count.
    /// </summary>
    public void Withdraw(BatchState batch, bool isRejected)
    {
        _ = isRejected ? batch.Rejected++ : batch.Members--;
        RecordProgress(batch);
    }

    /// <summary>Counts the outcome of a job, if it belongs to a batch.</summary>
    /// <param name="seq">The job.</param>
    /// <param name="state">Its outcome.</param>
    /// <param name="expiresMs">When the outcome expires, on the steady clock.</param>
    /// <param name="isBlocking">Whether the job blocks its key, and is retained for as long as it does.</param>
    public void RecordOutcome(long seq, RunState state, long expiresMs, bool isBlocking = false)
    {
        if (BatchOf(seq) is not { } batch)
        {
            return;
        }

        if (seq == batch.Number)
        {
            batch.Run.State = state;
            batch.Stage = batch.Stage == BatchStage.Open ? BatchStage.Closed : batch.Stage;
        }
        else if (state == RunState.Succeeded && !batch.HasSuccess)
        {
            batch.HasSuccess = !Members.RangeOf(seq).IsFollowUp;
        }

        if (state.IsFinalFailure())
        {
            Members.MarkDead(seq);
            batch.Blocking += isBlocking ? 1 : 0;
            batch.DeadExpireMs = Math.Max(batch.DeadExpireMs, expiresMs);
        }
        else
        {
            batch.OutcomesExpireMs = Math.Max(batch.OutcomesExpireMs, expiresMs);
        }

        batch.Count(state, 1);
        RecordProgress(batch);
    }

    /// <summary>
    /// Removes a Dead or Unknown outcome from the batch's counts when the job is requeued or gets a new outcome.
    /// </summary>
    /// <param name="seq">The job.</param>
    /// <param name="state">The previous outcome, which is removed from the batch's counts.</param>
    /// <param name="isDismissed">Whether the new outcome is <see cref="RunState.Cancelled"/>.</param>
    /// <param name="wasBlocking">Whether the job blocked its key.</param>
    public void RemoveOutcome(long seq, RunState state, bool isDismissed, bool wasBlocking)
    {
        if (BatchOf(seq) is not { } batch)
        {
            return;
        }

        batch.Count(state, -1);
        batch.Blocking -= wasBlocking ? 1 : 0;
        Members.UnmarkDead(seq);
        if (seq != batch.Number)
        {
            batch.Dismissed += isDismissed ? 1 : 0;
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
    public void Accept(BatchState batch)
    {
        Invariant.Holds(batch.IsComplete);
        batch.IsAccepted = true;
        RecordProgress(batch);
    }

    /// <summary>Drops the follow-ups of a batch. The caller cancels its jobs.</summary>
    public void Cancel(BatchState batch)
    {
        batch.DoneMs = batch.Stage == BatchStage.Cancelled ? batch.DoneMs : _entry.ClockMs;
        (batch.Stage, batch.EndedMs) = (BatchStage.Cancelled, _entry.SteadyMs);
        DropFollowUps(batch);
        Index.Update(batch);
    }

    /// <summary>Removes a batch's follow-up from the pending list. Returns false if it was not pending.</summary>
    public bool TakeFollowUp(long number, FollowUpKind kind)
    {
        if (Index.Find(number) is not { } batch || batch.FollowUpOf(kind).Stage != FollowUpStage.Pending)
        {
            return false;
        }

        Drop(batch, kind);
        Index.Update(batch);
        return true;
    }

    public void RemoveExpired()
    {
        for (var left = ExpiredPerEntry; left > 0 && Index.FirstExpired() is { } batch; left--)
        {
            Remove(batch);
        }
    }

    /// <summary>Removes the batches of a namespace. Returns false if the entry's budget ran out first.</summary>
    public bool TryRemoveAll(uint space)
    {
        while (Index.Newest(space).FirstOrDefault() is { } batch)
        {
            if (!_entry.TrySpend(Limits.UnitsPerOutcome))
            {
                return false;
            }

            Remove(batch);
        }

        return true;
    }

    public void Dispose()
    {
        Members.Dispose();
        Index.Dispose();
    }

    private void RecordProgress(BatchState batch)
    {
        batch.EndedMs = _entry.SteadyMs;
        if (batch is { Live: 0, Stage: BatchStage.Closed or BatchStage.Done })
        {
            Complete(batch);
        }

        if (batch is { Live: 0, Run.Exists: true })
        {
            _finishedRuns.Enqueue(batch);
        }

        Index.Update(batch);
    }

    private void Complete(BatchState batch)
    {
        batch.DoneMs = batch.Stage == BatchStage.Done ? batch.DoneMs : _entry.ClockMs;
        batch.Stage = BatchStage.Done;

        // For a schedule run, the batch-end follow-up is the schedule's on_dead job, so it only runs on failure.
        if (!batch.Run.Exists || batch.RunOutcome.IsFinalFailure())
        {
            MarkPending(batch, FollowUpKind.OnBatchEnd);
        }

        if (!batch.HasFailed)
        {
            MarkPending(batch, FollowUpKind.OnBatchSuccess);
        }
    }

    private void MarkPending(BatchState batch, FollowUpKind kind)
    {
        ref var followUp = ref batch.FollowUpOf(kind);
        if (followUp.Stage == FollowUpStage.Waiting)
        {
            followUp.Stage = FollowUpStage.Pending;
            _pending.Add((batch.Number, kind));
            _entry.ToggleStateHash(HashOf(batch.Number, kind));
            _entry.Effects.FollowUps.Add(new FollowUp(batch.Number, 0, kind));
        }
    }

    private void DropFollowUps(BatchState batch)
    {
        Drop(batch, FollowUpKind.OnBatchEnd);
        Drop(batch, FollowUpKind.OnBatchSuccess);
    }

    private void Drop(BatchState batch, FollowUpKind kind)
    {
        if (_pending.Remove((batch.Number, kind)))
        {
            _entry.ToggleStateHash(HashOf(batch.Number, kind));
        }

        Reserve(batch, batch.FollowUpOf(kind), -1);
        batch.FollowUpOf(kind) = default;
    }

    private void Reserve(BatchState batch, BatchFollowUp followUp, int change)
    {
        if (followUp.ReservedBytes > 0)
        {
            _queues.Namespace(batch.Namespace).Reserve(followUp.ReservedBytes, change);
        }
    }

    // Returns the oldest final batch if it finished at least an hour ago; otherwise null. Batches are kept that long so
    // that retried requests can still find them.
    private BatchState? Evictable(uint space) =>
        Index.OldestFinal(space) is { } batch && _entry.SteadyMs >= batch.EndedMs + Limits.HistoryKeptMsMin
            ? batch
            : null;

    private void Remove(BatchState batch)
    {
        // Do not modify a final batch, because a snapshot may still refer to it.
        if (!batch.IsFinal)
        {
            DropFollowUps(batch);
        }

        Index.Remove(batch);
        Members.Remove(batch);
    }

    private static ulong HashOf(long batch, FollowUpKind kind) =>
        HashMixer.Chain(HashMixer.Mix((ulong)batch), (ulong)kind);
}
