using Sched.Engine;
using Sched.Engine.Applier;

namespace Sched.Server.Membership;

/// <summary>
/// Tracks jobs that workers keep returning to the queue, for alerting. Remembers 100 jobs in each category:
/// unsupported type, released with a reason, and still snoozing after a day. A full list evicts a finished job, or else
/// the oldest job of the namespace with the most, so that no namespace can suppress another's alerts. The lists are in
/// memory, so they are empty on a new leader. Use this on the scheduler.
/// </summary>
internal sealed class ReleasedJobTracker(EngineHost host, TimeProvider time)
{
    private const int MaxJobsPerCategory = 100;

    // The age at which a snoozed job is reported. Snoozing uses no attempts and could continue forever. One day is how
    // long the default retries last.
    private const long SnoozeAlertAgeMs = 24 * 3_600_000L;

    // How long a released job is remembered. Must exceed one minute, the interval at which a job with an unsupported
    // type is offered again.
    private static readonly TimeSpan ReleasedJobRetention = TimeSpan.FromMinutes(2);

    private readonly Dictionary<long, TrackedJob> _unsupportedTypeJobs = [];
    private readonly Dictionary<long, TrackedJob> _releasedJobs = [];
    private readonly Dictionary<long, TrackedJob> _snoozedJobs = [];

    /// <summary>The sequence numbers of jobs with an unsupported type.</summary>
    public long[] UnsupportedTypeJobSeqs => GetRecentJobSeqs(_unsupportedTypeJobs);

    /// <summary>The sequence numbers of waiting jobs that workers released with a reason.</summary>
    public long[] ReleasedJobSeqs => host.Read(engine => GetRecentJobSeqs(_releasedJobs)
        .Where(run => engine.Runs.FindStartedRun(run) is { State: RunState.Scheduled or RunState.Ready }).ToArray());

    /// <summary>The sequence numbers of old, unfinished jobs that were snoozed.</summary>
    public long[] LongSnoozedJobSeqs => host.Read(engine => _snoozedJobs.Keys.Where(engine.Runs.IsLive).ToArray());

    /// <summary>Records a worker's acks.</summary>
    public void RecordAcks(IEnumerable<AckItem> acks)
    {
        foreach (var item in acks)
        {
            if (item.AckType == AckType.UnsupportedType)
            {
                TrackJob(item.Detail.IsEmpty ? _unsupportedTypeJobs : _releasedJobs, item.Seq);
            }
            else if (item.AckType == AckType.Snooze && host.Read(engine =>
                engine.Runs.FindStartedRun(item.Seq) is { } run
                && engine.Clock.NowMs - run.FirstDueMs > SnoozeAlertAgeMs))
            {
                TrackJob(_snoozedJobs, item.Seq);
            }
        }
    }

    private long[] GetRecentJobSeqs(Dictionary<long, TrackedJob> jobs) =>
        [.. jobs.Where(job => time.GetElapsedTime(job.Value.SeenTimestamp) < ReleasedJobRetention)
            .Select(static job => job.Key)];

    private void TrackJob(Dictionary<long, TrackedJob> jobs, long seq) => host.RunLocked(engine =>
    {
        if (engine.Runs.FindStartedRun(seq) is not { } run)
        {
            return;
        }

        jobs[seq] = new TrackedJob(engine.Queues.GetView(run.QueueNumber).NamespaceNumber, time.GetTimestamp());
        if (jobs.Count > MaxJobsPerCategory)
        {
            var counts = jobs.Values.CountBy(static job => job.NamespaceNumber).ToDictionary();
            var evicted = jobs.MinBy(
                job => (engine.Runs.IsLive(job.Key), -counts[job.Value.NamespaceNumber], job.Value.SeenTimestamp));
            jobs.Remove(evicted.Key);
        }
    });

    private readonly record struct TrackedJob(uint NamespaceNumber, long SeenTimestamp);
}
