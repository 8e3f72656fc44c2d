using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Payloads of dead runs. An unsuccessful run keeps its payload while it is retained, so that it can be inspected and
/// requeued. Expired payloads are purged incrementally, when other runs finish and when time advances.
/// </summary>
internal sealed partial class RunHistory
{
    // The maximum number of expired payloads purged each time a run finishes. A finishing run adds at most one payload,
    // so purging two eventually clears any backlog.
    private const int MaxPurgesPerOutcome = 2;
    private const int MinPurgeQueuesPerAdvance = 16;
    private const int MaxPurgeQueuesPerAdvance = 16_384;
    private const int MaxPurgesPerAdvance = 1_000;

    private readonly SeqBits _deadRunsWithPayload = new();

    // The job records that must stay in the store because they hold the template of a follow-up or a schedule.
    private readonly SeqBits _pinnedJobRecordSeqs = new();

    // The sequence numbers of superseded outcomes that are still in a dead-run list. Purging one must keep the run's
    // payload, because a newer outcome may need it.
    private readonly SeqBits _replacedOutcomes = new();

    /// <summary>The next queue to purge expired payloads from.</summary>
    public int NextPurgeQueueIndex { get; set; }

    /// <summary>
    /// Whether the store must keep a job's record. Thread-safe: a run is added to the dead set before it leaves the
    /// live set, so checking the live set first cannot miss it.
    /// </summary>
    public bool MustKeepJobRecord(long seq) =>
        runs.LiveSeqs.TestFromAnyThread(seq) || _deadRunsWithPayload.TestFromAnyThread(seq)
        || _pinnedJobRecordSeqs.TestFromAnyThread(seq) || batches.Index.ContainsFromAnyThread(seq)
        || undo.IsRetainedFromAnyThread(seq);

    /// <summary>Whether the store must keep a job's outcome: it can run again, or its follow-up is pending.</summary>
    public bool MustKeepOutcome(long seq) => CanRunAgain(seq) || HasPendingFollowUp(seq);

    /// <summary>Whether a finished job has its payload: it is dead, or its cancellation can be undone.</summary>
    public bool CanRunAgain(long seq) => HasDeadPayload(seq) || undo.IsRetained(seq);

    /// <summary>Whether a finished run has a follow-up that the leader has yet to submit.</summary>
    public bool HasPendingFollowUp(long seq) =>
        _pendingFollowUps.GetViewBetween((seq, 0, 0, 0), (seq, long.MaxValue, 0, 0)).Count > 0;

    public bool HasDeadPayload(long seq) => seq is > 0 and <= Ticket.MaxSeq && _deadRunsWithPayload[seq];

    /// <summary>
    /// The next record that is kept for another reason than a finished job's retention; 0 if there is none. It may
    /// also return a job of a batch that has expired.
    /// </summary>
    public long FindNextKeptRecord(long afterSeq)
    {
        var first = 0L;
        foreach (var next in (ReadOnlySpan<long>)
        [
            runs.LiveSeqs.Next(afterSeq), _deadRunsWithPayload.Next(afterSeq), _pinnedJobRecordSeqs.Next(afterSeq),
            batches.Index.FindNextNumber(afterSeq), batches.JobMembership.FindNextJob(afterSeq),
            pins.FindNextPinned(afterSeq), undo.FindNextRetained(afterSeq).Seq,
        ])
        {
            first = next > 0 && (first == 0 || next < first) ? next : first;
        }

        return first;
    }

    public bool IsRecordPinned(long seq) => seq is > 0 and <= Ticket.MaxSeq && _pinnedJobRecordSeqs[seq];

    public void PinRecord(long seq) => _pinnedJobRecordSeqs.Set(seq);

    public void UnpinRecord(long seq) => _pinnedJobRecordSeqs.Clear(seq);

    /// <summary>Lists the dead runs of the given queues in finish order.</summary>
    /// <param name="queueNumbers">The queues.</param>
    /// <param name="cursor">The outcome sequence number to continue after.</param>
    /// <param name="isOldestFirst">Whether the oldest outcome comes first.</param>
    /// <param name="maxRuns">How many runs to scan.</param>
    /// <param name="into">Receives the runs and their outcome sequence numbers.</param>
    /// <returns>The outcome sequence number to continue after; 0 at the end.</returns>
    public long ListDeadRuns(
        ReadOnlySpan<uint> queueNumbers, long cursor, bool isOldestFirst, int maxRuns,
        List<(long Seq, long Number)> into)
    {
        var mergeHeap = new PriorityQueue<(DeadRun Run, DeadRunReader Others), long>();
        foreach (var number in queueNumbers)
        {
            foreach (var dead in queues[number].DeadRunLists ?? [])
            {
                AddNext(new DeadRunReader(dead, cursor, isOldestFirst));
            }
        }

        for (; mergeHeap.Count > 0; maxRuns--)
        {
            if (maxRuns == 0)
            {
                return cursor;
            }

            var (run, others) = mergeHeap.Dequeue();
            cursor = run.OutcomeNumberInCluster;
            if (_deadRunsWithPayload[run.Seq] && !_replacedOutcomes[cursor])
            {
                into.Add((run.Seq, cursor));
            }

            AddNext(others);
        }

        return 0;

        void AddNext(DeadRunReader reader)
        {
            if (reader.TryReadNext(out var run))
            {
                mergeHeap.Enqueue(
                    (run, reader), isOldestFirst ? run.OutcomeNumberInCluster : -run.OutcomeNumberInCluster);
            }
        }
    }

