using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Finished runs: their outcomes, their retention, and the records that the store must keep for them.
/// </summary>
internal sealed partial class RunHistory(
    ApplyContext entry,
    EntryRecordCache reads,
    ChunkPool pool,
    RunTable runs,
    QueueTable queues,
    BatchTable batches,
    BulkTable bulk,
    WaitTable waits,
    PinTable pins,
    FamilyTable families,
    UndoTable undo) : IDisposable
{
    // A larger payload is dropped when its job can no longer run.
    private const int MaxKeptPayloadBytes = 1_024;

    /// <summary>Sequence number of the newest outcome in the cluster.</summary>
    public long LastOutcomeNumber { get; set; }

    /// <summary>Outcomes up to this sequence number have left the history pages, once they are an hour old.</summary>
    public long LastUnlistedOutcome { get; set; }

    // What the cluster's limit had evicted when namespaces got their own. Some nodes may have compacted these outcomes.
    private long _lastEvictedByCluster;

    /// <summary>Whether a run's outcome is still retained.</summary>
    public bool IsRetained(in OutcomeRecord outcome) =>
        outcome.Seq != 0
        && RetentionRules.IsRetained(
            in outcome, entry.SteadyMs, queues[outcome.QueueId].LastEvictedOutcome,
            GetLastEvictedOutcome(outcome.QueueId));

    /// <summary>The outcomes of a queue's namespace up to this number in the cluster have been evicted.</summary>
    public long GetLastEvictedOutcome(uint queue) => entry.Rules.HasNamespaceHistories
        ? Math.Max(_lastEvictedByCluster, queues.GetNamespaceOfQueue(queue).History.LastEvictedOutcome)
        : LastUnlistedOutcome;

    /// <summary>Whether a queue or its namespace has ever exceeded its limit of outcomes.</summary>
    public bool HasEvicted(uint queue) =>
        queues[queue].ReadOnlyRow.LastEvictedOutcome > 0 || GetLastEvictedOutcome(queue) > 0;

    /// <summary>Gives each namespace its own outcome limit, and charges it an estimate for its dead jobs.</summary>
    public void DivideAmongNamespaces()
    {
        _lastEvictedByCluster = LastUnlistedOutcome;
        foreach (var queue in queues.All)
        {
            var count = queue.ReadOnlyRow.DeadCount + queue.ReadOnlyRow.UnknownOutcomeCount;
            queues.GetNamespace(queue.NamespaceNumber).History.AddDeadJobs(count, count * MaxKeptPayloadBytes);
        }
    }

    /// <summary>Charges the record of an attempt to its namespace.</summary>
    public void ChargeAttempt(QueueState queue, int errorBytes) => FindNamespaceHistory(queue)?.Charge(
        NamespaceHistory.BytesPerJob + errorBytes, entry.SteadyMs, queue.Retention.GetRetentionHours(RunState.Dead));

    /// <summary>Whether a job's ID and outcome are kept beyond its retention.</summary>
    public bool IsIdReserved(long seq) => batches.FindByJob(seq) is not null || IsPinnedOrUndoable(seq);

    public bool IsPinnedOrUndoable(long seq) => pins.IsPinned(seq) || undo.IsRetained(seq);

    /// <exception cref="CorruptRecordException">The store has lost an outcome that is still needed.</exception>
    public bool TryFindOutcome(long seq, out OutcomeRecord outcome) =>
        reads.TryGetOutcome(seq, out outcome) ? IsRetained(in outcome)
        : reads.IsOutcomeMissing(seq) && MustKeepOutcome(seq) ? throw CorruptRecordException.ForMissingOutcome(seq)
        : false;

    /// <summary>Writes the outcome of a finishing run and returns the outcome's sequence number.</summary>
    /// <param name="outcome">The outcome. This method fills in its timestamps and sequence numbers.</param>
    /// <param name="previous">Sequence number of the same schedule's previous outcome; 0 for none.</param>
    /// <param name="successHours">
    /// The minimum number of hours to retain the outcome if the run succeeded. It is capped at the queue's retention
    /// for failed runs.
    /// </param>
    /// <param name="neverExpires">Whether to retain the outcome until another outcome replaces it.</param>
    /// <param name="payloadBytes">The size of the job, if it was live until now.</param>
    public long WriteOutcome(
        OutcomeRecord outcome, long previous, int successHours, bool neverExpires, long payloadBytes)
    {
        Invariant.Holds(outcome.Seq > 0);
        Invariant.Holds(outcome.State > RunState.Leased);
        var queue = queues[outcome.QueueId];
        AdvanceOutcomeCounters(queue, outcome.State);
        if (runs.TryGetOptionSlot(outcome.Seq, out var optionSlot))
        {
            var row = runs.OptionRows[optionSlot];
            outcome = outcome with { HasOnSuccess = row.Options.HasOnSuccess, HasOnDead = row.Options.HasOnDead };
        }

        var hours = queue.Retention.GetRetentionHours(outcome.State);
        outcome = outcome with
        {
            HasChildren = outcome.HasChildren || families.HasChildren(outcome.Seq),
            RetentionHours = outcome.IsDeleted ? 1
                : outcome.State != RunState.Succeeded ? hours
                : Math.Max(hours, Math.Min(successHours, queue.Retention.GetRetentionHours(RunState.Dead))),
        };
        var recordBytes = NamespaceHistory.BytesPerJob + outcome.ResultOrError.Length;
        if (outcome.State.IsFinalFailure())
        {
            FindNamespaceHistory(queue)?.AddDeadJobs(1, recordBytes + payloadBytes);
        }
        else
        {
            ChargeFinishedJobs(queue, 1, recordBytes, payloadBytes, outcome.RetentionHours);
        }

        StoreOutcome(
            queue, neverExpires ? outcome with { RetentionHours = RetentionRules.NeverExpiresHours } : outcome);
        batches.RecordOutcome(
            outcome.Seq, outcome.State, entry.SteadyMs + (outcome.RetentionHours * RetentionPolicy.HourMs),
            neverExpires);

        // The key of a dead run, whose outcome is being replaced, is no longer in memory.
        AppendToPage(in outcome, previous, runs.IsLive(outcome.Seq) ? runs.GetKeyTag(outcome.Seq) : null);
        return LastOutcomeNumber;
    }

    /// <summary>Writes the outcomes of a group of successful plain runs (runs with no options of their own).</summary>
    public void WriteSuccessOutcomes(SuccessRecord successes, long payloadBytes)
    {
        var queue = queues[successes.QueueNumber];
        var hours = queue.Retention.GetRetentionHours(RunState.Succeeded);
        successes = successes with
        {
            FinishedAtMs = entry.ClockMs,
            ExpiresAtMs = entry.SteadyMs + (hours * RetentionPolicy.HourMs),
            RetentionHours = hours,
            FirstOutcomeInCluster = LastOutcomeNumber + 1,
            FirstOutcomeInQueue = queue.LastOutcomeNumber + 1,
        };
        queue.ExtendRetentionTo(entry.SteadyMs + queues.LongestRetentionMs);
        reads.Put(in successes);
        var count = successes.RunSeqs.Length;
        ChargeFinishedJobs(queue, count, count * NamespaceHistory.BytesPerJob, payloadBytes, hours);
        foreach (var run in successes.RunSeqs.Span)
        {
            AdvanceOutcomeCounters(queue, RunState.Succeeded);
            ReleasePayload(run);
            waits.OnTargetChanged(new WaitTarget(run, IsBatch: false), TargetStatus.Succeeded);
            families.OnOutcome(run, queue.NamespaceNumber, RunState.Succeeded, default);
            batches.RecordOutcome(run, RunState.Succeeded, successes.ExpiresAtMs);
            AppendToPage(
                new OutcomeRecord { Seq = run, State = RunState.Succeeded, QueueId = queue.Number }, previous: 0,
                KeyTags.None);
        }

        PurgeExpiredPayloads(queue, successes.RunSeqs.Length * MaxPurgesPerOutcome);
    }

    /// <summary>
    /// Invalidates a dead run's outcome when the outcome is replaced or the run is requeued. Cancels the pending
    /// on-dead follow-up.
    /// </summary>
    /// <param name="outcome">The outcome.</param>
    /// <param name="isDismissed">Whether the job no longer makes its batch fail.</param>
    /// <returns>Whether the follow-up was still pending.</returns>
    public bool InvalidateOutcome(in OutcomeRecord outcome, bool isDismissed = false)
    {
        Invariant.Holds(outcome.State.IsFinalFailure());
        RemoveDeadJob(queues[outcome.QueueId], outcome.State);
        batches.RemoveOutcome(
            outcome.Seq, outcome.State, isDismissed,
            wasBlocking: outcome.RetentionHours == RetentionRules.NeverExpiresHours);
        var wasPending =
            TryRemovePendingFollowUp(new FollowUp(outcome.Seq, outcome.ClusterOutcomeSeq, FollowUpKind.OnDead));
        if (wasPending && batches.FindByJob(outcome.Seq) is { } batch)
        {
            batches.WithdrawExpectedJob(batch, isRejected: false);
        }

        ReleasePayload(outcome.Seq);
        _replacedOutcomes.Set(outcome.ClusterOutcomeSeq);
        return wasPending;
    }

    /// <summary>
    /// Cancels a batch and starts a bulk operation to cancel its jobs. Calling it again can turn an unforced
    /// cancellation into a forced one.
    /// </summary>
    public void CancelBatch(BatchState batch, bool isForced)
    {
        if (batch is { Stage: BatchStage.Cancelled, LiveJobCount: 0 })
        {
            return;
        }

        batches.CancelAndDropFollowUps(batch);
        var cancel = StartBulkOperation.ForBatchCancellation(
            queues.GetNamespace(batch.NamespaceNumber).Name, batch.ToView(), isForced);
        if (bulk.FindOrRemoveCancellation(cancel) is null)
        {
            bulk.Add(cancel, runs.LastSeq, LastOutcomeNumber, FencingToken.None);
        }
    }

    /// <summary>
    /// Saves a finished run's last lease as an attempt record before its outcome is replaced. Returns the fencing token
    /// of the newest attempt record.
    /// </summary>
    public FencingToken SaveLastAttempt(in OutcomeRecord outcome)
    {
        if (outcome.FencingToken.IsNone || outcome.FencingToken == outcome.LastAttemptToken)
        {
            return outcome.LastAttemptToken;
        }

        reads.Put(new AttemptRecord
        {
            Token = outcome.FencingToken,
            RunSeq = outcome.Seq,
            LeasedMs = outcome.LeasedMs,
            EndedMs = outcome.FinishedMs,
            Outcome = outcome.AttemptOutcome == AttemptOutcome.None ? AttemptOutcome.Failed : outcome.AttemptOutcome,
            Session = outcome.Session,
            PreviousToken = outcome.LastAttemptToken,
            ErrorMessage = outcome.ResultOrError,
        });
        return outcome.FencingToken;
    }

    public void Dispose()
    {
        _deadRunsWithPayload.Dispose();
        _pinnedJobRecordSeqs.Dispose();
        _replacedOutcomes.Dispose();
        _deletedOutcomes.Dispose();
    }

    private NamespaceHistory? FindNamespaceHistory(QueueState queue) =>
        entry.Rules.HasNamespaceHistories ? queues.GetNamespace(queue.NamespaceNumber).History : null;

    // A dropped payload occupies the disk until compaction reaches it.
    private void ChargeFinishedJobs(QueueState queue, int count, long recordBytes, long payloadBytes, int hours)
    {
        var keptBytes = Math.Min(payloadBytes, count * MaxKeptPayloadBytes);
        FindNamespaceHistory(queue)?.Charge(recordBytes + keptBytes, entry.SteadyMs, hours);
        if (payloadBytes > keptBytes)
        {
            FindNamespaceHistory(queue)?.Charge(payloadBytes - keptBytes, entry.SteadyMs, hours: 1);
        }
    }

    private void RemoveDeadJob(QueueState queue, RunState state)
    {
        queue.AdjustRunCount(state, -1);
        FindNamespaceHistory(queue)?.RemoveDeadJob();
    }

    private void AdvanceOutcomeCounters(QueueState queue, RunState state)
    {
        LastOutcomeNumber++;
        queue.LastOutcomeNumber++;
        LastUnlistedOutcome = Math.Max(LastUnlistedOutcome, LastOutcomeNumber - Limits.MaxOutcomesPerCluster);
        _deletedOutcomes.Clear(LastUnlistedOutcome);
        FindNamespaceHistory(queue)?.CountOutcome(LastOutcomeNumber);
        queue.LastEvictedOutcome =
            Math.Max(queue.LastEvictedOutcome, queue.LastOutcomeNumber - Limits.MaxOutcomesPerQueue);
        queue.AdjustRunCount(state, 1);
        entry.SpendWorkUnits(Limits.WorkUnitsPerOutcome);
    }

    private void StoreOutcome(QueueState queue, OutcomeRecord outcome)
    {
        outcome = outcome with
        {
            FinishedMs = entry.ClockMs,
            ExpiresMs = outcome.RetentionHours == RetentionRules.NeverExpiresHours
                ? long.MaxValue
                : entry.SteadyMs + (outcome.RetentionHours * RetentionPolicy.HourMs),
            ClusterOutcomeSeq = LastOutcomeNumber,
            QueueOutcomeSeq = outcome.State.IsFinalFailure() && entry.Rules.KeepsDeadJobs
                ? RetentionRules.NeverEvicted
                : queue.LastOutcomeNumber,
        };
        queue.ExtendRetentionTo(entry.SteadyMs + queues.LongestRetentionMs);
        reads.Put(SetLargeResultAside(queue, in outcome));
        if (batches.FindByScheduleRun(outcome.Seq) is null)
        {
            AddFollowUp(in outcome);
        }

        RetainPayload(queue, in outcome);
        ReportFinishedJob(outcome.Seq, WaitRules.GetStatus(in outcome));
        StoreChildren(queue, in outcome);
        families.OnOutcome(outcome.Seq, queue.NamespaceNumber, outcome.State, outcome.ResultOrError.Span);
        PurgeExpiredPayloads(queue, MaxPurgesPerOutcome);
    }

    // A job that cannot run again is about to lose its groups.
    private void StoreChildren(QueueState queue, in OutcomeRecord outcome)
    {
        if (outcome is { HasChildren: true, IsDeleted: false } && !outcome.State.IsFinalFailure()
            && entry.Rules.IndexesKeysAndChildren && families.Summarize(outcome.Seq) is { } summary)
        {
            var bytes = summary.ToBytes();
            reads.Put(new ValueRecord(new ValueKey(outcome.Seq, ValueKind.Children), bytes));
            FindNamespaceHistory(queue)?.Charge(bytes.Length, entry.SteadyMs, outcome.RetentionHours);
        }
    }

    // Outcomes are read by the thousand, so they must stay small.
    private OutcomeRecord SetLargeResultAside(QueueState queue, in OutcomeRecord outcome)
    {
        const int CutBytes = Limits.MaxInlineResultBytes + 1;
        var result = outcome.ResultOrError;
        if (result.Length <= CutBytes || outcome.State != RunState.Succeeded || !entry.Rules.StoresValues)
        {
            return outcome;
        }

        reads.Put(new ValueRecord(new ValueKey(outcome.Seq, ValueKind.Result), result));
        FindNamespaceHistory(queue)?.LargeResultBytes.Add(result.Length, entry.SteadyMs, outcome.RetentionHours);
        return outcome with { ResultOrError = result[..CutBytes] };
    }

    // Informs the job's waiters. Unless the job can be requeued, also drops its own waits.
    private void ReportFinishedJob(long seq, TargetStatus status)
    {
        waits.OnTargetChanged(new WaitTarget(seq, IsBatch: false), status);
        if (status != TargetStatus.Failed)
        {
            waits.Remove(seq);
        }
    }
}
