using Sched.Engine;
using Sched.Server.Health;
using Sched.Server.Jobs;
using Sched.Server.Membership;
using Sched.Server.Queues;
using Sched.V1;

namespace Sched.Server.Alerts;

/// <summary>
/// Detects queues that suddenly receive a flood of jobs. This is usually an application bug, and operators should be
/// alerted before all the jobs have run.
/// </summary>
internal sealed class FloodDetector(Replica node)
{
    private const int MinFloodJobs = 100_000;
    private const int PeakMultiplier = 10;
    private const int QueuesScannedPerStep = 10_000;
    private const int SubmitterSampleSize = 16;
    private const int MinReceivedJobsToTrack = 1_000;
    private const long AlertDurationMs = 24 * 3_600_000;

    private readonly StatsHistory _statsHistory = new(node);
    private readonly JobOriginReader _originReader = new(node);
    private readonly Dictionary<uint, QueueArrivals> _arrivalsByQueue = [];
    private bool _hasPreviousSample;

    /// <summary>Clears the counts. Called while another node is leader.</summary>
    public void ResetSamples()
    {
        _arrivalsByQueue.Clear();
        _hasPreviousSample = false;
    }

    public async Task<IReadOnlyList<DetectedAlert>> DetectFloodsAsync()
    {
        var queues = new List<QueueLoad>();
        uint from = 0;
        do
        {
            from = node.Host.Read(engine => engine.Queues.ListLoads(from, QueuesScannedPerStep, queues));
            await node.Scheduler.YieldAsync();
        }
        while (from != 0);

        var nowMs = node.Runtime.NowMs;
        var open = node.Host.Read(engine => engine.Cluster.FiringAlerts
            .Where(alert => alert.Key.Kind == AlertKinds.QueueFlooded && nowMs - alert.FiringSinceMs < AlertDurationMs)
            .Select(static alert => alert.Key).ToHashSet());
        var found = new List<DetectedAlert>();
        foreach (var (index, queue) in queues.Index())
        {
            if (index % QueuesScannedPerStep == 0)
            {
                await node.Scheduler.YieldAsync();
            }

            // Skip queues that never had many jobs. A deleted queue with the same number may have had them.
            if (queue.ReceivedJobCount < MinReceivedJobsToTrack)
            {
                _arrivalsByQueue.Remove(queue.QueueNumber);
                continue;
            }

            var arrivals = GetArrivals(queue, nowMs);
            var jobs = arrivals.Record(nowMs, queue.ReceivedJobCount);
            if (jobs >= MinFloodJobs / PeakMultiplier)
            {
                arrivals.RecordPeak(nowMs, jobs);
            }

            var isOpen = open.Count > 0 && open.Contains(CreateAlertKey(queue));
            if (jobs >= MinFloodJobs && await IsUnusualAsync(queue.QueueNumber, arrivals, jobs))
            {
                found.Add(new DetectedAlert(CreateAlertKey(queue), jobs)
                {
                    LookUpCause = () => FindTopSubmitterAsync(queue),
                });
            }
            else if (isOpen && queue.LiveJobCount >= MinFloodJobs)
            {
                // Keep the alert firing, for up to a day, while the backlog is still above the threshold. This needs no
                // earlier counts, so it also works after a leader change.
                found.Add(new DetectedAlert(CreateAlertKey(queue), 0) { OnlyKeepsFiring = true });
            }
        }

        _hasPreviousSample = true;
        return found;
    }

    // Without a day of history, nothing is known to be unusual. The leader's memory ends with its term, so the stored
    // starts can raise the threshold too: to that of a day, because a queue may receive a whole day's jobs at once.
    private async Task<bool> IsUnusualAsync(uint queue, QueueArrivals arrivals, long jobs)
    {
        var nowMs = node.Runtime.NowMs;
        var stats = node.Host.Read(engine => engine.Queues.GetStats(PeriodOwner.Queue, queue));
        var sinceMs = stats.AllTime.Counts.StartedAttempts > 0
            ? Math.Min(stats.FirstSampleMs, arrivals.SinceMs)
            : arrivals.SinceMs;
        if (nowMs - sinceMs < QueueArrivals.DayMs || jobs < PeakMultiplier * arrivals.GetPeak(nowMs))
        {
            return false;
        }

        var (hour, day) = await _statsHistory.GetPeakStartCountsAsync(queue, nowMs - QueueArrivals.WindowMs);
        return jobs >= Math.Max(PeakMultiplier * hour, day);
    }

    private QueueArrivals GetArrivals(QueueLoad queue, long nowMs)
    {
        if (!_arrivalsByQueue.TryGetValue(queue.QueueNumber, out var arrivals))
        {
            _arrivalsByQueue[queue.QueueNumber] = arrivals = new QueueArrivals(nowMs);
            if (_hasPreviousSample)
            {
                // The queue first appeared after the previous check, so count all of its jobs as new.
                arrivals.Record(nowMs, 0);
            }
            else
            {
                arrivals.RecordBacklog(queue.LiveJobCount);
            }
        }

        return arrivals;
    }

    private AlertKey CreateAlertKey(QueueLoad queue) => node.Host.Read(engine => new AlertKey(
        engine.Namespaces.GetName(queue.NamespaceNumber), AlertKinds.QueueFlooded,
        engine.Queues.GetView(queue.QueueNumber).Name));

    private async Task<AlertCause> FindTopSubmitterAsync(QueueLoad queue)
    {
        var key = CreateAlertKey(queue);
        var filter = new JobFilter { Queue = key.SubjectName };
        var search = new JobSearch(
            node, node.Host.Read(engine => JobCondition.FromFilter(filter, key.Namespace, engine)), default);
        var sender = (await search.FindNextMatchesAsync(SubmitterSampleSize))
            .GroupBy(job => _originReader.GetSubmitterName(job.Job))
            .MaxBy(static jobs => jobs.Count())?.Key;
        return new AlertCause(string.IsNullOrEmpty(sender) ? "" : $" They were submitted by '{sender}'.");
    }
}
