using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Finished runs: their outcomes, their retention, and the records that the store must keep for them.
/// </summary>
internal sealed partial class RunHistory(
    ApplyContext entry, EntryReads reads, ChunkPool pool, RunTable runs, QueueTable queues, BatchTable batches,
    BulkTable bulk) : IDisposable
{
    /// <summary>The batch table, which is updated with each outcome.</summary>
    public BatchTable Batches => batches;

    /// <summary>Sequence number of the newest outcome in the cluster.</summary>
    public long LastOutcome { get; set; }

    /// <summary>Outcomes up to this sequence number have been evicted.</summary>
    public long OutcomeFloor { get; set; }

    /// <summary>Whether a run's outcome is still retained.</summary>
    public bool Exists(in OutcomeRecord outcome) =>
        outcome.Seq != 0
        && RetentionRules.Holds(in outcome, entry.SteadyMs, queues[outcome.Queue].OutcomeFloor, OutcomeFloor);

    /// <exception cref="CorruptRecordException">The store has lost an outcome that is still needed.</exception>
    public bool TryFindOutcome(long seq, out OutcomeRecord outcome) =>
        reads.TryGetOutcome(seq, out outcome) ? Exists(in outcome)
        : reads.IsOutcomeMissing(seq) && NeedsOutcome(seq) ? throw CorruptRecordException.MissingOutcome(seq)
        : false;

    /// <summary>Writes the outcome of a finishing run and returns the outcome's sequence number.</summary>
    /// <param name="outcome">The outcome. This method fills in its timestamps and sequence numbers.</param>
    /// <param name="previous">Sequence number of the same schedule's previous outcome; 0 for none.</param>
    /// <param name="successHours">
    /// The minimum number of hours to retain the outcome if the run succeeded. It is capped at the queue's retention
    /// for failed runs.
    /// </param>
    /// <param name="isExempt">Whether to retain the outcome until another outcome replaces it.</param>
    public long WriteOutcome(OutcomeRecord outcome, long previous, int successHours, bool isExempt)
    {
        Invariant.Holds(outcome.Seq > 0);
        Invariant.Holds(outcome.State > RunState.Leased);
        var queue = queues[outcome.Queue];
        CountOutcome(queue, outcome.State);
        if (runs.TryGetOptionSlot(outcome.Seq, out var optionSlot))
        {
            ref readonly var row = ref runs.OptionRows.Peek(optionSlot);
            outcome = outcome with { HasOnSuccess = row.Options.HasOnSuccess, HasOnDead = row.Options.HasOnDead };
        }

        var hours = queue.History.HoursOf(outcome.State);
        outcome = outcome with
        {
            KeptHours = outcome.IsDeleted ? 1
                : outcome.State != RunState.Succeeded ? hours
                : Math.Max(hours, Math.Min(successHours, queue.History.HoursOf(RunState.Dead))),
        };
        Write(queue, isExempt ? outcome with { KeptHours = RetentionRules.ExemptHours } : outcome);
        batches.RecordOutcome(
            outcome.Seq, outcome.State, entry.SteadyMs + (outcome.KeptHours * RetentionPolicy.HourMs), isExempt);
        AppendToPage(in outcome, previous);
        return LastOutcome;
    }

    /// <summary>Writes the outcomes of a group of successful plain runs (runs with no options of their own).</summary>
    public void WriteOutcomes(SuccessRecord successes)
    {
        var queue = queues[successes.Queue];
        var hours = queue.History.HoursOf(RunState.Succeeded);
        successes = successes with
        {
            FinishedMs = entry.ClockMs,
            ExpiresMs = entry.SteadyMs + (hours * RetentionPolicy.HourMs),
            KeptHours = hours,
            FirstInCluster = LastOutcome + 1,
            FirstInQueue = queue.LastOutcome + 1,
        };
        queue.KeepUntil(entry.SteadyMs + queues.LongestHistoryMs);
        reads.Put(in successes);
        foreach (var run in successes.Runs.Span)
        {
            CountOutcome(queue, RunState.Succeeded);
            ReleasePayload(run);
            batches.RecordOutcome(run, RunState.Succeeded, successes.ExpiresMs);
            AppendToPage(
                new OutcomeRecord { Seq = run, State = RunState.Succeeded, Queue = queue.Number }, previous: 0);
        }

        PurgePayloads(queue, successes.Runs.Length * PurgedPerOutcome);
    }

    /// <summary>
    /// Invalidates a dead run's outcome when the outcome is replaced or the run is requeued. Cancels the pending
    /// on-dead follow-up.
    /// </summary>
    /// <param name="outcome">The outcome.</param>
    /// <param name="isDismissed">Whether the new outcome is <see cref="RunState.Cancelled"/>.</param>
    /// <returns>Whether the follow-up was still pending.</returns>
    public bool InvalidateOutcome(in OutcomeRecord outcome, bool isDismissed = false)
    {
        Invariant.Holds(outcome.State.IsFinalFailure());
        queues[outcome.Queue].Count(outcome.State, -1);
        batches.RemoveOutcome(
            outcome.Seq, outcome.State, isDismissed, wasBlocking: outcome.KeptHours == RetentionRules.ExemptHours);
        var wasPending = TakeFollowUp(new FollowUp(outcome.Seq, outcome.NumberInCluster, FollowUpKind.OnDead));
        if (wasPending && batches.BatchOf(outcome.Seq) is { } batch)
        {
            batches.Withdraw(batch, isRejected: false);
        }

        ReleasePayload(outcome.Seq);
        _replacedOutcomes.Set(outcome.NumberInCluster);
        return wasPending;
    }

    /// <summary>
    /// Cancels a batch and starts a bulk operation to cancel its jobs. Calling it again can turn an unforced
    /// cancellation into a forced one.
    /// </summary>
    public void Cancel(BatchState batch, bool isForced)
    {
        if (batch is { Stage: BatchStage.Cancelled, Live: 0 })
        {
            return;
        }

        batches.Cancel(batch);
        var cancel = StartBulkOperation.ForBatchCancellation(
            queues.Namespace(batch.Namespace).Name, batch.View(), isForced);
        if (bulk.FindOrReplace(cancel) is null)
        {
            bulk.Add(cancel, runs.LastSeq, LastOutcome, FencingToken.None);
        }
    }

    /// <summary>
    /// Saves a finished run's last lease as an attempt record before its outcome is replaced. Returns the fencing token
    /// of the newest attempt record.
    /// </summary>
    public FencingToken SaveLastAttempt(in OutcomeRecord outcome)
    {
        if (outcome.Token.IsNone || outcome.Token == outcome.LastAttempt)
        {
            return outcome.LastAttempt;
        }

        reads.Put(new AttemptRecord
        {
            Token = outcome.Token,
            Seq = outcome.Seq,
            LeasedMs = outcome.LeasedMs,
            EndedMs = outcome.FinishedMs,
            End = outcome.End == AttemptOutcome.None ? AttemptOutcome.Failed : outcome.End,
            Session = outcome.Session,
            Previous = outcome.LastAttempt,
            Detail = outcome.Detail,
        });
        return outcome.Token;
    }

    public void Dispose()
    {
        _deadPayloads.Dispose();
        _pinnedRecords.Dispose();
        _replacedOutcomes.Dispose();
        _deletedOutcomes.Dispose();
    }

    private void CountOutcome(QueueState queue, RunState state)
    {
        LastOutcome++;
        queue.LastOutcome++;
        OutcomeFloor = Math.Max(OutcomeFloor, LastOutcome - Limits.OutcomesKeptPerCluster);
        _deletedOutcomes.Clear(OutcomeFloor);
        queue.OutcomeFloor = Math.Max(queue.OutcomeFloor, queue.LastOutcome - Limits.OutcomesKeptPerQueue);
        queue.Count(state, 1);
        entry.Spend(Limits.UnitsPerOutcome);
    }

    private void Write(QueueState queue, OutcomeRecord outcome)
    {
        outcome = outcome with
        {
            FinishedMs = entry.ClockMs,
            ExpiresMs = outcome.KeptHours == RetentionRules.ExemptHours
                ? long.MaxValue
                : entry.SteadyMs + (outcome.KeptHours * RetentionPolicy.HourMs),
            NumberInCluster = LastOutcome,
            NumberInQueue = queue.LastOutcome,
        };
        queue.KeepUntil(entry.SteadyMs + queues.LongestHistoryMs);
        reads.Put(outcome);
        if (batches.FindByRun(outcome.Seq) is null)
        {
            AddFollowUp(in outcome);
        }

        RetainPayload(queue, in outcome);
        PurgePayloads(queue, PurgedPerOutcome);
    }
}
