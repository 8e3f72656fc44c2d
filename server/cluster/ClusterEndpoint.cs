using System.Globalization;
using System.Net;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Sched.Engine;
using Sched.Leader;
using Sched.Raft;
using Sched.Server.Auth;
using Sched.Server.Health;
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
    Replica node, NodeStatus status, PeerTable peers, LeaderRoute route, NodeReportBuilder reports,
    MemberChanges memberChanges, LeadershipTransfer leadershipTransfer, RaftNode? raft = null)
    : ClusterService.ClusterServiceBase
{
    // The maximum difference between the time that an operator confirmed and the nodes' clocks. It allows for the
    // request being delayed.
    private const long ConfirmedMsMax = 10_000;

    private readonly AuditReads _audit = new(node);
    private readonly DashboardSettingsStore _page = new(node);
    private readonly FeatureLevelMonitor _levels = new(node, peers, memberChanges);

    /// <summary>Bootstraps a single-node cluster. Returns false if this node already belongs to a cluster.</summary>
    public Func<Task<bool>> Initialize { get; set; } = static () => Task.FromResult(false);

    /// <summary>Null if the node has no data directory, and so cannot have been restored.</summary>
    public OldClusterDetector? OldCluster { get; set; }

    public override async Task<InitClusterResponse> InitCluster(
        InitClusterRequest request, ServerCallContext context) => new() { IsCreated = await Initialize() };

    // Served from this node's memory, so that it works without a leader.
    public override async Task<V1.Cluster> GetCluster(GetClusterRequest request, ServerCallContext context)
    {
        // A node that is not in a cluster has nothing to report. The caller can try other nodes.
        ThrowIf(status.IsWaitingToJoin ? WaitingToJoin(node.Settings.Name) : null);
        var leader = await route.FindServingLeaderAsync(context.CancellationToken);
        var (isBootstrapped, id, epoch, clock, live, sessions, level, next) = node.Host.Read(static engine => (
            engine.IsBootstrapped, engine.ClusterId, engine.EpochUnixMs, engine.Clock.NowMs, engine.Runs.LiveCount,
            engine.Sessions.Open.Count, engine.Level, FeatureLevelMonitor.Next(engine)));
        var own = reports.Build();
        var cluster = new V1.Cluster
        {
            Name = node.Settings.Cluster,
            ClusterId = isBootstrapped ? id.ToString() : "",
            Term = own.Term,
            Leader = leader ?? "",
            Clock = isBootstrapped ? Times.ToTimestamp(epoch, clock) : null,
            UnfinishedJobs = live,
            Sessions = sessions,
            DashboardUrl = _page.Address,
            FeatureLevel = level,
            NextFeatureLevel = next?.Level ?? 0,
            NextFeatureLevelAt = next?.AtMs is { } atMs ? Times.ToTimestamp(epoch, atMs) : null,
        };
        cluster.WaitingNodes.Add(
            memberChanges.Waiting.Select(static waiting => waiting.Address.Name).Order(StringComparer.Ordinal));
        foreach (var member in peers.Members)
        {
            var row = member.Name == node.Settings.Name ? RowOf(own) : RowOf(peers.Find(member.Name));
            row.Name = member.Name;
            row.RaftAddress = member.Raft.ToString();
            row.PeerAddress = member.Peer.ToString();
            row.IsLeader = member.Name == cluster.Leader;
            row.IsReachable |= member.Name == node.Settings.Name;
            cluster.Members.Add(row);
        }

        var heldMs = cluster.Leader == node.Settings.Name
            ? own.UntrustedClockJumpMs
            : peers.Find(cluster.Leader)?.Report?.UntrustedClockJumpMs ?? 0;
        cluster.StateAge = cluster.Leader.Length > 0
            ? null
            : Times.ToDuration((long)node.Runtime.TimeWithoutLeader.TotalMilliseconds);
        cluster.UntrustedClockJump = heldMs > 0 ? Times.ToDuration(heldMs) : null;
        return cluster;
    }

    public override Task<AcceptTimeResponse> AcceptTime(AcceptTimeRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
            var index = await node.Runtime.BarrierAsync(context.CancellationToken);
            ThrowIf(node.Host.Read(static engine => engine.IsPaused) ? ClusterPaused() : null);
            var agreed = ClockMonitor.AgreedTime(node.Time, peers) ?? throw NoClockQuorum("").ToException();
            var agreedMs = ReportedClusterTime.MsOf(agreed.OffsetTicks, node.Time) - epoch;
            var response = new AcceptTimeResponse
            {
                Clock = Times.ToTimestamp(epoch, node.Runtime.NowMs),
                NodesClock = Times.ToTimestamp(epoch, agreedMs),
                DueJobs = node.Host.Read(engine => engine.Due.CountUntil(agreedMs)),
                FinishedJobs = node.Host.Read(static engine => engine.History.FinishedInEra),
                Revision = index,
            };
            if (request.Clock is { } confirmed)
            {
                ThrowIfOther(confirmed, epoch + agreedMs);
                var applied = await node.Runtime.AcceptTimeAsync(Caller.Of(context).Text, agreed);
                ThrowIf(Of(applied.Result.Code, "the time"));
                response.Clock = Times.ToTimestamp(epoch, applied.ClockMs);
                response.Revision = applied.Index;
            }

            return response;
        });

    public override Task<ResumeClusterResponse> ResumeCluster(
        ResumeClusterRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
            await ThrowIfOldClusterRunsAsync(context.CancellationToken);
            var index = await node.Runtime.BarrierAsync(context.CancellationToken);
            var agreed = ClockMonitor.AgreedTime(node.Time, peers) ?? throw NoClockQuorum("").ToException();
            var agreedMs = ReportedClusterTime.MsOf(agreed.OffsetTicks, node.Time) - epoch;
            var (isPaused, clockMs, leased, overdue) = node.Host.Read(engine => (
                engine.IsPaused, engine.Clock.NowMs, engine.Sessions.LeasedCount, engine.Due.CountOverdue(agreedMs)));
            var response = new ResumeClusterResponse
            {
                IsPaused = isPaused,
                Clock = Times.ToTimestamp(epoch, clockMs),
                NodesClock = Times.ToTimestamp(epoch, agreedMs),
                OverdueJobs = overdue,
                LeasedJobs = leased,
                Revision = index,
            };
            if (isPaused && request.Clock is { } confirmed)
            {
                ThrowIf(node.Settings.IsDev ? PermanentlyPaused() : null);
                ThrowIfOther(confirmed, epoch + agreedMs);
                var applied = await node.Runtime.ResumeClusterAsync(Caller.Of(context).Text, agreed);
                ThrowIf(Of(applied.Result.Code, "the cluster"));
                response.Revision = applied.Index;
            }

            return response;
        });

    public override Task<MemberChange> AddMember(AddMemberRequest request, ServerCallContext context) =>
        AddMemberAsync(request, Caller.Of(context).Text, context.CancellationToken);

    /// <summary>Adds a member for a caller that is already authorized.</summary>
    public Task<MemberChange> AddMemberAsync(AddMemberRequest request, string caller, CancellationToken token) =>
        node.Scheduler.RunAsync(async () =>
        {
            ThrowIf(FieldValidator.Name("name", request.Name));
            ThrowIf(request.Replaces.Length == 0 ? null : FieldValidator.Name("replaces", request.Replaces));
            if (request is { RaftAddress: "", PeerAddress: "" })
            {
                return await memberChanges.AddWaitingAsync(request.Name, request.Replaces, caller, token);
            }

            var member = new MemberAddress(
                request.Name,
                await EndPointOfAsync("raft_address", request.RaftAddress, token),
                await EndPointOfAsync("peer_address", request.PeerAddress, token));
            return await memberChanges.AddAsync(member, request.Replaces, caller, token);
        });

    public override Task<MemberChange> RemoveMember(RemoveMemberRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() =>
        {
            ThrowIf(FieldValidator.Name("name", request.Name));
            return memberChanges.RemoveAsync(request.Name, Caller.Of(context).Text, context.CancellationToken);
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
            if (name == node.Settings.Name || peers.Others.Count == 0)
            {
                return new TransferLeadershipResponse { Leader = node.Settings.Name };
            }

            // Write the audit event first: after the transfer, this node can no longer propose it.
            await node.Runtime.ProposeAsync(
                Caller.Of(context).Text, new RecordAuditEvent(Engine.AuditAction.TransferLeadership, name));
            var leader = await leadershipTransfer.RunAsync(name.Length == 0 ? null : name, context.CancellationToken);
            return new TransferLeadershipResponse
            {
                Leader = leader ?? throw NoTransferee(name.Length == 0 ? "another member" : name).ToException(),
            };
        });

    public override Task<FinalizeUpgradeResponse> FinalizeUpgrade(
        FinalizeUpgradeRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            await node.Runtime.BarrierAsync(context.CancellationToken);
            var (level, revision) = await _levels.FinalizeAsync(Caller.Of(context).Text);
            return new FinalizeUpgradeResponse { FeatureLevel = level, Revision = revision };
        });

    public override async Task<SkipEntryResponse> SkipEntry(SkipEntryRequest request, ServerCallContext context)
    {
        if (raft is not { IsStopped: true, FailedEntry: { } failed } || failed.Index != request.Index)
        {
            throw InvalidField("index", $"the leader has not stopped before entry {request.Index}.").ToException();
        }

        if (request.AcceptLoss)
        {
            ThrowIf(await raft.SkipEntryAsync(failed.AtMs, isForced: true, context.CancellationToken)
                ? null
                : CommitUnknown());
            var note = new RecordAuditEvent(Engine.AuditAction.SkipEntry, $"{failed.Index}");
            await node.Scheduler.RunAsync(() => node.Runtime.ProposeAsync(Caller.Of(context).Text, note));
        }

        return new SkipEntryResponse
        {
            Loss = $"Entry {failed.Index} contains {failed.Command} from {failed.Caller}, and possibly commands from "
                + "other callers: job submissions, acks or changes. These may already have been "
                + "acknowledged. Replace any node that has applied the entry if it requests replacement.",
        };
    }

    public override Task<ListAuditResponse> ListAudit(ListAuditRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            ThrowIf(request.Namespace.Length == 0 ? null : FieldValidator.Namespace("namespace", request.Namespace));
            ThrowIf(FieldValidator.Time("since", request.Since));
            var (pageSize, place) =
                (RequestDefaults.PageSize(request.PageSize), RequestDefaults.Place(request.PageToken));
            await node.Runtime.BarrierAsync(context.CancellationToken);
            var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
            return await _audit.ListAsync(request, place, pageSize, epoch, Caller.Of(context).Principal);
        });

    private static void ThrowIfOther(Timestamp confirmed, long agreedUnixMs) => ThrowIf(
        Math.Abs(Times.CeilingMs(confirmed) - agreedUnixMs) <= ConfirmedMsMax
            ? null
            : NoClockQuorum(" on the time that was confirmed"));

    // Startup has checked this too, but an old node may have come back since. Only the restored node knows the old
    // members, so another leader relies on that node's alert.
    private async Task ThrowIfOldClusterRunsAsync(CancellationToken token)
    {
        if (!node.Runtime.IsPaused)
        {
            return;
        }

        var alert = peers.Others.Where(static link => link.IsReachable).SelectMany(static link => link.Report!.Alerts)
            .FirstOrDefault(static alert => alert.Kind == NodeAlerts.OldClusterRunning);
        ThrowIf(alert is null ? null : CannotResume(alert.Message));
        if (OldCluster is not null && await OldCluster.FindAsync(token) is { } old)
        {
            throw CannotResume(OldClusterDetector.Describe(old)).ToException();
        }
    }

    private async Task<IPEndPoint> EndPointOfAsync(string field, string text, CancellationToken token) =>
        await MemberAddress.FindEndPointAsync(text, Dns.GetHostAddressesAsync, node.Time, token)
            ?? throw InvalidField(field, $"'{text}' is not a valid HOST:PORT, or the host is unknown.").ToException();

    // Returns a peer's status. The link is null if the member was removed concurrently, in which case the status is
    // empty.
    private Member RowOf(PeerLink? link)
    {
        if (link is null)
        {
            return new Member();
        }

        var row = link.Report is { } report ? RowOf(report) : new Member();
        row.IsReachable = link.IsReachable;
        if (!link.IsReachable)
        {
            row.TriedAddresses.Add(link.TriedAddresses.Select(static place => place.Peer.ToString()));
        }

        row.ClockOffsetMs = link.Clock.LikelyOffsetTicks is { } offset
            ? (offset - node.Time.WallOffsetTicks()) / TimeSpan.TicksPerMillisecond
            : 0;
        return row;
    }

    private static Member RowOf(NodeReport report) => new()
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
    };
}
