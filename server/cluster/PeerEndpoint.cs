using Google.Protobuf;
using Grpc.Core;
using Sched.Raft;
using Sched.Server.Health;
using Sched.Server.Membership;
using Sched.Server.Output;
using Sched.Server.Peers;
using Sched.Store.Disk;
using Sched.V1;

namespace Sched.Server.Cluster;

/// <summary>RPCs from other nodes. Served only on the peer listener.</summary>
/// <param name="output">The job output on disk; null if the node has no data directory.</param>
/// <param name="raft">The log on disk; null if the node has no data directory.</param>
internal sealed class PeerEndpoint(
    Replica node, NodeAlerts alerts, NodeReportBuilder reports, LocalMember member, ForwardedRequestHandler forwarded,
    ClusterEndpoint cluster, OutputStore? output, RaftNode? raft) : PeerService.PeerServiceBase
{
    public override async Task<NodeReport> Exchange(NodeReport request, ServerCallContext context)
    {
        ThrowIfCertificateMismatch(request, context);
        await member.AcceptPeerReportAsync(
            request, context.GetHttpContext().Connection.RemoteIpAddress,
            PeerConnectionTag.GetPeerCertificate(context));
        return reports.Build();
    }

    public override Task<NodeReport> Announce(NodeReport request, ServerCallContext context)
    {
        ThrowIfCertificateMismatch(request, context);
        member.RecordWaitingNode(request, PeerConnectionTag.GetPeerCertificate(context));
        return Task.FromResult(reports.BuildForNonMember());
    }

    public override async Task<V1.Cluster> ListMembers(GetClusterRequest request, ServerCallContext context) => new()
    {
        Members =
        {
            (await cluster.GetCluster(request, context)).Members.Select(static each => new Member
            {
                Name = each.Name,
                RaftAddress = each.RaftAddress,
                PeerAddress = each.PeerAddress,
                IsLeader = each.IsLeader,
            }),
        },
    };

    public override Task<MemberChange> Join(AddMemberRequest request, ServerCallContext context)
    {
        ApiErrors.ThrowIf(member.ValidateJoinRequest(request.Name, PeerConnectionTag.GetPeerCertificate(context)));
        request.Replaces = "";
        var address = CallerHeaders.FormatAddress(context.GetHttpContext().Connection.RemoteIpAddress);
        return cluster.AddMemberAsync(request, $"{request.Name} ({address})", context.CancellationToken);
    }

    public override Task<NodeIdentity> Identify(IdentifyRequest request, ServerCallContext context) =>
        Task.FromResult(member.Identity);

    public override Task<BarrierResponse> Barrier(BarrierRequest request, ServerCallContext context)
    {
        var caller =
            request.BackupBy.Length == 0 ? "" : CallerHeaders.AppendForwardingMember(context, request.BackupBy);
        return node.Scheduler.RunAsync(async () => new BarrierResponse
        {
            Index = await ClusterEndpoint.AppendBarrierAsync(node, caller, context.CancellationToken),
        });
    }

    public override async Task ReadFile(
        ReadFileRequest request, IServerStreamWriter<FileChunk> responseStream, ServerCallContext context)
    {
        if (raft?.FindCheckpointFile(request.Checkpoint, request.Path) is not { } file)
        {
            throw new RpcException(new Status(
                StatusCode.NotFound, $"Checkpoint {request.Checkpoint} was deleted; a newer one will be offered."));
        }

        if (await SendFileAsync(file, request.Offset, responseStream, context.CancellationToken) is not { } problem)
        {
            return;
        }

        // The alert makes this node hand over leadership, so that the download continues from a healthy node. A file
        // that was deleted with its checkpoint is no reason for that.
        if (raft.FindCheckpointFile(request.Checkpoint, request.Path) is not null)
        {
            alerts.RaiseOrResolve(NodeAlerts.FileCorrupt, problem);
        }

        throw new RpcException(new Status(StatusCode.DataLoss, problem));
    }

    public override async Task<NodeReport> Admit(AdmitRequest request, ServerCallContext context)
    {
        await member.JoinAsync(request);
        return reports.Build();
    }

    public override async Task<NotifyRemovedResponse> NotifyRemoved(
        NotifyRemovedRequest request, ServerCallContext context)
    {
        await member.RetireIfRemovedAsync(request.NodeId);
        return new NotifyRemovedResponse();
    }

    public override Task<FindMemberResponse> FindMember(FindMemberRequest request, ServerCallContext context) =>
        Task.FromResult(member.GetMembershipStatus(request.NodeId));

    public override async Task<SuspendCandidacyResponse> SuspendCandidacy(
        SuspendCandidacyRequest request, ServerCallContext context)
    {
        await (request.ForMs > 0
            ? member.SuspendCandidacyAsync(request.ForMs, context.CancellationToken)
            : member.CampaignAsync(context.CancellationToken));
        return new SuspendCandidacyResponse();
    }

    public override Task<ClearAlertResponse> ClearAlert(ClearAlertRequest request, ServerCallContext context)
    {
        alerts.Clear(request.Alert);
        return Task.FromResult(new ClearAlertResponse());
    }

    public override async Task<CheckpointOffer> OfferCheckpoint(
        OfferCheckpointRequest request, ServerCallContext context)
    {
        var offer = raft is not null && node.Runtime.IsLeading
            ? await raft.OfferCheckpointAsync(request.Index, context.CancellationToken)
            : null;
        return offer is null
            ? throw new RpcException(new Status(StatusCode.Unavailable, "No checkpoint contains entry "
                + $"{request.Index}."))
            : new CheckpointOffer { Offer = UnsafeByteOperations.UnsafeWrap(offer) };
    }

    public override Task<FindTokenResponse> FindToken(FindTokenRequest request, ServerCallContext context) =>
        Task.FromResult(forwarded.FindToken(request));

    public override Task ForwardSubmits(
        IAsyncStreamReader<ForwardedSubmits> requestStream,
        IServerStreamWriter<ForwardedResponses> responseStream,
        ServerCallContext context) =>
        node.Scheduler.RunAsync(() => forwarded.ServeSubmitsAsync(requestStream, responseStream, context));

    public override async Task<SendOutputResponse> CopyOutput(SendOutputRequest request, ServerCallContext context) =>
        new() { Lengths = { output is null ? [] : await output.AppendAsync(request.Pieces) } };

    public override async Task<GetOutputResponse> ReadOutput(GetOutputRequest request, ServerCallContext context)
    {
        var piece = output is null ? new OutputPiece() : await output.ReadAsync(request.FencingToken, request.Offset);
        return new GetOutputResponse { FencingToken = request.FencingToken, Offset = piece.Offset, Data = piece.Data };
    }

    private async Task<string?> SendFileAsync(
        HashedFile file, long offset, IServerStreamWriter<FileChunk> stream, CancellationToken token)
    {
        try
        {
            using var handle = CheckedFile.OpenRead(file.Path);
            return await new FileStreamer(node.Settings.CheckpointCopyBytesPerSecond).SendAsync(
                handle, file, offset,
                bytes => stream.WriteAsync(new FileChunk { Data = UnsafeByteOperations.UnsafeWrap(bytes) }, token),
                token);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return $"'{file.Path}' is missing.";
        }
    }

    private static void ThrowIfCertificateMismatch(NodeReport report, ServerCallContext context)
    {
        if (PeerConnectionTag.GetPeerCertificate(context) is { } certificate
            && !certificate.BelongsToNode(report.NodeId, report.Name))
        {
            throw new RpcException(new Status(
                StatusCode.FailedPrecondition,
                $"The certificate of node '{report.Name}' is for {certificate}. It must name the node."));
        }
    }
}
