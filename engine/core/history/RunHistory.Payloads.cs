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
    private const int PurgedPerOutcome = 2;
    private const int QueuesPerAdvanceMin = 16;
    private const int QueuesPerAdvanceMax = 16_384;
    private const int PurgedPerAdvance = 1_000;

    private readonly SeqBits _deadPayloads = new();

    // The job records that must stay in the store because they hold the template of a follow-up or a schedule.
    private readonly SeqBits _pinnedRecords = new();

    // The sequence numbers of superseded outcomes that are still in a dead-run list. Purging one must keep the run's
    // payload, because a newer outcome may need it.
    private readonly SeqBits _replacedOutcomes = new();

    /// <summary>The next queue to purge expired payloads from.</summary>
    public int NextQueue { get; set; }

    /// <summary>
    /// Whether the store must keep a job's record. Thread-safe: a run is added to the dead set before it leaves the
    /// live set, so checking the live set first cannot miss it.
    /// </summary>
    public bool NeedsJob(long seq) =>
        runs.Live.TestFromAnyThread(seq) || _deadPayloads.TestFromAnyThread(seq)
        || _pinnedRecords.TestFromAnyThread(seq) || batches.Index.ContainsFromAnyThread(seq);

    /// <summary>Whether the store must keep a job's outcome: the job is dead, or its follow-up is pending.</summary>
    public bool NeedsOutcome(long seq) => HasDeadPayload(seq) || HasPendingFollowUp(seq);

    /// <summary>Whether a finished run has a follow-up that the leader has yet to submit.</summary>
    public bool HasPendingFollowUp(long seq) =>
        _followUps.GetViewBetween((seq, 0, 0, 0), (seq, long.MaxValue, 0, 0)).Count > 0;

    public bool HasDeadPayload(long seq) => seq is > 0 and <= Ticket.SeqMax && _deadPayloads[seq];

    public void PinRecord(long seq) => _pinnedRecords.Set(seq);

    public void UnpinRecord(long seq) => _pinnedRecords.Clear(seq);

    /// <summary>Lists the dead runs of the given queues in finish order.</summary>
    /// <param name="numbers">The queues.</param>
    /// <param name="last">The outcome sequence number to continue after.</param>
    /// <param name="isOldestFirst">Whether the oldest outcome comes first.</param>
    /// <param name="runsMax">How many runs to scan.</param>
    /// <param name="into">Receives the runs and their outcome sequence numbers.</param>
    /// <returns>The outcome sequence number to continue after; 0 at the end.</returns>
    public long ListDead(
        ReadOnlySpan<uint> numbers, long last, bool isOldestFirst, int runsMax, List<(long Seq, long Number)> into)
    {
        var next = new PriorityQueue<(DeadRun Run, DeadRunReader Others), long>();
        foreach (var number in numbers)
        {
            foreach (var dead in queues[number].DeadRuns ?? [])
            {
                AddNext(new DeadRunReader(dead, last, isOldestFirst));
            }
        }

        for (; next.Count > 0; runsMax--)
        {
            if (runsMax == 0)
            {
                return last;
            }

            var (run, others) = next.Dequeue();
            last = run.NumberInCluster;
            if (_deadPayloads[run.Seq] && !_replacedOutcomes[last])
            {
                into.Add((run.Seq, last));
            }

            AddNext(others);
        }

        return 0;

        void AddNext(DeadRunReader reader)
        {
            if (reader.TryReadNext(out var run))
            {
                next.Enqueue((run, reader), isOldestFirst ? run.NumberInCluster : -run.NumberInCluster);
            }
        }
    }

    /// <summary>
    /// Whether the next queue to be purged has an expired payload. If so, the leader must propose another time advance
    /// to trigger the purge.
    /// </summary>
    public bool HasExpiredPayloads()
    {
        var queue = queues.Count == 0 ? null : queues[(uint)(NextQueue % queues.Count) + 1];
        for (var i = 0; i < queue?.DeadRuns?.Count; i++)
        {
            if (queue.DeadRuns[i].TryPeek(out var run) && IsExpired(queue, queue.DeadRuns[i].Hours, in run))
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
    public void PurgePayloads(long advancedMs)
    {
        var left = PurgedPerAdvance;
        var visits = Math.Min(Math.Clamp(advancedMs, QueuesPerAdvanceMin, QueuesPerAdvanceMax), queues.Count);
        for (var i = 0; i < visits && left > 0; i++)
        {
            NextQueue %= queues.Count;
            left -= PurgePayloads(queues[(uint)NextQueue + 1], left);
            NextQueue += left > 0 ? 1 : 0;
        }
    }

    private int PurgePayloads(QueueState queue, int runsMax)
    {
        var purged = 0;
        for (var i = (queue.DeadRuns?.Count ?? 0) - 1; i >= 0; i--)
        {
            var dead = queue.DeadRuns![i];
            while (purged < runsMax && dead.TryPeek(out var run) && IsExpired(queue, dead.Hours, in run))
            {
                purged++;
                dead.RemoveFirst();
                if (!_replacedOutcomes.Clear(run.NumberInCluster))
                {
                    ReleasePayload(run.Seq);
                    queue.Count(run.IsUnknown ? RunState.Unknown : RunState.Dead, -1);
                }
            }

            if (dead.Count == 0)
            {
                queue.DeadRuns.RemoveAt(i);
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

        Invariant.Holds(!_deadPayloads[outcome.Seq]);
        _deadPayloads.Set(outcome.Seq);
        entry.ToggleStateHash(HashMixer.Mix(~(ulong)outcome.Seq));
        queue.DeadRunsOf(outcome.KeptHours, pool).Add(
            new DeadRun(
                outcome.Seq, outcome.ExpiresMs, outcome.NumberInQueue, outcome.NumberInCluster,
                outcome.State == RunState.Unknown));
    }

    private void ReleasePayload(long seq)
    {
        if (_deadPayloads.Clear(seq))
        {
            entry.ToggleStateHash(HashMixer.Mix(~(ulong)seq));
        }
    }

    private bool IsExpired(QueueState queue, int hours, in DeadRun run)
    {
        var outcome = new OutcomeRecord
        {
            Seq = run.Seq,
            State = RunState.Dead,
            ExpiresMs = run.ExpiresMs,
            KeptHours = hours,
            NumberInQueue = run.NumberInQueue,
            NumberInCluster = run.NumberInCluster,
        };
        return hours == RetentionRules.ExemptHours
            ? _replacedOutcomes[run.NumberInCluster]
            : !RetentionRules.Holds(in outcome, entry.SteadyMs, queue.ReadOnlyRow.OutcomeFloor, OutcomeFloor);
    }
}
