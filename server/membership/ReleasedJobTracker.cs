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
    private const int RunsMax = 100;

    // The age at which a snoozed job is reported. Snoozing uses no attempts and could continue forever. One day is how
    // long the default retries last.
    private const long SnoozedMsMax = 24 * 3_600_000L;

    // How long a released job is remembered. Must exceed one minute, the interval at which a job with an unsupported
    // type is offered again.
    private static readonly TimeSpan Retention = TimeSpan.FromMinutes(2);

    private readonly Dictionary<long, long> _unsupported = [];
    private readonly Dictionary<long, long> _released = [];
    private readonly Dictionary<long, long> _snoozed = [];

    /// <summary>The sequence numbers of jobs with an unsupported type.</summary>
    public long[] UnsupportedType => Recent(_unsupported);

    /// <summary>The sequence numbers of waiting jobs that workers released with a reason.</summary>
    public long[] Released => host.Read(engine => Recent(_released)
        .Where(run => engine.Runs.FindStarted(run) is { State: RunState.Scheduled or RunState.Ready }).ToArray());

    /// <summary>The sequence numbers of old, unfinished jobs that were snoozed.</summary>
    public long[] Snoozed => host.Read(engine => _snoozed.Keys.Where(engine.Runs.IsLive).ToArray());

    /// <summary>Records a worker's acks.</summary>
    public void Record(IEnumerable<AckItem> acks)
    {
        foreach (var item in acks)
        {
            if (item.AckType == AckType.UnsupportedType)
            {
                Add(item.Detail.IsEmpty ? _unsupported : _released, item.Seq);
            }
            else if (item.AckType == AckType.Snooze && host.Read(engine =>
                engine.Runs.FindStarted(item.Seq) is { } run && engine.Clock.NowMs - run.FirstDueMs > SnoozedMsMax))
            {
                Add(_snoozed, item.Seq);
            }
        }
    }

    private long[] Recent(Dictionary<long, long> runs) =>
        [.. runs.Where(run => time.GetElapsedTime(run.Value) < Retention).Select(static run => run.Key)];

    private void Add(Dictionary<long, long> runs, long run)
    {
        runs[run] = time.GetTimestamp();
        if (runs.Count > RunsMax)
        {
            runs.Remove(runs.MinBy(static known => known.Value).Key);
        }
    }
}
