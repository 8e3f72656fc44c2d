namespace Sched.Engine;

/// <summary>Opens a worker session. The leader generates a random ID.</summary>
public sealed record OpenSession(SessionId Id, string Namespace, string[] Queues, long TtlMs, string WorkerName)
    : Command
{
    /// <summary>The worker's application version, for display.</summary>
    public string WorkerVersion { get; init; } = "";

    /// <summary>Strict queue order: a queue is served only when all earlier queues are empty.</summary>
    public bool IsInOrder { get; init; }

    internal override bool IsRejectedWhilePaused => true;

    internal override Result Apply(JobEngine engine) => engine.State.Leases.OpenWorkerSession(this);
}

/// <summary>Expires a session and releases its runs.</summary>
/// <param name="Session">The session's number.</param>
/// <param name="Started">
/// Fencing tokens of runs whose handlers have started, in ascending order. These runs use up an attempt.
/// </param>
public sealed record ExpireSession(uint Session, FencingToken[] Started) : Command
{
    /// <summary>
    /// True if the leader does not know which handlers started, because the worker has not contacted it. Every run then
    /// uses up an attempt.
    /// </summary>
    public bool IsStartUnknown { get; init; }

    internal override Result Apply(JobEngine engine) => engine.LeaseExpiryHandler.ExpireSessionLeases(this);

    internal override void ExpandLeaseBlocks(LeaseTable leases) => leases.CreateRunRows(Session);
}

/// <summary>Records that an operator has drained a worker, so that later leaders give it no jobs either.</summary>
public sealed record DrainSession(uint Session) : Command
{
    public override int MinFeatureLevel => FeatureLevels.Version1Rc3;

    internal override Result Apply(JobEngine engine) => Result.FromCode(engine.GrantHandler.Drain(Session));
}

/// <summary>
/// Leases runs to a session. Including its existing leases, the session may hold at most <see cref="WindowJobs"/>
/// leases and <see cref="WindowBytes"/> of payload. A worker with a free slot always gets at least one job, even if the
/// job exceeds the byte limit.
/// </summary>
public record GrantLeases(uint Session, int Slots, int WindowJobs, long WindowBytes) : Command
{
    /// <summary>The worker receives no run that needs more.</summary>
    public virtual WorkerCapabilities Capabilities => WorkerCapabilities.None;

    internal override Result Apply(JobEngine engine) => engine.GrantHandler.GrantToSession(this);
}

/// <summary>
/// Leases runs to a worker that can read saved state. The capability is part of the grant and not of the session, so
/// that sessions gain it when the feature level rises.
/// </summary>
public sealed record GrantResumableLeases(uint Session, int Slots, int WindowJobs, long WindowBytes)
    : GrantLeases(Session, Slots, WindowJobs, WindowBytes)
{
    public override WorkerCapabilities Capabilities => WorkerCapabilities.SavedState;

    public override int MinFeatureLevel => FeatureLevels.Version1;
}

/// <summary>Leases runs to a worker that can read more than saved state.</summary>
public sealed record GrantCapableLeases(
    uint Session, int Slots, int WindowJobs, long WindowBytes, WorkerCapabilities Capabilities)
    : GrantLeases(Session, Slots, WindowJobs, WindowBytes)
{
    public override WorkerCapabilities Capabilities { get; } = Capabilities;

    public override int MinFeatureLevel => FeatureLevels.Version1Rc3;
}

/// <summary>Acks from a worker.</summary>
/// <param name="Session">The worker's session.</param>
/// <param name="FirstToken">The first fencing token of the block that the bitmap covers.</param>
/// <param name="Count">The number of runs in the block.</param>
/// <param name="Bitmap">
/// One bit per run in the block, lowest bit first. Set if the run succeeded and returned no result.
/// </param>
/// <param name="Items">The acks that the bitmap cannot express, such as failures and successes with a result.</param>
public sealed record AckRuns(
    uint Session, FencingToken FirstToken, int Count, ReadOnlyMemory<byte> Bitmap, AckItem[] Items) : Command
{
    /// <summary>Mean handler duration of the successful runs, in microseconds.</summary>
    public long MeanRunUs { get; init; }

    /// <summary>Whether the bitmap marks the run at this block position as succeeded.</summary>
    internal bool HasSucceeded(int position) => ((Bitmap.Span[position / 8] >> (position % 8)) & 1) != 0;

    public override int MinFeatureLevel => Array.Exists(Items, static item => item.AckType.IsRateLimited())
        ? FeatureLevels.Version1
        : FeatureLevels.Initial;

    public override int CountItems() => Items.Length;

    // Only the first part has the bitmap of successful runs.
    public override Command Slice(Range range) => range.Start.Value == 0
        ? this with { Items = Items[range] }
        : new AckRuns(Session, FencingToken.None, 0, default, Items[range]);

    internal override Result Apply(JobEngine engine) => engine.AckHandler.Ack(this);

    internal override void ExpandLeaseBlocks(LeaseTable leases)
    {
        foreach (ref readonly var item in Items.AsSpan())
        {
            leases.CreateRunRows(item.Token);
        }
    }

    internal override void Prefetch(RecordPrefetcher prefetcher) => prefetcher.RequestRecords(this);
}

/// <summary>
/// Releases leases without an ack, because the handler has not started or the worker is shutting down.
/// </summary>
public sealed record ReleaseRuns(uint Session, RunRef[] Runs) : Command
{
    public FencingToken[] Started { get; init; } = [];

    /// <summary>
    /// If true, releasing an unstarted run does not count toward <see cref="Limits.MaxUncountedReleases"/>.
    /// </summary>
    public bool IsPrefetched { get; init; }

    public override int CountItems() => Runs.Length;

    public override Command Slice(Range range) => this with { Runs = Runs[range] };

    internal override Result Apply(JobEngine engine) => engine.LeaseExpiryHandler.ReleaseLeases(this);

    internal override void ExpandLeaseBlocks(LeaseTable leases)
    {
        foreach (var run in Runs)
        {
            leases.CreateRunRows(run.Token);
        }
    }

    internal override void Prefetch(RecordPrefetcher prefetcher) => prefetcher.RequestRecords(this);
}
