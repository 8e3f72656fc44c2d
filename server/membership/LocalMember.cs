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
    private const long SuspendCandidacyMsMax = 40_000;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    private readonly PeerAccess _access = new(self, peers, raft);

    public bool IsWaitingToJoin => status.IsWaitingToJoin;

    /// <summary>True once this node's own member list contains it.</summary>
    public bool IsListed => raft.Members.Any(member => member.NodeId == self.NodeId);

    /// <summary>True while this node has no leader and cannot reach one of the members that it knows.</summary>
    public bool IsIsolated => raft.Leader is null && peers.Unreachable().Count > 0;

    public NodeIdentity Identity => new()
    {
        NodeId = self.NodeId,
        Process = self.ProcessId,
        IsWaiting = status.IsWaitingForCopy,
        PendingName = status.IsWaitingToJoin ? self.Settings.Name : "",
    };

    public Task JoinAsync(AdmitRequest request) => join(request);

    /// <summary>Accepts the report in a peer's request, or throws the reason for rejecting the peer.</summary>
    public async Task AcceptAsync(NodeReport report, IPAddress? from, PeerCertificate? certificate)
    {
        if (peers.IsOtherCluster(report.ClusterId))
        {
            peers.ForeignCaller = MemberAddress.Of(report);
        }

        if (!_access.MayUpdateMembers(certificate))
        {
            throw RejectionOf(report) is { } reason
                ? new RpcException(new Status(StatusCode.FailedPrecondition, reason))
                : _access.NotMember(certificate!);
        }

        // Adopt the sender's member list before the check below: the sender may be a member that this node does not
        // know yet.
        await AdoptMembersAsync(report);
        if (RejectionOf(report) is { } why)
        {
            throw new RpcException(new Status(StatusCode.FailedPrecondition, why));
        }

        if (raft.MembersVersion < 0 && report.ClusterId.Length > 0)
        {
            peers.LastCaller = report;
        }

        if (duplicates is null)
        {
            peers.Find(report.Name)?.Receive(report);
        }
        else if (await duplicates.CheckReportAsync(report, from) is { } duplicate)
        {
            throw new RpcException(new Status(StatusCode.AlreadyExists, duplicate));
        }

        ReportedClusterTime.Record(node, report);
    }

    /// <summary>Records the address of a node that is waiting to become a member.</summary>
    public void RecordWaiting(NodeReport report, PeerCertificate? certificate)
    {
        if (peers.Mismatch(report) is null && !raft.IsRemoved(report.NodeId))
        {
            // Auto-replace adds a node that reports having been admitted, so do not believe a removed node.
            peers.RecordWaiting(
                MemberAddress.Of(report),
                isAdmitted: report.ClusterId.Length > 0 && !_access.HasRemovedName(certificate));
        }
    }

    /// <summary>Returns why the holder of a certificate may not add itself under a name; null if it may.</summary>
    public ApiError? JoinError(string name, PeerCertificate? certificate) => certificate switch
    {
        null when node.Settings.NeedsTokens => AuthErrors.TokenRequired(),
        { IsFromSecret: false } when !certificate.Names.Contains(name) =>
            ApiErrors.CannotJoin(name, $"its certificate is for {certificate}. It must name the node"),
        _ when _access.HasRemovedName(certificate) => ApiErrors.CannotJoin(
            name, $"its certificate names a removed node. An administrator can add it: schedctl cluster add {name}"),
        _ => null,
    };

    /// <summary>Adopts the cluster time and the member list from the report in a peer's response.</summary>
    public Task FollowAsync(NodeReport report)
    {
        ReportedClusterTime.Record(node, report);
        return AdoptMembersAsync(report);
    }

    public FindMemberResponse Find(string nodeId)
    {
        // Read the version before the member list, so that the list is at least as new as the reported version.
        var version = raft.MembersVersion;
        var response = new FindMemberResponse
        {
            ClusterId = peers.ClusterId()?.ToString() ?? "",
            MembersVersion = version,
            IsListed = raft.Members.Any(member => member.NodeId == nodeId),
            IsRemoved = raft.IsRemoved(nodeId),
        };
        var adopters = (IsListed ? 1 : 0) + peers.Others.Count(link => link.Report?.MembersVersion >= version);
        response.IsListSettled = adopters > peers.Members.Count / 2 && raft.MembersVersion == version;
        return response;
    }

    /// <summary>
    /// Handles a notification that this node was removed from the cluster. Removal permanently retires the data
    /// directory, so a stray request must not trigger it. A peer whose member list is at least as new as this node's
    /// must confirm that this node is not listed.
    /// </summary>
    public Task RetireIfRemovedAsync(string nodeId) => nodeId == self.NodeId
        ? RetireIfConfirmedAsync(peers.Others.Select(link => ConfirmsRemovalAsync(link, static _ => true)))
        : Task.CompletedTask;

    /// <summary>
    /// Checks whether a peer has rejected this node because it was removed without being notified, and retires it if
    /// so. Until a majority uses the new member list, the node stays, because its vote may still be needed.
    /// </summary>
    /// <returns>Whether this node was removed.</returns>
    public Task<bool> RetireIfRemovedAsync() =>
        RetireIfConfirmedAsync(peers.Others.Select(ConfirmsSettledRemovalAsync));

    /// <summary>
    /// Makes the same check at the configured addresses that are not in this node's member list. If all members that it
    /// knows were replaced while it was down, nobody else is left to reject it.
    /// </summary>
    public Task<bool> RetireIfRemovedAsync(IEnumerable<MemberAddress> configured) => RetireIfConfirmedAsync(configured
        .Where(address => address.IsKnown && address.Name != self.Settings.Name
            && !peers.Others.Any(link => link.Member.Peer.Equals(address.Peer)))
        .Select(async address =>
        {
            using var link = peers.Connect(address);
            return await ConfirmsSettledRemovalAsync(link);
        }));

    public async Task SuspendCandidacyAsync(long forMs, CancellationToken token)
    {
        if (!status.Disk.IsOutOfSpace)
        {
            await raft.SuspendCandidacyAsync(token);
            _ = ResumeCandidacyAsync(TimeSpan.FromMilliseconds(Math.Clamp(forMs, 0, SuspendCandidacyMsMax)));
        }
    }

    // While there is no leader, adopts the newest member list that a peer reports. Nodes vote only for members that
    // they know, and normally learn of them from the leader. Without this, a node that was down while the cluster grew
    // could not vote for a new member, which might prevent any election.
    private async Task AdoptMembersAsync(NodeReport report)
    {
        var isSameCluster = report.ClusterId.Length > 0 && report.ClusterId == peers.ClusterId()?.ToString();

        // Older server versions report only the member list's version number, without the list itself.
        var isNewer = report.MembersVersion > raft.MembersVersion && !report.MemberList.IsEmpty;

        // Skip this while the disk is hung, because adopting the list writes to disk and would block the exchange of
        // status reports.
        if (isSameCluster && isNewer && !status.Disk.IsHung && raft.Leader is null)
        {
            await raft.AdoptMembersAsync(report.MemberList.Memory, report.MembersVersion);
        }
    }

    // A sender with a newer member list may have been added while this node was away, so it is not checked against this
    // node's list. Otherwise it could not restart while this node downloads a checkpoint.
    private string? RejectionOf(NodeReport report) =>
        raft.IsRemoved(report.NodeId) ? $"Node '{report.Name}' was removed from its cluster."
        : report.MembersVersion > raft.MembersVersion ? peers.Mismatch(report)
        : peers.Rejection(report);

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

    private Task<bool> ConfirmsSettledRemovalAsync(PeerLink link)
    {
        // A node that is still joining is not listed either. The list remembers only the most recent removals.
        var wasListed = IsListed || raft.IsRemoved(self.NodeId);
        return ConfirmsRemovalAsync(link, found => found.IsListSettled && (found.IsRemoved || wasListed));
    }

    // Checks the cluster ID too, because a node of another cluster may have taken over the member's address.
    private async Task<bool> ConfirmsRemovalAsync(PeerLink link, Func<FindMemberResponse, bool> isFinal)
    {
        using var limit = new CallTimeout(Timeout, node.Time, CancellationToken.None);
        try
        {
            var found = await new PeerService.PeerServiceClient(link.Invoker).FindMemberAsync(
                new FindMemberRequest { NodeId = self.NodeId }, cancellationToken: limit.Token);
            return found.ClusterId == peers.ClusterId()?.ToString()
                && !found.IsListed && found.MembersVersion >= raft.MembersVersion && isFinal(found);
        }
        catch (RpcException)
        {
            return false;
        }
    }

    // Resumes candidacy on a local timer, because the node that requested the suspension may have crashed.
    private async Task ResumeCandidacyAsync(TimeSpan after)
    {
        await Task.Delay(after, node.Time);
        try
        {
            await raft.ResumeCandidacyAsync(CancellationToken.None);
        }
        catch (ObjectDisposedException)
        {
            // The node has shut down in the meantime.
        }
    }
}
