using System.Buffers.Binary;
using Sched.Engine;
using Sched.Raft;
using Sched.Server.Health;
using Sched.Server.Membership;
using Sched.Server.Peers;
using Sched.Server.Platform;
using Sched.Server.Storage;
using Sched.V1;

namespace Sched.Server.Monitors;

/// <summary>
/// Rewrites this node's store when it is due. A rewrite competes with the Raft log and with deliveries for the disk, so
/// the members take turns, and a leader hands over first.
/// </summary>
internal sealed partial class StoreRewriteMonitor(
    Replica node, NodeStatus status, PeerTable peers, LeadershipTransfer leadershipTransfer, StoreCheckpointPart store,
    StoreRewriter rewriter, StoreCompactor compactor, IClusterView raft, ILogger<StoreRewriteMonitor> logger)
{
    // Its value is a log index. A store whose generation is older must be rewritten.
    private const string RequestSettingName = "store-rewrite";

    // A copy ends this far above the reserve, so that it does not make the node reject submissions.
    private const long DiskMarginBytes = 64L << 20;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMinutes(10);

    private volatile bool _isCopying;
    private (long At, string Reason)? _lastFailure;

    // The applied index when the rewrite became due. A report from before that cannot tell whether a member is due too.
    private long? _dueAtIndex;

    // More than the space with which an earlier copy ran short.
    private long _minDiskBytes;

    /// <summary>Up to date with the applied entries, so that no report misses a request that it has applied.</summary>
    public StoreRewrite State =>
        _isCopying ? StoreRewrite.Copying
        : store.HasOldGeneration ? StoreRewrite.Finishing
        : !IsDue() ? StoreRewrite.Unspecified
        : status.Alerts.IsFiring(NodeAlerts.StoreRewriteBlocked) ? StoreRewrite.Blocked
        : StoreRewrite.Waiting;

    /// <summary>Returns the command that makes every node rewrite its store.</summary>
    /// <exception cref="Grpc.Core.RpcException">The feature level is too low.</exception>
    public static PutSetting CreateRequest(JobEngine engine)
    {
        ApiErrors.ThrowIf(engine.Rules.RewritesStores ? null : ApiErrors.FeatureNotEnabled(
            $"A rewrite needs feature level {FeatureLevels.Version1Rc3}.", FeatureLevels.Version1Rc3));
        var value = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(value, engine.LastAppliedIndex + 1);
        return new PutSetting(RequestSettingName, value);
    }

    /// <summary>Whose turn it is: a member that copies, or else the oldest store, or else a follower.</summary>
    public static string? ChooseNext(IEnumerable<NodeReport> members) => members
        .Where(static member => member.StoreRewrite is StoreRewrite.Copying or StoreRewrite.Waiting)
        .OrderBy(static member => member.StoreRewrite == StoreRewrite.Copying
            ? (-1, false)
            : (member.StoreGeneration, member.IsLeader))
        .ThenBy(static member => member.Name, StringComparer.Ordinal)
        .FirstOrDefault()?.Name;

    public PeriodicTask CreatePeriodicTask() => new(CheckInterval, RewriteIfDueAsync, logger);

    private async Task RewriteIfDueAsync(CancellationToken token)
    {
        // The old files go first, so that the disk never holds three copies.
        var isDue = !store.HasOldGeneration && IsDue();
        if (store.HasOldGeneration && !compactor.NeedsCheckpoint)
        {
            compactor.RequestCheckpoints();
        }

        _dueAtIndex = isDue ? _dueAtIndex ?? node.Host.AppliedIndex : null;
        var obstacle = isDue ? FindObstacle() : null;
        status.Alerts.RaiseOrResolve(NodeAlerts.StoreRewriteBlocked, obstacle);
        if (isDue && obstacle is null && !status.IsStopping && raft.CheckpointFetchProgress.TotalBytes == 0
            && peers.PeerLinks.All(IsReady) && IsOwnTurn())
        {
            await RewriteAsync(token);
        }

        bool IsReady(PeerLink link) =>
            link is { IsReachable: true, LastReport: { TotalFetchBytes: 0, IsOutOfSpace: false } report }
            && report.AppliedIndex >= _dueAtIndex;
    }

    private bool IsDue() =>
        node.Host.Read(engine => engine.Rules.RewritesStores && engine.LastAppliedIndex > store.Generation.Index)
        && (IsRequested() || StoreWriteLimit.ShouldRewrite(store.BytesWrittenSinceRewrite));

    private bool IsRequested() =>
        node.Host.Read(static engine => engine.Cluster.FindSetting(RequestSettingName)) is { IsEmpty: false } request
        && BinaryPrimitives.ReadInt64LittleEndian(request.Span) > store.Generation.Index;

    // Reports are a moment old, so two members may begin together. The one that comes second then gives way.
    private bool IsOwnTurn() => node.Settings.Name == ChooseNext(
    [
        new NodeReport
        {
            Name = node.Settings.Name,
            IsLeader = node.IsLeading,
            StoreRewrite = _isCopying ? StoreRewrite.Copying : StoreRewrite.Waiting,
            StoreGeneration = store.Generation.Index,
        },
        .. peers.PeerLinks.Where(static link => link.IsReachable).Select(static link => link.LastReport!),
    ]);

    private string? FindObstacle()
    {
        var (diskBytes, memoryBytes) = store.EstimateRewrite();
        diskBytes = Math.Max(diskBytes + DiskMarginBytes, _minDiskBytes);
        var (spareBytes, memory) = (store.GetSpareBytes(), status.Memory);
        var spareMemory = (memory.LimitBytes / 100 * MemoryPressure.LowMemoryThresholdPercent) - memory.UsedBytes;
        return _lastFailure is var (at, reason) && node.Time.GetElapsedTime(at) < RetryDelay
                ? $"The last rewrite of this node's store failed, and is repeated after ten minutes: {reason}"
            : diskBytes > spareBytes
                ? $"The copy of this node's store needs {diskBytes >> 20:N0} MB, but the disk has "
                    + $"{Math.Max(0, spareBytes) >> 20:N0} MB beyond --disk-reserve-mb. Free or add disk space."
            : memory.LimitBytes > 0 && memoryBytes > spareMemory
                ? $"The copy of this node's store needs {memoryBytes >> 20:N0} MB of memory, but only "
                    + $"{Math.Max(0, spareMemory) >> 20:N0} MB are left before MEMORY_LOW. Give the node more memory."
            : null;
    }

    private async Task RewriteAsync(CancellationToken stopping)
    {
        _isCopying = true;
        var (startedAt, spareBytes) = (node.Time.GetTimestamp(), store.GetSpareBytes());
        compactor.Suspend();
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(stopping, store.Closing);
        try
        {
            // The suspension waits for an installation, which replaces the store.
            if (!IsDue())
            {
                return;
            }

            if (node.IsLeading && peers.PeerLinks.Count > 0)
            {
                await leadershipTransfer.TransferAsync(null, cancellation.Token);
            }

            Log.Began(logger, store.LogBytes >> 20);
            await rewriter.RewriteAsync(IsRequested(), () => ThrowIfBlocked(spareBytes), cancellation.Token);
            Log.Switched(logger, node.Time.GetElapsedTime(startedAt).TotalSeconds, store.LogBytes >> 20);
        }
        catch (OperationCanceledException) when (!stopping.IsCancellationRequested)
        {
            // It is another member's turn, or this node installs a checkpoint.
        }
        catch (Exception e) when (!stopping.IsCancellationRequested)
        {
            _lastFailure = (node.Time.GetTimestamp(), e.Message);
            if (e is CorruptRecordException corruption)
            {
                status.Alerts.ReportCorruption(corruption);
            }
        }
        finally
        {
            compactor.Resume();
            _isCopying = false;
        }
    }

    private void ThrowIfBlocked(long spareBytesAtStart)
    {
        if (store.GetSpareBytes() < DiskMarginBytes || status.Disk.IsLowOnSpace)
        {
            _minDiskBytes = spareBytesAtStart + (spareBytesAtStart / 4);
            throw new IOException("The node ran short of disk space.");
        }

        if (status.IsMemoryFull)
        {
            throw new IOException("The node ran short of memory.");
        }

        if (!IsOwnTurn())
        {
            throw new OperationCanceledException();
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Information, "Rewriting the store, which has {Megabytes} MB.")]
        public static partial void Began(ILogger logger, long megabytes);

        [LoggerMessage(2, LogLevel.Information,
            "Rewrote the store in {Seconds:0.0} s. It has {Megabytes} MB. The old files go after two checkpoints.")]
        public static partial void Switched(ILogger logger, double seconds, long megabytes);
    }
}
