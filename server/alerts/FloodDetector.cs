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
    private const int BusiestHourMultiplier = 10;
    private const int QueuesScannedPerStep = 10_000;
    private const int SubmitterSampleSize = 16;
    private const int MinReceivedJobsToTrack = 1_000;
    private const long AlertDurationMs = 24 * 3_600_000;
    private const long WindowMs = 600_000;
    private const long SampleIntervalMs = 60_000;

    private readonly StatsHistory _statsHistory = new(node);
    private readonly JobOriginReader _originReader = new(node);
    private readonly Dictionary<uint, Queue<(long AtMs, long Jobs)>> _receivedSamplesByQueue = [];
    private bool _hasPreviousSample;

    /// <summary>Clears the counts. Called while another node is leader.</summary>
    public void ResetSamples()
    {
        _receivedSamplesByQueue.Clear();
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

            // Skip queues that never had many jobs.
            if (queue.ReceivedJobCount < MinReceivedJobsToTrack)
            {
                continue;
            }

            var jobs = queue.ReceivedJobCount - GetReceivedAtWindowStart(queue);
            var isOpen = open.Count > 0 && open.Contains(CreateAlertKey(queue));
            if (jobs >= MinFloodJobs && jobs >= await GetFloodThresholdAsync(queue.QueueNumber))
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

    // Returns the flood threshold: ten times the job count of the queue's busiest hour. It is never below the count of
    // the busiest day, because a queue may receive a whole day's jobs simultaneously.
    private async Task<long> GetFloodThresholdAsync(uint queue)
    {
        var (hour, day) = await _statsHistory.GetPeakStartCountsAsync(queue, node.Runtime.NowMs - WindowMs);
        return Math.Max(BusiestHourMultiplier * hour, day);
    }

    // Returns the queue's received-job count as of ten minutes ago, or the earliest recorded count if there is none
    // that old.
    private long GetReceivedAtWindowStart(QueueLoad queue)
    {
        var nowMs = node.Runtime.NowMs;
        if (!_receivedSamplesByQueue.TryGetValue(queue.QueueNumber, out var counts))
        {
            _receivedSamplesByQueue[queue.QueueNumber] = counts = [];
            if (_hasPreviousSample)
            {
                // The queue first appeared after the previous check, so count all of its jobs as new.
                counts.Enqueue((nowMs, 0));
            }
        }

        if (counts.Count == 0 || nowMs - counts.Last().AtMs >= SampleIntervalMs)
        {
            counts.Enqueue((nowMs, queue.ReceivedJobCount));
        }

        while (nowMs - counts.Peek().AtMs > WindowMs)
        {
            counts.Dequeue();
        }

        return counts.Peek().Jobs;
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
