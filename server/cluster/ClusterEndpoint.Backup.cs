using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Sched.Engine;
using Sched.Raft;
using Sched.Server.Health;
using Sched.Server.Membership;
using Sched.Server.Peers;
using Sched.Server.Platform;
using Sched.Server.Storage;
using Sched.Store.Disk;
using Sched.V1;
using Sched.Wire.Api;
using Sched.Wire.Format;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Cluster;

/// <summary>Backups. The node that receives the request takes a checkpoint and streams its files.</summary>
internal sealed partial class ClusterEndpoint
{
    private static readonly TimeSpan AppendBarrierTimeout = TimeSpan.FromSeconds(10);

    public override async Task Backup(
        BackupRequest request, IServerStreamWriter<BackupChunk> responseStream, ServerCallContext context)
    {
        ThrowIf(status.IsWaitingToJoin ? WaitingToJoin(node.Settings.Name) : null);
        ThrowIf(FieldValidator.ValidateRange(
            "known_files", request.KnownFiles.Count, FieldRanges.BackupRequest.KnownFilesLength));

        // Fail before the first chunk, so that the client tries another node.
        ThrowIfCorrupt();
        var log = raft ?? throw LogInMemory().ToException();
        var index = await AppendBarrierAsync(context.CancellationToken, Caller.FromContext(context).DisplayName);
        await log.WaitForAppliedAsync(index, context.CancellationToken);
        var header = CreateBackupHeader();
        using var checkpoint = await OpenBackupCheckpointAsync(log, index, context.CancellationToken);
        ThrowIfCorrupt(); // The new checkpoint may have found corruption.
        header.Manifest = UnsafeByteOperations.UnsafeWrap(checkpoint.Manifest);
        var known = request.KnownFiles.ToHashSet(StringComparer.Ordinal);
        var files = checkpoint.Files.Where(each => !known.Contains(BackupRepository.GetFileName(
            new ArchivedFile { Path = each.File.Path, Length = each.File.Length, Hash = each.File.Hash }))).ToList();
        (header.Index, header.FileBytes) = (checkpoint.Index, files.Sum(static each => each.File.Length));
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        await SendAsync(BackupReader.Begin(header));
        var streamer = new FileStreamer(node.Settings.CheckpointCopyBytesPerSecond);
        foreach (var (handle, file) in files)
        {
            // The backup's own checksum would make a corrupt file look intact.
            var onDisk = file with { Path = Path.Combine(node.Settings.DataDirectory, file.Path) };
            if (await streamer.SendAsync(handle, onDisk, 0, SendAsync, context.CancellationToken) is { } problem)
            {
                status.Alerts.RaiseOrResolve(NodeAlerts.FileCorrupt, problem);
                throw NoCheckpoint(node.Settings.Name, $"{problem} Retry to use another node.").ToException();
            }
        }

        await SendAsync(hash.GetCurrentHash());
        WriteBackupMarker();

        async Task SendAsync(ReadOnlyMemory<byte> bytes)
        {
            hash.AppendData(bytes.Span);

            // Abort a client that stops reading, because the backup prevents the checkpoint's files from being deleted.
            using var timeout = new CancellationTokenSource(Streams.BackupSendTimeout, node.Time);
            using var end = timeout.Token.Register(() => Streams.Abort(context));
            await responseStream.WriteAsync(
                new BackupChunk { Data = UnsafeByteOperations.UnsafeWrap(bytes) }, context.CancellationToken);
        }
    }

    private void ThrowIfCorrupt() => ThrowIf(status.Alerts.HasCorruption
        ? NoCheckpoint(node.Settings.Name, "Its data is corrupt. See its FILE_CORRUPT or RECORD_CORRUPT alert.")
        : null);

    private void WriteBackupMarker()
    {
        try
        {
            CheckedFile.WriteAtomically(
                Path.Combine(node.Settings.DataDirectory, DataDirectory.BackupMarkerFileName), []);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The backup is complete even if the disk is full. Only its age in the metrics is too high.
        }
    }

    // Opens a checkpoint that includes the given log index, so that the backup contains every write acknowledged before
    // the request.
    private async Task<OpenCheckpoint> OpenBackupCheckpointAsync(RaftNode log, long index, CancellationToken token)
    {
        try
        {
            while (true)
            {
                var isLogArchived = status.Archive.GetAge(node.Time.GetUtcNow()) is not null;
                if (await log.OpenCheckpointAsync(index, keepsRecentLog: isLogArchived, token) is { } checkpoint)
                {
                    return checkpoint;
                }

                // Another checkpoint started in the meantime. Append a log entry so that a new checkpoint can be taken,
                // then retry.
                await log.WaitForAppliedAsync(await AppendBarrierAsync(token), token);
            }
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            throw NoCheckpoint(node.Settings.Name, e.Message).ToException();
        }
    }

    /// <summary>
    /// Appends a log entry, so that the next checkpoint includes all earlier writes. Call this on the leader.
    /// </summary>
    /// <param name="node">The leader.</param>
    /// <param name="backupBy">
    /// The caller who requested the backup, for the audit log; empty if the audit event has already been written.
    /// </param>
    /// <param name="token">Cancels the operation.</param>
    public static async Task<long> AppendBarrierAsync(Replica node, string backupBy, CancellationToken token)
    {
        if (backupBy.Length > 0)
        {
            await node.Runtime.ProposeAsync(backupBy, new RecordAuditEvent(Engine.AuditAction.CreateBackup, ""));
        }

        return await node.Runtime.PadLogForCheckpointAsync(token);
    }

    private async Task<long> AppendBarrierAsync(CancellationToken token, string backupBy = "")
    {
        if (node.Runtime.Term >= 0)
        {
            return await node.Scheduler.RunAsync(() => AppendBarrierAsync(node, backupBy, token));
        }

        var leader = peers.FindLink(route.LeaderName) ?? throw NoLeader().ToException();
        using var timeout = new CallTimeout(AppendBarrierTimeout, node.Time, token);
        try
        {
            var response = await new PeerService.PeerServiceClient(leader.Invoker).BarrierAsync(
                new BarrierRequest { BackupBy = backupBy }, cancellationToken: timeout.Token);
            return response.Index;
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException && !token.IsCancellationRequested)
        {
            throw NoLeader().ToException();
        }
    }

    private BackupHeader CreateBackupHeader()
    {
        var (epoch, clock, unfinishedJobs, id, level) = node.Host.Read(static engine => (
            engine.EpochUnixMs, engine.Clock.NowMs, engine.Runs.LiveCount, engine.ClusterId, engine.FeatureLevel));
        return new BackupHeader
        {
            Format = FormatVersion.Current,
            Version = BuildInfo.Version,
            Cluster = node.Settings.ClusterName,
            ClusterId = id.ToString(),
            Clock = Times.ToTimestamp(epoch, clock),
            UnfinishedJobs = unfinishedJobs,
            FeatureLevel = level,
            Member = node.Settings.Name,
        };
    }
}
