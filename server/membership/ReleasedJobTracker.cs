using Sched.Engine;
using Sched.Engine.Applier;

namespace Sched.Server.Membership;

/// <summary>
/// Tracks jobs that workers keep returning to the queue, for alerting. Remembers the last 100 jobs in each category:
/// unsupported type, released with a reason, and still snoozing after a day. The lists are in memory, so they are empty
/// on a new leader. Use this on the scheduler.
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

    private readonly Dictionary<long, long> _unsupportedTypeAtBySeq = [];
    private readonly Dictionary<long, long> _releasedAtBySeq = [];
    private readonly Dictionary<long, long> _snoozedAtBySeq = [];

    /// <summary>The sequence numbers of jobs with an unsupported type.</summary>
    public long[] UnsupportedTypeJobSeqs => GetRecentJobSeqs(_unsupportedTypeAtBySeq);

    /// <summary>The sequence numbers of waiting jobs that workers released with a reason.</summary>
    public long[] ReleasedJobSeqs => host.Read(engine => GetRecentJobSeqs(_releasedAtBySeq)
        .Where(run => engine.Runs.FindStartedRun(run) is { State: RunState.Scheduled or RunState.Ready }).ToArray());

    /// <summary>The sequence numbers of old, unfinished jobs that were snoozed.</summary>
    public long[] LongSnoozedJobSeqs => host.Read(engine => _snoozedAtBySeq.Keys.Where(engine.Runs.IsLive).ToArray());

    /// <summary>Records a worker's acks.</summary>
    public void RecordAcks(IEnumerable<AckItem> acks)
    {
        foreach (var item in acks)
        {
            if (item.AckType == AckType.UnsupportedType)
            {
                TrackJob(item.Detail.IsEmpty ? _unsupportedTypeAtBySeq : _releasedAtBySeq, item.Seq);
            }
            else if (item.AckType == AckType.Snooze && host.Read(engine =>
                engine.Runs.FindStartedRun(item.Seq) is { } run
                && engine.Clock.NowMs - run.FirstDueMs > SnoozeAlertAgeMs))
            {
                TrackJob(_snoozedAtBySeq, item.Seq);
            }
        }
    }

    private long[] GetRecentJobSeqs(Dictionary<long, long> seenAtBySeq) =>
        [.. seenAtBySeq.Where(run => time.GetElapsedTime(run.Value) < ReleasedJobRetention)
            .Select(static run => run.Key)];

    private void TrackJob(Dictionary<long, long> seenAtBySeq, long seq)
    {
        seenAtBySeq[seq] = time.GetTimestamp();
        if (seenAtBySeq.Count > MaxJobsPerCategory)
        {
            seenAtBySeq.Remove(seenAtBySeq.MinBy(static known => known.Value).Key);
        }
    }
}
