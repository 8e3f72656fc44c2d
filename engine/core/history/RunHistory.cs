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
    public bool TryFindEnd(long seq, out OutcomeRecord end) =>
        reads.TryGetOutcome(seq, out end) ? Exists(in end)
        : reads.LacksOutcome(seq) && NeedsOutcome(seq) ? throw CorruptRecordException.MissingOutcome(seq)
        : false;

    /// <summary>Writes the outcome of a finishing run and returns the outcome's sequence number.</summary>
    /// <param name="end">The outcome. This method fills in its timestamps and sequence numbers.</param>
    /// <param name="previous">Sequence number of the same schedule's previous outcome; 0 for none.</param>
    /// <param name="successHours">
    /// The minimum number of hours to retain the outcome if the run succeeded. It is capped at the queue's retention
    /// for failed runs.
    /// </param>
    /// <param name="isExempt">Whether to retain the outcome until another outcome replaces it.</param>
    public long WriteEnd(OutcomeRecord end, long previous, int successHours, bool isExempt)
    {
        Invariant.Holds(end.Seq > 0);
        Invariant.Holds(end.State > RunState.Leased);
        var queue = queues[end.Queue];
        CountEnd(queue, end.State);
        if (runs.TryGetSide(end.Seq, out var side))
        {
            ref readonly var row = ref runs.Sides.Peek(side);
            end = end with { HasOnSuccess = row.Terms.HasOnSuccess, HasOnDead = row.Terms.HasOnDead };
        }

        var hours = queue.History.HoursOf(end.State);
        end = end with
        {
            KeptHours = end.IsDeleted ? 1
                : end.State != RunState.Succeeded ? hours
                : Math.Max(hours, Math.Min(successHours, queue.History.HoursOf(RunState.Dead))),
        };
        Write(queue, isExempt ? end with { KeptHours = RetentionRules.ExemptHours } : end);
        batches.NoteEnd(end.Seq, end.State, entry.SteadyMs + (end.KeptHours * RetentionPolicy.HourMs), isExempt);
        ListEnd(in end, previous);
        return LastOutcome;
    }

    /// <summary>Writes the outcomes of a group of successful plain runs (runs with no options of their own).</summary>
    public void WriteEnds(SuccessRecord successes)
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
            CountEnd(queue, RunState.Succeeded);
            ForgetPayload(run);
            batches.NoteEnd(run, RunState.Succeeded, successes.ExpiresMs);
            ListEnd(new OutcomeRecord { Seq = run, State = RunState.Succeeded, Queue = queue.Number }, previous: 0);
        }

        ForgetPayloads(queue, successes.Runs.Length * ForgottenPerEnd);
    }

    /// <summary>
    /// Invalidates a dead run's outcome when the outcome is replaced or the run is requeued. Cancels the pending
    /// on-dead follow-up.
    /// </summary>
    /// <param name="end">The outcome.</param>
    /// <param name="isDismissed">Whether the new outcome is <see cref="RunState.Cancelled"/>.</param>
    /// <returns>Whether the follow-up was still pending.</returns>
    public bool ForgetEnd(in OutcomeRecord end, bool isDismissed = false)
    {
        Invariant.Holds(end.State is RunState.Dead or RunState.Unknown);
        queues[end.Queue].Count(end.State, -1);
        batches.ForgetEnd(end.Seq, end.State, isDismissed, wasBlocking: end.KeptHours == RetentionRules.ExemptHours);
        var wasPending = TakeFollowUp(new FollowUp(end.Seq, end.NumberInCluster, FollowUpKind.OnDead));
        if (wasPending && batches.BatchOf(end.Seq) is { } batch)
        {
            batches.Withdraw(batch, isRejected: false);
        }

        ForgetPayload(end.Seq);
        _replacedEnds.Set(end.NumberInCluster);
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
        var cancel = StartBulkOperation.CancelOf(queues.Namespace(batch.Namespace).Name, batch.View(), isForced);
        if (bulk.FindOrReplace(cancel) is null)
        {
            bulk.Add(cancel, runs.LastSeq, LastOutcome, FencingToken.None);
        }
    }

    /// <summary>
    /// Saves a finished run's last lease as an attempt record before its outcome is replaced. Returns the fencing token
    /// of the newest attempt record.
    /// </summary>
    public FencingToken KeepLastLease(in OutcomeRecord end)
    {
        if (end.Token.IsNone || end.Token == end.LastAttempt)
        {
            return end.LastAttempt;
        }

        reads.Put(new AttemptRecord
        {
            Token = end.Token,
            Seq = end.Seq,
            LeasedMs = end.LeasedMs,
            EndedMs = end.FinishedMs,
            End = end.End == AttemptOutcome.None ? AttemptOutcome.Failed : end.End,
            Session = end.Session,
            Previous = end.LastAttempt,
            Detail = end.Detail,
        });
        return end.Token;
    }

    public void Dispose()
    {
        _deadPayloads.Dispose();
        _pinnedRecords.Dispose();
        _replacedEnds.Dispose();
        _deletedEnds.Dispose();
    }

    private void CountEnd(QueueState queue, RunState state)
    {
        LastOutcome++;
        queue.LastOutcome++;
        OutcomeFloor = Math.Max(OutcomeFloor, LastOutcome - Limits.OutcomesKeptPerCluster);
        _deletedEnds.Clear(OutcomeFloor);
        queue.OutcomeFloor = Math.Max(queue.OutcomeFloor, queue.LastOutcome - Limits.OutcomesKeptPerQueue);
        queue.Count(state, 1);
        entry.Spend(Limits.UnitsPerOutcome);
    }

    private void Write(QueueState queue, OutcomeRecord end)
    {
        end = end with
        {
            FinishedMs = entry.ClockMs,
            ExpiresMs = end.KeptHours == RetentionRules.ExemptHours
                ? long.MaxValue
                : entry.SteadyMs + (end.KeptHours * RetentionPolicy.HourMs),
            NumberInCluster = LastOutcome,
            NumberInQueue = queue.LastOutcome,
        };
        queue.KeepUntil(entry.SteadyMs + queues.LongestHistoryMs);
        reads.Put(end);
        if (batches.OfRun(end.Seq) is null)
        {
            AddFollowUp(in end);
        }

        KeepPayload(queue, in end);
        ForgetPayloads(queue, ForgottenPerEnd);
    }
}
