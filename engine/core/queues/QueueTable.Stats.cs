namespace Sched.Engine;

/// <summary>Collects stats for each queue and its namespace.</summary>
internal sealed partial class QueueTable
{
    private readonly StatsTable _queueStats = new(entry, reads, PeriodOwner.Queue);
    private readonly StatsTable _namespaceStats = new(entry, reads, PeriodOwner.Namespace);

    public long StatsBytes => _queueStats.MemoryBytes + _namespaceStats.MemoryBytes;

    public StatsTable GetStatsTable(PeriodOwner kind) => kind == PeriodOwner.Queue ? _queueStats : _namespaceStats;

    /// <summary>Records stats for a group of newly leased runs.</summary>
    public void RecordRunStartStats(QueueState queue, List<LeasedRun> started)
    {
        ref var stats = ref _queueStats[queue.Number].Totals;
        ref var namespaceStats = ref _namespaceStats[queue.NamespaceNumber].Totals;
        stats.MutableCounts.StartedAttempts += started.Count;
        namespaceStats.MutableCounts.StartedAttempts += started.Count;
        for (var i = 0; i < started.Count;)
        {
            // Runs that became due together usually have the same start delay, so record them as a group.
            var (delayMs, sameDelayCount) = (DelayOf(started[i]), 1);
            while (i + sameDelayCount < started.Count && DelayOf(started[i + sameDelayCount]) == delayMs)
            {
                sameDelayCount++;
            }

            stats.StartDelayHistogram.Add(delayMs, delayMs, sameDelayCount);
            namespaceStats.StartDelayHistogram.Add(delayMs, delayMs, sameDelayCount);
            i += sameDelayCount;
        }

        static long DelayOf(in LeasedRun run) => Math.Max(0, run.LeasedAtMs - run.ReadyAtMs);
    }

    /// <summary>Records a successful handler's duration.</summary>
    public void RecordRunTime(QueueState queue, long durationUs, int runs = 1)
    {
        queue.RecordRunTime(durationUs, runs);
        _queueStats[queue.Number].Totals.RunTimeHistogram.Add(durationUs / 1_000, durationUs, runs);
        _namespaceStats[queue.NamespaceNumber].Totals.RunTimeHistogram.Add(durationUs / 1_000, durationUs, runs);
    }

    public void RecordFailure(QueueState queue, long run)
    {
        queue.ConsecutiveFailures++;
        queue.LastFailedRunSeq = run;
        AddWorkCounts(queue, new WorkCounts { FailedAttempts = 1 });
    }

    public void RecordSuccess(QueueState queue, int runs = 1)
    {
        if (queue.ConsecutiveFailures >= QueueView.FailureStreakThreshold)
        {
            queue.FailureStreakEndedAtMs = entry.ClockMs;
        }

        (queue.ConsecutiveFailures, queue.LastFailedRunSeq) = (0, 0);
        ref var stats = ref _queueStats[queue.Number];
        ref var namespaceStats = ref _namespaceStats[queue.NamespaceNumber];
        stats.Totals.MutableCounts.Succeeded += runs;
        namespaceStats.Totals.MutableCounts.Succeeded += runs;
        stats.LastSucceededMs = namespaceStats.LastSucceededMs = entry.ClockMs;
    }

    /// <summary>Records that a live run has finished.</summary>
    public void RecordOutcome(QueueState queue, long run, RunState state)
    {
        if (state == RunState.Succeeded)
        {
            RecordSuccess(queue);
        }
        else if (state.IsFinalFailure())
        {
            RecordFailure(queue, run);
            AddWorkCounts(queue, new WorkCounts { Dead = 1 });
        }
        else if (state == RunState.Expired)
        {
            AddWorkCounts(queue, new WorkCounts { Expired = 1 });
        }
    }

    private void AddWorkCounts(QueueState queue, in WorkCounts work)
    {
        _queueStats[queue.Number].Totals.MutableCounts.Add(in work);
        _namespaceStats[queue.NamespaceNumber].Totals.MutableCounts.Add(in work);
    }
}
