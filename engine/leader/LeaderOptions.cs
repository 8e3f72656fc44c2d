using Sched.Engine.Applier;

namespace Sched.Leader;

/// <summary>Limits and dependencies of the leader runtime.</summary>
public sealed record LeaderOptions
{
    /// <summary>The longest time for which the engine's clock stands still while nothing is due.</summary>
    public const long IdleAdvanceIntervalMs = 60_000;

    public const long DefaultMaxQueuedSubmitBytes = 256L * 1024 * 1024;

    public static readonly TimeSpan ProductionAckDelay = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// The maximum number of log entries being replicated at a time. A higher limit would only spread the same commands
    /// over more, smaller entries.
    /// </summary>
    public int MaxEntriesInFlight { get; init; } = 4;

    /// <summary>
    /// Maximum jobs batched into one log entry; applying them takes about a millisecond. A larger request gets its own
    /// entry.
    /// </summary>
    public int JobsPerEntry { get; init; } = 640;

    /// <summary>
    /// The maximum number of items, such as acked runs, that one log entry takes from the control lane (the queue for
    /// all commands except submits). Limited because each ack costs a store write.
    /// </summary>
    public int ControlItemsPerEntry { get; init; } = 4_096;

    /// <summary>
    /// The maximum number of commands queued in the control lane, which holds all commands except submits. Beyond
    /// it, a namespace can still fill its equal share.
    /// </summary>
    public int MaxQueuedControlCommands { get; init; } = 65_536;

    /// <summary>
    /// The maximum total size of the commands queued in the control lane, enough for about twelve maximum-size
    /// requests, and shared in the same way. Acks and small commands are exempt, so large changes never cause an ack to
    /// be rejected.
    /// </summary>
    public long MaxQueuedControlBytes { get; init; } = 64L * 1024 * 1024;

    /// <summary>
    /// The maximum number of submitted jobs waiting to be proposed. This is about one second of peak throughput;
    /// requests beyond it would time out anyway.
    /// </summary>
    public int MaxQueuedSubmitJobs { get; init; } = 200_000;

    /// <summary>The maximum total size in bytes of submitted jobs waiting to be proposed.</summary>
    public long MaxQueuedSubmitBytes { get; init; } = DefaultMaxQueuedSubmitBytes;

    /// <summary>
    /// The maximum number of lease grants per log entry. Workers that do not get one are served by the next entry.
    /// </summary>
    public int MaxLeaseGrantsPerEntry { get; init; } = 64;

    /// <summary>
    /// How long acks of successes may wait to share a log entry. Zero disables the wait, which a test clock never ends.
    /// </summary>
    public TimeSpan MaxAckDelay { get; init; }

    /// <summary>How many acks go without waiting, at first and after waiting has proved useless.</summary>
    public int AcksBetweenDelayTrials { get; init; } = 256;

    /// <summary>A keep-alive is acknowledged only if a quorum responded to this node within this time.</summary>
    public TimeSpan MaxQuorumContactAge { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Whether a new cluster requires API tokens.</summary>
    public bool RequiresApiTokens { get; init; }

    /// <summary>If null, a new cluster has a random ID, the newest feature level and no API token.</summary>
    public IClusterBootstrap? Bootstrap { get; init; }

    /// <summary>Computes fire times. If null, no schedule fires.</summary>
    public ICalendar? FireTimeCalculator { get; init; }

    /// <summary>The scheduler for potentially slow calendar work. Defaults to the leader's scheduler.</summary>
    public SerialScheduler? PlanningScheduler { get; init; }

    /// <summary>If null, cluster time starts from the local wall clock, and no time is agreed.</summary>
    public IMemberClocks? MemberClocks { get; init; }

    /// <summary>If null, this leader does not run bulk operations.</summary>
    public IBulkStepSource? BulkStepSource { get; init; }

    /// <summary>By default, the disks are always responsive and have space.</summary>
    public IDiskStatus DiskStatus { get; init; } = new HealthyDisk();

    /// <summary>
    /// The clock used to detect unresponsive workers. Defaults to the node's clock. Tests that jump the node's clock
    /// forward supply a separate one, because otherwise the jump would expire every worker session.
    /// </summary>
    public TimeProvider? SessionClock { get; init; }

    /// <summary>The delay before retrying after a failure.</summary>
    public TimeSpan RetryDelay { get; init; } = TimeSpan.FromMilliseconds(50);

    private sealed class HealthyDisk : IDiskStatus
    {
        public bool IsHung => false;

        public bool IsFull => false;

        public bool NeedsCheckpoint => false;
    }
}
