using System.Globalization;
using System.Net;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Sched.Engine;
using Sched.Leader;
using Sched.Raft;
using Sched.Server.Auth;
using Sched.Server.Health;
using Sched.Server.Jobs;
using Sched.Server.Membership;
using Sched.Server.Monitors;
using Sched.Server.Peers;
using Sched.Server.Settings;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Cluster;

/// <summary>Cluster-wide RPCs: status, membership and leadership.</summary>
/// <param name="raft">The log on disk; null if the log is in memory, in which case backups are not supported.</param>
internal sealed partial class ClusterEndpoint(
    Replica node, NodeStatus status, PeerTable peers, LeaderRouter route, NodeReportBuilder reports,
    MembershipChanger memberChanges, LeadershipTransfer leadershipTransfer, RaftNode? raft = null)
    : ClusterService.ClusterServiceBase
{
    // The maximum difference between the time that an operator confirmed and the nodes' clocks. It allows for the
    // request being delayed.
    private const long MaxConfirmedTimeSkewMs = 10_000;

    private readonly AuditLogReader _auditReader = new(node);
    private readonly DashboardSettingsStore _dashboardSettings = new(node);
    private readonly FeatureLevelMonitor _featureLevelMonitor = new(node, peers, memberChanges);

    /// <summary>Bootstraps a single-node cluster. Returns false if this node already belongs to a cluster.</summary>
    public Func<Task<bool>> BootstrapCluster { get; set; } = static () => Task.FromResult(false);

    /// <summary>Null if the node has no data directory, and so cannot have been restored.</summary>
    public OldClusterDetector? OldClusterDetector { get; set; }

    public override async Task<InitClusterResponse> InitCluster(
        InitClusterRequest request, ServerCallContext context) => new() { IsCreated = await BootstrapCluster() };

    // Served from this node's memory, so that it works without a leader.
    public override async Task<V1.Cluster> GetCluster(GetClusterRequest request, ServerCallContext context)
    {
        // A node that is not in a cluster has nothing to report. The caller can try other nodes.
        ThrowIf(status.IsWaitingToJoin ? WaitingToJoin(node.Settings.Name) : null);
        var leader = await route.FindServingLeaderAsync(context.CancellationToken);
        var (isBootstrapped, id, epoch, clock, unfinishedJobs, sessions, level, next) =
            node.Host.Read(static engine => (
                engine.IsBootstrapped, engine.ClusterId, engine.EpochUnixMs, engine.Clock.NowMs, engine.Runs.LiveCount,
                engine.Sessions.OpenSessionNumbers.Count, engine.FeatureLevel,
                FeatureLevelMonitor.GetPendingLevel(engine)));
        var own = reports.Build();
        var cluster = new V1.Cluster
        {
            Name = node.Settings.ClusterName,
            ClusterId = isBootstrapped ? id.ToString() : "",
            Term = own.Term,
            Leader = leader ?? "",
            Clock = isBootstrapped ? Times.ToTimestamp(epoch, clock) : null,
            UnfinishedJobs = unfinishedJobs,
            Sessions = sessions,
            DashboardUrl = _dashboardSettings.DashboardUrl,
            FeatureLevel = level,
            NextFeatureLevel = next?.Level ?? 0,
            NextFeatureLevelAt = next?.AtMs is { } atMs ? Times.ToTimestamp(epoch, atMs) : null,
            MaintenancePause = node.Host.Read(PauseMapper.GetMaintenancePause),
        };
        cluster.WaitingNodes.Add(
            memberChanges.NodesWaitingToJoin.Select(static waiting => waiting.Address.Name)
                .Order(StringComparer.Ordinal));
        foreach (var member in peers.Members)
        {
            var row = member.Name == node.Settings.Name
                ? ToMemberMessage(own)
                : ToMemberMessage(peers.FindLink(member.Name));
            row.Name = member.Name;
            row.RaftAddress = member.RaftEndPoint.ToString();
            row.PeerAddress = member.PeerEndPoint.ToString();
            row.IsLeader = member.Name == cluster.Leader;
            row.IsReachable |= member.Name == node.Settings.Name;
            cluster.Members.Add(row);
        }

        var clockJumpMs = cluster.Leader == node.Settings.Name
            ? own.UntrustedClockJumpMs
            : peers.FindLink(cluster.Leader)?.LastReport?.UntrustedClockJumpMs ?? 0;
        cluster.StateAge = cluster.Leader.Length > 0
            ? null
            : Times.ToDuration((long)node.Runtime.TimeWithoutLeader.TotalMilliseconds);
        cluster.UntrustedClockJump = clockJumpMs > 0 ? Times.ToDuration(clockJumpMs) : null;
        return cluster;
    }

    public override Task<AcceptTimeResponse> AcceptTime(AcceptTimeRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
            var index = await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            ThrowIf(node.Host.Read(static engine => engine.IsPaused) ? ClusterPaused() : null);
            var agreed = ClockMonitor.GetMajorityTime(node.Time, peers) ?? throw NoClockQuorum("").ToException();
            var agreedMs = ReportedClusterTime.ToUnixMs(agreed.OffsetTicks, node.Time) - epoch;
            var response = new AcceptTimeResponse
            {
                Clock = Times.ToTimestamp(epoch, node.Runtime.NowMs),
                NodesClock = Times.ToTimestamp(epoch, agreedMs),
                DueJobs = node.Host.Read(engine => engine.DueRunQueries.CountDueBy(agreedMs)),
                FinishedJobs = node.Host.Read(static engine => engine.History.FinishedInClockEraCount),
                Revision = index,
            };
            if (request.Clock is { } confirmed)
            {
                ThrowIfConfirmedTimeDiffers(confirmed, epoch + agreedMs);
                var applied = await node.Runtime.AcceptAgreedTimeAsync(Caller.FromContext(context).DisplayName, agreed);
                ThrowIf(FromResultCode(applied.Result.Code, "the time"));
                response.Clock = Times.ToTimestamp(epoch, applied.ClockMs);
                response.Revision = applied.LogIndex;
            }

            return response;
        });

    public override Task<ResumeClusterResponse> ResumeCluster(
        ResumeClusterRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() =>
            request.Maintenance ? EndMaintenancePauseAsync(request, context) : ResumeRestoredAsync(request, context));

    public override Task<MemberChange> AddMember(AddMemberRequest request, ServerCallContext context) =>
        AddMemberAsync(request, Caller.FromContext(context).DisplayName, context.CancellationToken);

    /// <summary>Adds a member for a caller that is already authorized.</summary>
    public Task<MemberChange> AddMemberAsync(AddMemberRequest request, string caller, CancellationToken token) =>
        node.Scheduler.RunAsync(async () =>
        {
            ThrowIf(FieldValidator.ValidateName("name", request.Name));
            ThrowIf(request.Replaces.Length == 0 ? null : FieldValidator.ValidateName("replaces", request.Replaces));
            if (request is { RaftAddress: "", PeerAddress: "" })
            {
                return await memberChanges.AddWaitingNodeAsync(request.Name, request.Replaces, caller, token);
            }

            var member = new MemberAddress(
                request.Name,
                await ResolveEndPointAsync("raft_address", request.RaftAddress, token),
                await ResolveEndPointAsync("peer_address", request.PeerAddress, token));
            return await memberChanges.AddMemberAsync(member, request.Replaces, caller, token);
        });

    public override Task<MemberChange> RemoveMember(RemoveMemberRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() =>
        {
            ThrowIf(FieldValidator.ValidateName("name", request.Name));
            return memberChanges.RemoveMemberAsync(
                request.Name, Caller.FromContext(context).DisplayName, context.CancellationToken);
        });

    public override Task<TransferLeadershipResponse> TransferLeadership(
        TransferLeadershipRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var name = request.Name;
            if (name.Length > 0 && peers.Members.All(member => member.Name != name))
            {
                throw MemberNotFound(name).ToException();
            }

            // There is no other member, or this node is the requested leader already.
            if (name == node.Settings.Name || peers.PeerLinks.Count == 0)
            {
                return new TransferLeadershipResponse { Leader = node.Settings.Name };
            }

            // Write the audit event first: after the transfer, this node can no longer propose it.
            await node.Runtime.ProposeAsync(
                Caller.FromContext(context).DisplayName,
                new RecordAuditEvent(Engine.AuditAction.TransferLeadership, name));
            var leader =
                await leadershipTransfer.TransferAsync(name.Length == 0 ? null : name, context.CancellationToken);
            return new TransferLeadershipResponse
            {
                Leader = leader
                    ?? throw CannotTransferLeadership(name.Length == 0 ? "another member" : name).ToException(),
            };
        });

    public override Task<FinalizeUpgradeResponse> FinalizeUpgrade(
        FinalizeUpgradeRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var (level, revision) =
                await _featureLevelMonitor.FinalizeUpgradeAsync(Caller.FromContext(context).DisplayName);
            return new FinalizeUpgradeResponse { FeatureLevel = level, Revision = revision };
        });

    public override Task<RewriteStoresResponse> RewriteStores(
        RewriteStoresRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var command = node.Host.Read(StoreRewriteMonitor.CreateRequest);
            var applied = await node.Runtime.ProposeAsync(Caller.FromContext(context).DisplayName, command);
            ThrowIf(FromResultCode(applied.Result.Code, command.Name));
            return new RewriteStoresResponse { Revision = applied.LogIndex };
        });

    public override async Task<SkipEntryResponse> SkipEntry(SkipEntryRequest request, ServerCallContext context)
    {
        if (raft is not { IsBlockedOnFailedEntry: true, FailedEntry: { } failed } || failed.Index != request.Index)
        {
            throw InvalidField("index", $"the leader has not stopped before entry {request.Index}.").ToException();
        }

        if (request.AcceptLoss)
        {
            ThrowIf(await raft.SkipEntryAsync(failed.ClusterTimeMs, isForced: true, context.CancellationToken)
                ? null
                : CommitUnknown());
            var auditEvent = new RecordAuditEvent(Engine.AuditAction.SkipEntry, $"{failed.Index}");
            await node.Scheduler.RunAsync(
                () => node.Runtime.ProposeAsync(Caller.FromContext(context).DisplayName, auditEvent));
        }

        return new SkipEntryResponse
        {
            Loss = $"Entry {failed.Index} contains {failed.CommandKind} from {failed.Caller}, and possibly "
                + "commands from other callers: job submissions, acks or changes. These may already have been "
                + "acknowledged. Replace any node that has applied the entry if it requests replacement.",
        };
    }

    public override Task<ListAuditResponse> ListAudit(ListAuditRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var principal = Caller.FromContext(context).Principal;
            ThrowIf(request.Namespace.Length == 0
                ? null
                : FieldValidator.ValidateNamespace("namespace", request.Namespace) ?? MethodPermissions.Authorize(
                    new Access { RequiredRole = V1.Role.Read }, principal, request.Namespace));
            ThrowIf(FieldValidator.ValidateTime("since", request.Since));
            var (pageSize, cursor) =
                (RequestDefaults.PageSizeOrDefault(request.PageSize),
                RequestDefaults.ParsePageToken(request.PageToken));
            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
            return await _auditReader.ListEventsAsync(request, cursor, pageSize, epoch, principal);
        });

    private async Task<ResumeClusterResponse> ResumeRestoredAsync(
        ResumeClusterRequest request, ServerCallContext context)
    {
        var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
        await ThrowIfOldClusterRunningAsync(context.CancellationToken);
        var response = new ResumeClusterResponse
        {
            Revision = await node.Runtime.ReadBarrierAsync(context.CancellationToken),
            IsPaused = node.Host.Read(static engine => engine.IsPaused),
            MaintenancePause = node.Host.Read(PauseMapper.GetMaintenancePause),
        };
        if (!response.IsPaused)
        {
            // A request with a clock may be the retry of one that has ended a restore's pause.
            if (response.MaintenancePause is not null && request.Clock is null)
            {
                response.Revision = await ProposeAsync(new SetMaintenancePause(false), context);
            }

            return response;
        }

        var agreed = ClockMonitor.GetMajorityTime(node.Time, peers) ?? throw NoClockQuorum("").ToException();
        var agreedMs = ReportedClusterTime.ToUnixMs(agreed.OffsetTicks, node.Time) - epoch;
        response.NodesClock = Times.ToTimestamp(epoch, agreedMs);
        (response.Clock, response.LeasedJobs, response.OverdueJobs) = node.Host.Read(engine => (
            Times.ToTimestamp(epoch, engine.Clock.NowMs), engine.Sessions.LeasedCount,
            engine.DueRunQueries.CountReadyOrDueBy(agreedMs)));
        if (request.Clock is { } confirmed)
        {
            ThrowIf(node.Settings.IsDev ? CannotResumeDevRestore() : null);
            ThrowIfConfirmedTimeDiffers(confirmed, epoch + agreedMs);
            var applied = await node.Runtime.ResumeClusterAsync(Caller.FromContext(context).DisplayName, agreed);
            ThrowIf(FromResultCode(applied.Result.Code, "the cluster"));
            response.Revision = applied.LogIndex;
        }

        return response;
    }

    private static void ThrowIfConfirmedTimeDiffers(Timestamp confirmed, long agreedUnixMs) => ThrowIf(
        Math.Abs(Times.ToMsRoundedUp(confirmed) - agreedUnixMs) <= MaxConfirmedTimeSkewMs
            ? null
            : NoClockQuorum(" on the time that was confirmed"));

    // Startup has checked this too, but an old node may have come back since. Only the restored node knows the old
    // members, so another leader relies on that node's alert.
    private async Task ThrowIfOldClusterRunningAsync(CancellationToken token)
    {
        if (!node.Runtime.IsClusterPaused)
        {
            return;
        }

        var alert = peers.PeerLinks.Where(static link => link.IsReachable)
            .SelectMany(static link => link.LastReport!.Alerts)
            .FirstOrDefault(static alert => alert.Kind == NodeAlerts.OldClusterRunning);
        ThrowIf(alert is null ? null : CannotResumeCluster(alert.Message));
        if (OldClusterDetector is not null
            && await OldClusterDetector.FindRunningNodeAsync(waitsForSlowNodes: false, token) is { } old)
        {
            throw CannotResumeCluster(OldClusterDetector.FormatAlertMessage(old)).ToException();
        }
    }

    private async Task<IPEndPoint> ResolveEndPointAsync(string field, string text, CancellationToken token) =>
        await MemberAddress.ResolveEndPointAsync(text, Dns.GetHostAddressesAsync, node.Time, token)
            ?? throw InvalidField(field, $"'{text}' is not a valid HOST:PORT, or the host is unknown.").ToException();

    // Returns a peer's status. The link is null if the member was removed concurrently, in which case the status is
    // empty.
    private Member ToMemberMessage(PeerLink? link)
    {
        if (link is null)
        {
            return new Member();
        }

        var row = link.LastReport is { } report ? ToMemberMessage(report) : new Member();
        row.IsReachable = link.IsReachable;
        if (!link.IsReachable)
        {
            row.TriedAddresses.Add(link.TriedAddresses.Select(static address => address.PeerEndPoint.ToString()));
        }

        row.ClockOffsetMs = link.ClockEstimator.LikelyOffsetTicks is { } offset
            ? (offset - node.Time.WallOffsetTicks()) / TimeSpan.TicksPerMillisecond
            : 0;
        return row;
    }

    private static Member ToMemberMessage(NodeReport report) => new()
    {
        NodeId = report.NodeId,
        ApiAddress = report.ApiAddress,
        LastIndex = report.LastIndex,
        CommitIndex = report.CommitIndex,
        AppliedIndex = report.AppliedIndex,
        RetainedEntries = report.RetainedEntries,
        LogBytes = report.LogBytes,
        Digest = string.Create(
            CultureInfo.InvariantCulture,
            $"{Convert.ToHexStringLower(report.Digest.Span)}@{report.DigestIndex}"),
        DiskFreeBytes = report.DiskFreeBytes,
        MemoryBytes = report.MemoryBytes,
        MemoryLimitBytes = report.MemoryLimitBytes,
        Version = report.Version,
        LostLeases = report.LostLeases,
        Alerts = { report.Alerts },
        FetchedBytes = report.FetchedBytes,
        TotalFetchBytes = report.TotalFetchBytes,
        StoreRewrite = report.StoreRewrite,
    };
}
