using System.Net;
using Grpc.Core;
using Sched.Raft;
using Sched.Server.Peers;
using Sched.Server.Settings;
using Sched.V1;

namespace Sched.Server.Membership;

/// <summary>This node's side of the membership protocol. It acts on the other members' reports and requests.</summary>
/// <param name="duplicates">Detects cloned data directories; null if the node has no data directory.</param>
/// <param name="join">Makes this node join a cluster.</param>
/// <param name="retire">Retires the data directory of this node after its removal, with a reason.</param>
internal sealed class LocalMember(
    LocalNode self, Replica node, NodeStatus status, PeerTable peers, IClusterLog raft,
    DuplicateNodeDetector? duplicates, Func<AdmitRequest, Task> join, Action<string> retire)
{
    // The longest time for which a peer may stop this node from standing for election: twice the maximum duration of an
    // election.
    private const long MaxCandidacySuspensionMs = 40_000;

    private static readonly TimeSpan RemovalCheckTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LeaderPollInterval = TimeSpan.FromMilliseconds(100);

    private readonly PeerAccess _peerAccess = new(self, peers, raft);
    private long _suspensionCount;

    public bool IsWaitingToJoin => status.IsWaitingToJoin;

    /// <summary>True once this node's own member list contains it.</summary>
    public bool IsInMemberList => raft.Members.Any(member => member.NodeId == self.NodeId);

    /// <summary>True while this node has no leader and cannot reach one of the members that it knows.</summary>
    public bool IsIsolated => raft.LeaderName is null && peers.GetUnreachableNames().Count > 0;

    public NodeIdentity Identity => new()
    {
        NodeId = self.NodeId,
        Process = self.ProcessId,
        IsWaiting = status.IsBlockedByDuplicateNode,
        PendingName = status.IsWaitingToJoin ? self.Settings.Name : "",
    };

    public Task JoinAsync(AdmitRequest request) => join(request);

    /// <summary>Accepts the report in a peer's request, or throws the reason for rejecting the peer.</summary>
    public async Task AcceptPeerReportAsync(NodeReport report, IPAddress? from, PeerCertificate? certificate)
    {
        if (peers.IsOtherCluster(report.ClusterId))
        {
            peers.LastForeignClusterCaller = MemberAddress.From(report);
        }

        if (!_peerAccess.CanUpdateMemberList(certificate))
        {
            throw GetRejectionReason(report) is { } reason
                ? new RpcException(new Status(StatusCode.FailedPrecondition, reason))
                : _peerAccess.CreateNotMemberError(certificate!);
        }

        // Adopt the sender's member list before the check below: the sender may be a member that this node does not
        // know yet.
        await AdoptMembersAsync(report);
        if (GetRejectionReason(report) is { } why)
        {
            throw new RpcException(new Status(StatusCode.FailedPrecondition, why));
        }

        if (raft.MembersVersion < 0 && report.ClusterId.Length > 0)
        {
            peers.LastReportBeforeJoining = report;
        }

        if (duplicates is null)
        {
            peers.FindLink(report.Name)?.RecordReport(report);
        }
        else if (await duplicates.CheckReportForDuplicateAsync(report, from) is { } duplicate)
        {
            throw new RpcException(new Status(StatusCode.AlreadyExists, duplicate));
        }

        ReportedClusterTime.RecordFromLeaderReport(node, report);
    }

    /// <summary>Records the address of a node that is waiting to become a member.</summary>
    public void RecordWaitingNode(NodeReport report, PeerCertificate? certificate)
    {
        if (peers.GetMismatchReason(report) is null && !raft.IsNodeRemoved(report.NodeId))
        {
            // Auto-replace adds a node that reports having been admitted, so do not believe a removed node.
            peers.RecordWaitingNode(
                MemberAddress.From(report),
                isAdmitted: report.ClusterId.Length > 0 && !_peerAccess.IsCertificateOfRemovedNode(certificate));
        }
    }

    /// <summary>Returns why the holder of a certificate may not add itself under a name; null if it may.</summary>
    public ApiError? ValidateJoinRequest(string name, PeerCertificate? certificate) => certificate switch
    {
        null when node.Settings.RequiresApiTokens => AuthErrors.TokenRequired(),
        { IsFromClusterSecret: false } when !certificate.SubjectNames.Contains(name) =>
            ApiErrors.CannotJoin(name, $"its certificate is for {certificate}. It must name the node"),
        _ when _peerAccess.IsCertificateOfRemovedNode(certificate) => ApiErrors.CannotJoin(
            name, $"its certificate names a removed node. An administrator can add it: schedctl cluster add {name}"),
        _ => null,
    };

    /// <summary>Adopts the cluster time and the member list from the report in a peer's response.</summary>
    public Task AdoptTimeAndMembersAsync(NodeReport report)
    {
        ReportedClusterTime.RecordFromLeaderReport(node, report);
        return AdoptMembersAsync(report);
    }

    public FindMemberResponse GetMembershipStatus(string nodeId)
    {
        // Read the version before the member list, so that the list is at least as new as the reported version.
        var version = raft.MembersVersion;
        var response = new FindMemberResponse
        {
            ClusterId = peers.GetClusterId()?.ToString() ?? "",
            MembersVersion = version,
            IsListed = raft.Members.Any(member => member.NodeId == nodeId),
            IsRemoved = raft.IsNodeRemoved(nodeId),
        };
        var adopters =
            (IsInMemberList ? 1 : 0) + peers.PeerLinks.Count(link => link.LastReport?.MembersVersion >= version);
        response.IsListSettled = adopters > peers.Members.Count / 2 && raft.MembersVersion == version;
        return response;
    }

    /// <summary>
    /// Handles a notification that this node was removed from the cluster. Removal permanently retires the data
    /// directory, so a stray request must not trigger it. A peer whose member list is at least as new as this node's
    /// must confirm that this node is not listed.
    /// </summary>
    public Task RetireIfRemovedAsync(string nodeId) => nodeId == self.NodeId
        ? RetireIfConfirmedAsync(peers.PeerLinks.Select(link => IsRemovalConfirmedAsync(link, static _ => true)))
        : Task.CompletedTask;

    /// <summary>
    /// Checks whether a peer has rejected this node because it was removed without being notified, and retires it if
    /// so. Until a majority uses the new member list, the node stays, because its vote may still be needed.
    /// </summary>
    /// <returns>Whether this node was removed.</returns>
    public Task<bool> RetireIfRemovedAsync() =>
        RetireIfConfirmedAsync(peers.PeerLinks.Select(IsOwnRemovalFinalAsync));

    /// <summary>
    /// Makes the same check at the configured addresses that are not in this node's member list. If all members that it
    /// knows were replaced while it was down, nobody else is left to reject it.
    /// </summary>
    public Task<bool> RetireIfRemovedAsync(IEnumerable<MemberAddress> configured) => RetireIfConfirmedAsync(configured
        .Where(address => address.IsResolved && address.Name != self.Settings.Name
            && !peers.PeerLinks.Any(link => link.Member.PeerEndPoint.Equals(address.PeerEndPoint)))
        .Select(async address =>
        {
            using var link = peers.OpenLink(address);
            return await IsOwnRemovalFinalAsync(link);
        }));

    public Task CampaignAsync(CancellationToken token) =>
        status.Disk.IsOutOfSpace ? Task.CompletedTask : raft.CampaignAsync(token);

    public async Task SuspendCandidacyAsync(long forMs, CancellationToken token)
    {
        if (status.Disk.IsOutOfSpace)
        {
            return;
        }

        // Count first, so that an earlier suspension's timer cannot end this one. This timer must then replace it.
        var number = Interlocked.Increment(ref _suspensionCount);
        try
        {
            await raft.SuspendCandidacyAsync(token);
        }
        finally
        {
            _ = ResumeCandidacyAsync(number, TimeSpan.FromMilliseconds(Math.Min(forMs, MaxCandidacySuspensionMs)));
        }
    }

    // While there is no leader, adopts the newest member list that a peer reports. Nodes vote only for members that
    // they know, and normally learn of them from the leader. Without this, a node that was down while the cluster grew
    // could not vote for a new member, which might prevent any election.
    private async Task AdoptMembersAsync(NodeReport report)
    {
        var isSameCluster = report.ClusterId.Length > 0 && report.ClusterId == peers.GetClusterId()?.ToString();
        var isNewer = report.MembersVersion > raft.MembersVersion;

        // Skip this while the disk is hung, because adopting the list writes to disk and would block the exchange of
        // status reports.
        if (isSameCluster && isNewer && !status.Disk.IsHung && raft.LeaderName is null)
        {
            await raft.AdoptMembersAsync(report.MemberList.Memory, report.MembersVersion);
        }
    }

    // A sender with a newer member list may have been added while this node was away, so it is not checked against this
    // node's list. Otherwise it could not restart while this node downloads a checkpoint.
    private string? GetRejectionReason(NodeReport report) =>
        raft.IsNodeRemoved(report.NodeId) ? $"Node '{report.Name}' was removed from its cluster."
        : report.MembersVersion > raft.MembersVersion ? peers.GetMismatchReason(report)
        : peers.GetRejectionReason(report);

    private async Task<bool> RetireIfConfirmedAsync(IEnumerable<Task<bool>> confirmations)
    {
        var pending = confirmations.ToList();
        while (pending.Count > 0)
        {
            // Do not wait for unreachable members once one member has confirmed.
            var completed = await Task.WhenAny(pending);
            if (await completed)
            {
                retire("This node was removed from its cluster.");
                return true;
            }

            pending.Remove(completed);
        }

        return false;
    }

    private Task<bool> IsOwnRemovalFinalAsync(PeerLink link)
    {
        // A node that is still joining is not listed either. The list remembers only the most recent removals.
        var wasListed = IsInMemberList || raft.IsNodeRemoved(self.NodeId);
        return IsRemovalConfirmedAsync(link, found => found.IsListSettled && (found.IsRemoved || wasListed));
    }

    // Checks the cluster ID too, because a node of another cluster may have taken over the member's address.
    private async Task<bool> IsRemovalConfirmedAsync(PeerLink link, Func<FindMemberResponse, bool> isFinal)
    {
        using var timeout = new CallTimeout(RemovalCheckTimeout, node.Time, CancellationToken.None);
        try
        {
            var found = await new PeerService.PeerServiceClient(link.Invoker).FindMemberAsync(
                new FindMemberRequest { NodeId = self.NodeId }, cancellationToken: timeout.Token);
            return found.ClusterId == peers.GetClusterId()?.ToString()
                && !found.IsListed && found.MembersVersion >= raft.MembersVersion && isFinal(found);
        }
        catch (RpcException)
        {
            return false;
        }
    }

    // Resumes candidacy on a local timer, because the node that requested the suspension may have crashed. A new leader
    // ends the suspension early, so that this node can replace it.
    private async Task ResumeCandidacyAsync(long suspensionNumber, TimeSpan after)
    {
        try
        {
            var (start, oldLeader) = (node.Time.GetTimestamp(), raft.LeaderName);
            while (node.Time.GetElapsedTime(start) < after && (raft.LeaderName ?? oldLeader) == oldLeader)
            {
                await Task.Delay(after < LeaderPollInterval ? after : LeaderPollInterval, node.Time);
            }

            // A later suspension belongs to another transfer, and has its own timer.
            if (suspensionNumber == Interlocked.Read(ref _suspensionCount))
            {
                await raft.ResumeCandidacyAsync(CancellationToken.None);
            }
        }
        catch (ObjectDisposedException)
        {
            // The node has shut down in the meantime.
        }
    }
}
