namespace Sched.Engine;

/// <summary>The result of one command.</summary>
/// <param name="Code">The result of the command as a whole.</param>
/// <param name="Items">Per-item results, if the command has items.</param>
/// <param name="RejectedAcks">For <see cref="AckRuns"/>: the rejected acks from the success bitmap.</param>
/// <param name="ReturnValue">
/// <see cref="OpenSession"/>: the session's number. <see cref="AdvanceTime"/>: the time of the wheel.
/// <see cref="GrantLeases"/>: how many runs were leased. <see cref="ExpireSession"/>: how many leases are left.
/// </param>
public sealed record Result(ResultCode Code, ItemResult[] Items, ItemResult[] RejectedAcks, long ReturnValue = 0)
{
    /// <summary>
    /// Whether the log entry's read budget ran out. Only the items that have a result were applied, possibly none, and
    /// the rest of the command must be proposed again.
    /// </summary>
    public bool IsCutShort { get; init; }

    public static Result FromCode(ResultCode code, long number = 0) => new(code, [], [], number);
}

/// <summary>The result of one command item.</summary>
/// <param name="Code">The item's result code.</param>
/// <param name="RunSeq">The run's sequence number; 0 if there is no run.</param>
/// <param name="State">The run's state after the command.</param>
/// <param name="Token">The run's fencing token.</param>
/// <param name="IsCancelling">Whether the worker was asked to stop.</param>
/// <param name="DueMs">The due time of a job that the command submitted.</param>
public readonly record struct ItemResult(
    ResultCode Code,
    long RunSeq = 0,
    RunState State = RunState.None,
    FencingToken Token = default,
    bool IsCancelling = false,
    long DueMs = 0);

/// <summary>
/// A log entry's side effects on workers and the leader. All nodes compute them; only the leader acts on them.
/// </summary>
public sealed class Effects
{
    /// <summary>Leases that were granted, in order.</summary>
    public List<LeaseBlock> GrantedLeases { get; } = [];

    /// <summary>
    /// Queues that went from having no leasable runs to having some. A later command in the entry may have emptied them
    /// again.
    /// </summary>
    public List<uint> NewlyLeasableQueues { get; } = [];

    /// <summary>Notices to workers about cancelled, revoked or expired leases.</summary>
    public List<LeaseNotice> LeaseNotices { get; } = [];

    /// <summary>Sessions that were closed.</summary>
    public List<uint> ClosedSessions { get; } = [];

    /// <summary>
    /// The queues that were paused. Workers must release the runs from these queues that they have not started.
    /// </summary>
    public List<uint> PausedQueues { get; } = [];

    /// <summary>The fairness keys that were paused. Workers must release their runs that have not started.</summary>
    public List<(uint Queue, long KeyHash)> PausedKeys { get; } = [];

    /// <summary>Follow-ups that must be submitted.</summary>
    public List<FollowUp> FollowUpsToSubmit { get; } = [];

    /// <summary>Whether this log entry left a schedule in need of more planned occurrences.</summary>
    public bool NeedsSchedulePlanning { get; set; }

    /// <summary>Whether a bulk operation has started.</summary>
    public bool HasStartedBulkOperation { get; set; }

    /// <summary>Whether a group of children has begun to need <see cref="ChildStep"/> commands.</summary>
    public bool HasChildSteps { get; set; }

    /// <summary>
    /// If not null, receives the runs and batches that changed, possibly several times each. Leases of plain runs are
    /// only in <see cref="GrantedLeases"/>, and becoming due is not reported. The engine never reads this list.
    /// </summary>
    public List<StateChange>? StateChanges { get; private set; }

    /// <summary>Starts an empty list of <see cref="StateChanges"/>, or turns it off.</summary>
    public void SetChangeTracking(bool isOn) => StateChanges = isOn ? [] : null;

    public void Clear()
    {
        StateChanges?.Clear();
        GrantedLeases.Clear();
        NewlyLeasableQueues.Clear();
        LeaseNotices.Clear();
        ClosedSessions.Clear();
        PausedQueues.Clear();
        PausedKeys.Clear();
        FollowUpsToSubmit.Clear();
        NeedsSchedulePlanning = HasStartedBulkOperation = HasChildSteps = false;
    }
}

/// <summary>A run or a batch has changed.</summary>
/// <param name="RunOrBatchSeq">The sequence number of the run or batch.</param>
/// <param name="IsBatch">Whether it is a batch.</param>
/// <param name="IsFinal">Whether it has finished or was removed.</param>
public readonly record struct StateChange(long RunOrBatchSeq, bool IsBatch, bool IsFinal)
{
    /// <summary>The number that stands for a list of runs that is too long to report one by one.</summary>
    public const long ManyRunsMarker = 0;
}

/// <summary>
/// Runs of one queue that were leased together. The run at position i has the token <c>FirstToken + i</c>.
/// </summary>
/// <param name="Session">The session that holds the leases.</param>
/// <param name="Queue">The queue of the runs.</param>
/// <param name="FirstToken">The token of the first run.</param>
/// <param name="Runs">The runs, in fencing token order.</param>
/// <param name="RunTimeoutMs">The run timeout of each handler; <see cref="RunPolicy.NoTimeoutMs"/> for none.</param>
/// <param name="DeadlineMs">When the leases expire, even if the worker is alive.</param>
public sealed record LeaseBlock(
    uint Session, uint Queue, FencingToken FirstToken, LeasedRun[] Runs, long RunTimeoutMs, long DeadlineMs);

/// <summary>One run in a lease block.</summary>
/// <param name="Seq">The run's sequence number.</param>
/// <param name="Attempt">The attempt number, starting at 1.</param>
/// <param name="ReadyAtMs">When the run became ready.</param>
/// <param name="LeasedAtMs">When it was leased.</param>
/// <param name="PayloadSizeLog2">The base-2 logarithm of the payload size in bytes, rounded up.</param>
/// <param name="IsCancelling">Whether the handler must stop immediately.</param>
public readonly record struct LeasedRun(
    long Seq, int Attempt, long ReadyAtMs, long LeasedAtMs, int PayloadSizeLog2, bool IsCancelling)
{
    /// <summary>See <see cref="RunRow.MustRunAlone"/>.</summary>
    public bool MustRunAlone { get; init; }
}

/// <summary>A message to a worker about one of its leases.</summary>
public readonly record struct LeaseNotice(uint SessionNumber, long RunSeq, FencingToken Token, LeaseNoticeKind Kind);

public enum LeaseNoticeKind : byte
{
    /// <summary>The handler is asked to stop, but a success ack is still accepted.</summary>
    Cancelling = 1,

    /// <summary>The lease was revoked. The handler must stop, and its ack will be rejected.</summary>
    Revoked = 2,

    /// <summary>
    /// The lease is past its deadline. The handler must stop, but a success ack may still be accepted.
    /// </summary>
    Expired = 3,
}
