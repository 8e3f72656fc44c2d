using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Sched.Engine;
using Sched.Raft;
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
    private static readonly TimeSpan LeaderTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromMinutes(1);

    public override async Task Backup(
        BackupRequest request, IServerStreamWriter<BackupChunk> responseStream, ServerCallContext context)
    {
        ThrowIf(status.IsWaitingToJoin ? WaitingToJoin(node.Settings.Name) : null);
        var log = raft ?? throw new NotSupportedException("A log in memory cannot be backed up.");
        var index = await StepAsync(context.CancellationToken, Caller.Of(context).Text);
        await log.WaitForAppliedAsync(index, context.CancellationToken);
        var head = NewHead();
        using var checkpoint = await MakeCheckpointAsync(log, index, context.CancellationToken);
        head.Manifest = UnsafeByteOperations.UnsafeWrap(checkpoint.Manifest);
        head.FileBytes = checkpoint.Files.Sum(static file => file.Length);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        await SendAsync(BackupReader.Begin(head));
        var streamer = new FileStreamer(node.Settings.CopyBytesPerSecond);
        foreach (var (file, length) in checkpoint.Files)
        {
            if (!await streamer.SendAsync(file, 0, length, SendAsync, context.CancellationToken))
            {
                throw NoCheckpoint(node.Settings.Name, "One of its files is shorter than it should be.").ToException();
            }
        }

        await SendAsync(hash.GetCurrentHash());
        MarkBackup();

        async Task SendAsync(ReadOnlyMemory<byte> bytes)
        {
            hash.AppendData(bytes.Span);

            // Abort a client that stops reading, because the backup prevents the checkpoint's files from being deleted.
            using var limit = new CancellationTokenSource(ReadTimeout, node.Time);
            using var end = limit.Token.Register(() => Streams.Abort(context));
            await responseStream.WriteAsync(
                new BackupChunk { Data = UnsafeByteOperations.UnsafeWrap(bytes) }, context.CancellationToken);
        }
    }

    private void MarkBackup()
    {
        try
        {
            CheckedFile.Replace(Path.Combine(node.Settings.DataDirectory, DataDirectory.BackupMarkerName), []);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The backup is complete even if the disk is full. Only its age in the metrics is too high.
        }
    }

    // Opens a checkpoint that includes the given log index, so that the backup contains every write acknowledged before
    // the request.
    private async Task<OpenCheckpoint> MakeCheckpointAsync(RaftNode log, long index, CancellationToken token)
    {
        try
        {
            while (true)
            {
                if (await log.OpenCheckpointAsync(index, token) is { } checkpoint)
                {
                    return checkpoint;
                }

                // Another checkpoint started in the meantime. Append a log entry so that a new checkpoint can be taken,
                // then retry.
                await log.WaitForAppliedAsync(await StepAsync(token), token);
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
    public static async Task<long> StepAsync(Replica node, string backupBy, CancellationToken token)
    {
        if (backupBy.Length > 0)
        {
            await node.Runtime.ProposeAsync(backupBy, new RecordAuditEvent(Engine.AuditAction.CreateBackup, ""));
        }

        return await node.Runtime.AdvanceForCheckpointAsync(token);
    }

    private async Task<long> StepAsync(CancellationToken token, string backupBy = "")
    {
        if (node.Runtime.Term >= 0)
        {
            return await node.Scheduler.RunAsync(() => StepAsync(node, backupBy, token));
        }

        var leader = peers.Find(route.Leader) ?? throw NoLeader().ToException();
        using var limit = new CallTimeout(LeaderTimeout, node.Time, token);
        try
        {
            var response = await new PeerService.PeerServiceClient(leader.Invoker).BarrierAsync(
                new BarrierRequest { BackupBy = backupBy }, cancellationToken: limit.Token);
            return response.Index;
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException && !token.IsCancellationRequested)
        {
            throw NoLeader().ToException();
        }
    }

    private BackupHeader NewHead()
    {
        var (epoch, clock, live, id, level) = node.Host.Read(static engine => (
            engine.EpochUnixMs, engine.Clock.NowMs, engine.Runs.LiveCount, engine.ClusterId, engine.Level));
        return new BackupHeader
        {
            Format = FormatVersion.Current,
            Version = BuildInfo.Version,
            Cluster = node.Settings.Cluster,
            ClusterId = id.ToString(),
            Clock = Times.ToTimestamp(epoch, clock),
            UnfinishedJobs = live,
            FeatureLevel = level,
        };
    }
}
