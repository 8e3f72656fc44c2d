namespace Sched.Engine;

/// <summary>Collects stats for each queue and its namespace.</summary>
internal sealed partial class QueueTable
{
    private readonly StatsTable _queueStats = new(entry, reads, PeriodOwner.Queue);
    private readonly StatsTable _namespaceStats = new(entry, reads, PeriodOwner.Namespace);

    public long StatsBytes => _queueStats.Bytes + _namespaceStats.Bytes;

    public StatsTable StatsOf(PeriodOwner kind) => kind == PeriodOwner.Queue ? _queueStats : _namespaceStats;

    /// <summary>Records stats for a group of newly leased runs.</summary>
    public void RecordStarts(QueueState queue, List<LeasedRun> started)
    {
        ref var stats = ref _queueStats[queue.Number].Now;
        ref var sum = ref _namespaceStats[queue.Namespace].Now;
        stats.Work.Started += started.Count;
        sum.Work.Started += started.Count;
        for (var i = 0; i < started.Count;)
        {
            // Runs that became due together usually have the same start delay, so record them as a group.
            var (delayMs, equal) = (DelayOf(started[i]), 1);
            while (i + equal < started.Count && DelayOf(started[i + equal]) == delayMs)
            {
                equal++;
            }

            stats.Delays.Add(delayMs, delayMs, equal);
            sum.Delays.Add(delayMs, delayMs, equal);
            i += equal;
        }

        static long DelayOf(in LeasedRun run) => Math.Max(0, run.LeasedMs - run.ReadyMs);
    }

    /// <summary>Records a successful handler's duration.</summary>
    public void RecordRunTime(QueueState queue, long us, int runs = 1)
    {
        queue.RecordRunTime(us, runs);
        _queueStats[queue.Number].Now.RunTimes.Add(us / 1_000, us, runs);
        _namespaceStats[queue.Namespace].Now.RunTimes.Add(us / 1_000, us, runs);
    }

    public void RecordFailure(QueueState queue, long run)
    {
        queue.ConsecutiveFailures++;
        queue.LastFailed = run;
        CountWork(queue, new WorkCounts { Failed = 1 });
    }

    public void RecordSuccess(QueueState queue, int runs = 1)
    {
        if (queue.ConsecutiveFailures >= QueueView.FailuresMin)
        {
            queue.RecoveredMs = entry.ClockMs;
        }

        (queue.ConsecutiveFailures, queue.LastFailed) = (0, 0);
        ref var stats = ref _queueStats[queue.Number];
        ref var sum = ref _namespaceStats[queue.Namespace];
        stats.Now.Work.Succeeded += runs;
        sum.Now.Work.Succeeded += runs;
        stats.SucceededMs = sum.SucceededMs = entry.ClockMs;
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
            CountWork(queue, new WorkCounts { Dead = 1 });
        }
        else if (state == RunState.Expired)
        {
            CountWork(queue, new WorkCounts { Expired = 1 });
        }
    }

    private void CountWork(QueueState queue, in WorkCounts work)
    {
        _queueStats[queue.Number].Now.Work.Add(in work);
        _namespaceStats[queue.Namespace].Now.Work.Add(in work);
    }
}
