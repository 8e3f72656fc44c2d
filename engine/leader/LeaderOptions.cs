using Sched.Engine;
using Sched.Engine.Applier;

namespace Sched.Leader;

/// <summary>Limits and hooks for the leader runtime.</summary>
public sealed record LeaderOptions
{
    public const long BytesWaitingDefault = 256L * 1024 * 1024;

    /// <summary>
    /// The maximum number of log entries being replicated at a time. A higher limit would only spread the same commands
    /// over more, smaller entries.
    /// </summary>
    public int EntriesInFlightMax { get; init; } = 4;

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
    /// The maximum number of commands queued in the control lane, which holds all commands except submits.
    /// </summary>
    public int ControlWaitingMax { get; init; } = 65_536;

    /// <summary>
    /// The maximum total size of schedule definitions and time zone data queued in the control lane, enough for about
    /// twelve maximum-size requests. Other commands are exempt from this limit, so large schedule changes never cause
    /// an ack to be rejected.
    /// </summary>
    public long ControlBytesWaitingMax { get; init; } = 64L * 1024 * 1024;

    /// <summary>
    /// The maximum number of submitted jobs waiting to be proposed. This is about one second of peak throughput;
    /// requests beyond it would time out anyway.
    /// </summary>
    public int JobsWaitingMax { get; init; } = 200_000;

    /// <summary>The maximum total size in bytes of submitted jobs waiting to be proposed.</summary>
    public long BytesWaitingMax { get; init; } = BytesWaitingDefault;

    /// <summary>
    /// The maximum number of lease grants per log entry. Workers that do not get one are served by the next entry.
    /// </summary>
    public int GrantsPerEntry { get; init; } = 64;

    /// <summary>A keep-alive is acknowledged only if a quorum responded to this node within this time.</summary>
    public TimeSpan QuorumAgeMax { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Whether a new cluster requires API tokens.</summary>
    public bool NeedsTokens { get; init; }

    /// <summary>
    /// Creates the command that installs the first API token. It is committed together with the first entry of a new
    /// cluster. If null, the cluster starts without a token.
    /// </summary>
    public Func<CreateToken>? FirstToken { get; init; }

    /// <summary>The ID that the members of a new cluster agreed on. If null, the leader generates one.</summary>
    public Func<Guid>? NewClusterId { get; init; }

    /// <summary>The feature level of a new cluster. All members must support it.</summary>
    public Func<int> LevelAtStart { get; init; } = static () => FeatureLevels.Newest;

    /// <summary>Computes fire times. If null, no schedule fires.</summary>
    public ICalendar? Calendar { get; init; }

    /// <summary>The scheduler for potentially slow calendar work. Defaults to the leader's scheduler.</summary>
    public SerialScheduler? Planning { get; init; }

    /// <summary>
    /// Determines the cluster time if a new leader has no recent time from its predecessor. Returning null makes the
    /// leader retry later. Default: the local wall clock.
    /// </summary>
    public Func<Task<ClusterTime?>>? FindTime { get; init; }

    /// <summary>The time a majority of the members' clocks currently agree on, or null.</summary>
    public Func<ClockReading?> AgreedTime { get; init; } = static () => null;

    /// <summary>The peers' wall clocks, as in <see cref="ClockReading.OffsetTicks"/>; null if unknown.</summary>
    public Func<IEnumerable<long?>> OtherClocks { get; init; } = static () => [];

    /// <summary>Finds the next jobs for a bulk operation. If null, this leader does not run bulk operations.</summary>
    public Func<BulkView, Task<BulkStep>>? NextBulkStep { get; init; }

    /// <summary>
    /// Returns true while this node's disk is hung. During that time the leader proposes nothing and expires no worker
    /// sessions.
    /// </summary>
    public Func<bool> IsDiskHung { get; init; } = static () => false;

    /// <summary>
    /// True while new jobs are rejected because a disk is nearly full. Schedule planning stops, and catches up later as
    /// after an outage.
    /// </summary>
    public Func<bool> IsFull { get; init; } = static () => false;

    /// <summary>
    /// Returns true while a node needs checkpoints to free disk space. Checkpoints require new log entries, so an idle
    /// leader then proposes AdvanceTime every two seconds.
    /// </summary>
    public Func<bool> IsStepWanted { get; init; } = static () => false;

    /// <summary>
    /// The clock used to detect unresponsive workers. Defaults to the node's clock. Tests that jump the node's clock
    /// forward supply a separate one, because otherwise the jump would expire every worker session.
    /// </summary>
    public TimeProvider? SessionClock { get; init; }

    /// <summary>The delay before retrying after a failure.</summary>
    public TimeSpan RetryDelay { get; init; } = TimeSpan.FromMilliseconds(50);
}
