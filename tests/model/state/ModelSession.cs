using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>A worker's session and its leased runs.</summary>
internal sealed class ModelSession(uint number, OpenSession open, ModelQueue[] queues, long openedMs)
{
    public uint Number { get; } = number;
    public OpenSession Open { get; } = open;
    public ModelQueue[] Queues { get; } = queues;
    public long OpenedMs { get; } = openedMs;
    public HashSet<ModelRun> Leased { get; } = [];

    /// <summary>
    /// True while the session is being expired over several log entries. No more runs are granted to it during that
    /// time.
    /// </summary>
    public bool IsExpiring { get; set; }

    /// <summary>
    /// True if a non-prefetchable run is waiting for a slot in this session. The engine may then pause prefetching
    /// until a slot is free.
    /// </summary>
    public bool MayBeSlotsOnly { get; set; }

    /// <summary>
    /// The distinct runs that have failed on this session since its last success. At most five are kept.
    /// </summary>
    public HashSet<long> FailedSinceSuccess { get; } = [];

    /// <summary>When the session last reported a failure, excluding clock corrections.</summary>
    public long FailedMs { get; set; }

    /// <summary>
    /// While quarantined: how long the session must wait after a failure before it is granted another run.
    /// </summary>
    public long PauseMs { get; set; }

    /// <summary>Whether the session's latest grant may include runs with saved state.</summary>
    public WorkerCapabilities Capabilities { get; set; }

    public long LeasedBytes => Leased.Sum(run => run.Bytes);
}

/// <summary>
/// A block of runs that were granted to a session together. The block exists as long as the session holds a lease on
/// any of them.
/// </summary>
internal sealed record ModelBlock(FencingToken FirstToken, ModelRun[] Runs, ModelSession Session, long EndMs)
{
    public long FirstDeadlineMs { get; set; } = EndMs;

    public long DeadlineMs { get; set; } = EndMs;

    public bool IsKnown => Runs.Any(IsPaused);

    public bool IsPaused(ModelRun run) => run.State == RunState.Leased && run.Block == this;
}