    /// <summary>
    /// Whether the next queue to be purged has an expired payload. If so, the leader must propose another time advance
    /// to trigger the purge.
    /// </summary>
    public bool HasExpiredPayloads()
    {
        var queue = queues.Count == 0 ? null : queues[(uint)(NextPurgeQueueIndex % queues.Count) + 1];
        for (var i = 0; i < queue?.DeadRunLists?.Count; i++)
        {
            if (queue.DeadRunLists[i].TryPeek(out var run)
                && IsDeadRunExpired(queue, queue.DeadRunLists[i].RetentionHours, in run))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Purges some expired payloads, visiting a few queues round-robin.</summary>
    /// <param name="advancedMs">
    /// How far time advanced. About one queue is visited per millisecond, so that purging keeps up even in an idle
    /// cluster, where time advances only once a minute.
    /// </param>
    public void PurgeExpiredPayloads(long advancedMs)
    {
        var purgesLeft = MaxPurgesPerAdvance;
        var visits = Math.Min(Math.Clamp(advancedMs, MinPurgeQueuesPerAdvance, MaxPurgeQueuesPerAdvance), queues.Count);
        for (var i = 0; i < visits && purgesLeft > 0; i++)
        {
            NextPurgeQueueIndex %= queues.Count;
            purgesLeft -= PurgeExpiredPayloads(queues[(uint)NextPurgeQueueIndex + 1], purgesLeft);
            NextPurgeQueueIndex += purgesLeft > 0 ? 1 : 0;
        }
    }

    private int PurgeExpiredPayloads(QueueState queue, int maxRuns)
    {
        var purged = 0;
        for (var i = (queue.DeadRunLists?.Count ?? 0) - 1; i >= 0; i--)
        {
            var dead = queue.DeadRunLists![i];
            while (purged < maxRuns && dead.TryPeek(out var run)
                && IsDeadRunExpired(queue, dead.RetentionHours, in run))
            {
                purged++;
                dead.RemoveFirst();
                if (!_replacedOutcomes.Clear(run.OutcomeNumberInCluster))
                {
                    ReleasePayload(run.Seq);
                    ReportFinishedJob(run.Seq, TargetStatus.Gone);
                    families.Forget(run.Seq, cancelsChildren: false);
                    RemoveDeadJob(queue, run.IsOutcomeUnknown ? RunState.Unknown : RunState.Dead);
                }
            }

            if (dead.Count == 0)
            {
                queue.DeadRunLists.RemoveAt(i);
            }
        }

        return purged;
    }

    private void RetainPayload(QueueState queue, in OutcomeRecord outcome)
    {
        if (!outcome.State.IsFinalFailure())
        {
            ReleasePayload(outcome.Seq);
            return;
        }

        Invariant.Holds(!_deadRunsWithPayload[outcome.Seq]);
        _deadRunsWithPayload.Set(outcome.Seq);
        entry.XorIntoStateHash(HashMixer.Mix(~(ulong)outcome.Seq));
        queue.GetOrCreateDeadRuns(outcome.RetentionHours, pool).Add(
            new DeadRun(
                outcome.Seq, outcome.ExpiresMs, outcome.QueueOutcomeSeq, outcome.ClusterOutcomeSeq,
                outcome.State == RunState.Unknown));
    }

    private void ReleasePayload(long seq)
    {
        if (_deadRunsWithPayload.Clear(seq))
        {
            entry.XorIntoStateHash(HashMixer.Mix(~(ulong)seq));
        }
    }

    private bool IsDeadRunExpired(QueueState queue, int hours, in DeadRun run)
    {
        var outcome = new OutcomeRecord
        {
            Seq = run.Seq,
            State = RunState.Dead,
            ExpiresMs = run.ExpiresAtMs,
            RetentionHours = hours,
            QueueOutcomeSeq = run.OutcomeNumberInQueue,
            ClusterOutcomeSeq = run.OutcomeNumberInCluster,
        };
        return hours == RetentionRules.NeverExpiresHours
            ? _replacedOutcomes[run.OutcomeNumberInCluster]
            : !RetentionRules.IsRetained(
                in outcome, entry.SteadyMs, queue.ReadOnlyRow.LastEvictedOutcome, GetLastEvictedOutcome(queue.Number));
    }
}
