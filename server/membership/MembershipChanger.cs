using Grpc.Core;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Leader;
using Sched.Raft;
using Sched.Server.Peers;
using Sched.Server.Settings;
using Sched.V1;

namespace Sched.Server.Membership;

/// <summary>
/// Adds and removes members, one at a time, on the leader. A new node becomes a member only once it has caught up, so
/// the caller of an interrupted change can retry it with the next leader.
/// </summary>
internal sealed partial class MembershipChanger(
    LocalNode node, LeaderRuntime runtime, PeerTable peers, IClusterLog raft, NodeReportBuilder reports,
    LeadershipTransfer leadershipTransfer) : IAsyncDisposable
{
    // When checking whether a removal would lose quorum, a member that lags by more than this many entries counts as
    // unavailable.
    private const long MaxMemberLagEntries = 10_000;

    // How long to wait for a member that may be starting or overloaded. It must stay below the 5 s client timeout.
    private static readonly TimeSpan SlowMemberTimeout = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan PeerCallTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan NodeStartTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);

    // A member whose disk has not completed a write for longer than this does not count toward the remaining quorum.
    private static readonly TimeSpan MaxDiskUnresponsiveTime = TimeSpan.FromSeconds(2);

    // How long a new node may receive nothing. It is long because a node reports no progress while it loads a
    // checkpoint.
    private static readonly TimeSpan JoinProgressTimeout = TimeSpan.FromMinutes(5);

    private readonly ILogger _logger = node.Loggers.CreateLogger<MembershipChanger>();
    private readonly CancellationTokenSource _stopping = new();

    // The progress of the latest request to add a node. Used only on the node's scheduler.
    private JoinProgress? _joinProgress;
    private string? _leavingMemberName;

    // The latest replacement by a node of another name that was requested before that node was a member.
    private (string Name, string ReplacedNodeId)? _pendingReplacement;

    /// <summary>The name of the node that is being added; null if there is none. Use this on the scheduler.</summary>
    public string? JoiningMemberName =>
        _joinProgress is { Completion.IsCompleted: false } joining ? joining.Member.Name : null;

    private string? ChangingMemberName => JoiningMemberName ?? _leavingMemberName;

    /// <summary>The nodes that are waiting to become members, except for recently removed ones.</summary>
    public IEnumerable<WaitingNodes.Entry> NodesWaitingToJoin =>
        peers.NodesWaitingToJoin.Where(waiting => !raft.IsNodeRemoved(waiting.Address.NodeId));

    /// <summary>
    /// Like <see cref="AddMemberAsync"/>, at the address that the waiting node of this name has reported.
    /// </summary>
    public async Task<MemberChange> AddWaitingNodeAsync(
        string name, string replaces, string caller, CancellationToken token)
    {
        var known = await FindMemberAsync(name, token);
        ValidateAndRecordReplacement(name, replaces, isListed: known is not null);
        if (JoiningMemberName == name)
        {
            return _joinProgress!.ToMessage();
        }

        if (known is null || !await IsMemberRunningAsync(known))
        {
            var waiting = NodesWaitingToJoin.FirstOrDefault(waiting => waiting.Address.Name == name)?.Address;
            if (known is null || replaces == name)
            {
                var address = waiting ?? throw ApiErrors.NodeNotWaitingToJoin(name).ToException();
                return await AddMemberAsync(address with { NodeId = "" }, replaces, caller, token);
            }

            // A newly added member briefly has no known node ID, and so does not count as running.
            ApiErrors.ThrowIf(waiting is not null ? ApiErrors.MemberDataLost(name)
                : known.NodeId.Length > 0 ? ApiErrors.MemberIsDown(name)
                : null);
        }

        return new MemberChange { IsDone = await HasQuorumAdoptedListAsync() };
    }

    /// <summary>Starts to add a node, or returns the progress. Call this on the scheduler.</summary>
    /// <param name="member">The node.</param>
    /// <param name="replaces">
    /// The name of a member to remove first if it has the node's name or address; empty for none.
    /// </param>
    /// <param name="caller">The caller, for the audit log.</param>
    /// <param name="token">Cancels the wait.</param>
    public async Task<MemberChange> AddMemberAsync(
        MemberAddress member, string replaces, string caller, CancellationToken token)
    {
        var known = await FindMemberAsync(member.Name, token);
        ValidateAndRecordReplacement(member.Name, replaces, isListed: known is not null);
        if (known is not null
            && (replaces != known.Name || (known with { NodeId = "" } == member && await IsMemberRunningAsync(known))))
        {
            await ThrowIfMemberDiffersAsync(known, member);

            // Report the change as done only once a majority uses the new member list. Until then, a crash of this node
            // could leave the others without a quorum under the old list.
            return new MemberChange { IsDone = await HasQuorumAdoptedListAsync() };
        }

        if (_joinProgress is { Completion.IsCompleted: true } last)
        {
            _joinProgress = null;
            if (last.Member == member && last.Completion.IsFaulted)
            {
                // Rethrow the previous attempt's error once. The next request starts a new attempt.
                await last.Completion;
            }
        }

        if (_joinProgress?.Member != member && ChangingMemberName is { } other)
        {
            throw ApiErrors.MembershipChangeInProgress(other).ToException();
        }

        _joinProgress ??= StartJoin(member, replaces, caller);
        return _joinProgress.ToMessage();
    }

    /// <summary>
    /// Removes a member, provided that the remaining members keep a quorum. Call this on the scheduler.
    /// </summary>
    public async Task<MemberChange> RemoveMemberAsync(string name, string caller, CancellationToken token)
    {
        await runtime.ReadBarrierAsync(token);
        var member = raft.Members.FirstOrDefault(member => member.Name == name)
            ?? throw ApiErrors.MemberNotFound(name).ToException();
        if (ChangingMemberName is { } other)
        {
            throw ApiErrors.MembershipChangeInProgress(other).ToException();
        }

        // The removal continues even if the caller cancels the request.
        await RunRemovalAsync(member, caller).WaitAsync(token);
        return new MemberChange { IsDone = true };
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await (_joinProgress?.Completion ?? Task.CompletedTask).ContinueWith(static _ => { }, TaskScheduler.Default);
        _stopping.Dispose();
    }

    private async Task<MemberAddress?> FindMemberAsync(string name, CancellationToken token)
    {
        await runtime.ReadBarrierAsync(token);
        return peers.Members.FirstOrDefault(known => known.Name == name);
    }

    // Rejects the replacement of one member by another, which would only shrink the cluster. The exception is a repeat
    // of the request that added the second member.
    private void ValidateAndRecordReplacement(string name, string replaces, bool isListed)
    {
        if (replaces == name || raft.Members.FirstOrDefault(member => member.Name == replaces) is not { } replaced)
        {
            return;
        }

        if (!isListed)
        {
            _pendingReplacement = (name, replaced.NodeId);
        }
        else if (_pendingReplacement != (name, replaced.NodeId))
        {
            throw ApiErrors.ReplacementIsMember(name, replaces).ToException();
        }
    }

    // Whether the member responds at its address with the data directory that it was added with.
    private async Task<bool> IsMemberRunningAsync(MemberAddress known) =>
        peers.FindLink(known.Name) is not { } link
        || (await link.IdentifyNodeAsync(PeerCallTimeout, _stopping.Token))?.NodeId == known.NodeId;

    // Throws unless the request matches the existing member exactly. Adding the same member again is allowed, because
    // the first response may have been lost. A node with a new data directory does not match: it has lost its votes and
    // log, and must be replaced.
    private async Task ThrowIfMemberDiffersAsync(MemberAddress known, MemberAddress member)
    {
        if (known with { NodeId = "" } != member)
        {
            throw ApiErrors.MemberExists(known.Name, $"{known.RaftEndPoint}").ToException();
        }

        // A newly added member briefly has no known node ID.
        if (known.NodeId.Length > 0
            && peers.FindLink(member.Name) is { } link
            && await link.IdentifyNodeAsync(SlowMemberTimeout, _stopping.Token) is { } found
            && found.NodeId != known.NodeId)
        {
            throw ApiErrors.MemberDataLost(member.Name).ToException();
        }
    }

    private async Task ThrowIfQuorumAtRiskAsync(string leaving)
    {
        var start = node.Time.GetTimestamp();
        while (true)
        {
            var staying = peers.Members.Where(member => member.Name != leaving).ToArray();
            var unreachable = await FindUnreachableMembersAsync(staying);
            if (staying.Length - unreachable.Length > staying.Length / 2)
            {
                return;
            }

            if (node.Time.GetElapsedTime(start) >= SlowMemberTimeout - PeerCallTimeout)
            {
                throw ApiErrors.WouldLoseQuorum(leaving, staying.Length, unreachable).ToException();
            }

            // Retry, because a newly added member does not respond until it has received the new member list.
            await Task.Delay(RetryDelay, node.Time, _stopping.Token);
        }
    }

    private async Task<string[]> FindUnreachableMembersAsync(MemberAddress[] members)
    {
        var links = members.Select(member => peers.FindLink(member.Name)).OfType<PeerLink>().ToArray();
        var responses = await Task.WhenAll(links.Select(ExchangeReportsAsync));
        return [.. links.Zip(responses).Where(pair => !CanMemberAcceptEntries(pair.Second))
            .Select(it => it.First.Member.Name)];
    }

    // A degraded member still sends reports, and its log is not behind yet, but it acknowledges no new entries.
    private bool CanMemberAcceptEntries(NodeReport? report) => report is { IsOutOfSpace: false, FailedEntry: null }
        && report.DiskSilentMs <= MaxDiskUnresponsiveTime.TotalMilliseconds
        && report.LastIndex >= raft.LastIndex - MaxMemberLagEntries;

    private Task<NodeReport?> ExchangeReportsAsync(PeerLink link) =>
        link.ExchangeReportsAsync(reports.Build(), PeerCallTimeout, _stopping.Token);

    private JoinProgress StartJoin(MemberAddress member, string replaces, string caller)
    {
        Log.Adding(_logger, member.Name);
        var outgoing = raft.Members.FirstOrDefault(old => old.Name == replaces
            && (old.Name == member.Name
                || old.RaftEndPoint.Equals(member.RaftEndPoint)
                || old.PeerEndPoint.Equals(member.PeerEndPoint)));
        var joining = new JoinProgress(member);
        joining.Completion = RunAsync();
        return joining;

        async Task RunAsync()
        {
            try
            {
                await RunJoinAsync(joining, outgoing, caller);
            }
            finally
            {
                peers.JoiningNode = null;
            }
        }
    }

    // The outgoing member is removed only after the new node has been admitted and checked. The admission is on the new
    // node's disk, so the next leader can tell that an interrupted replacement is unfinished.
    private async Task RunJoinAsync(JoinProgress joining, ClusterMember? outgoing, string caller)
    {
        var member = joining.Member;
        using var link = peers.OpenLink(member);
        var client = new PeerService.PeerServiceClient(link.Invoker);
        var request = new AdmitRequest
        {
            Cluster = node.Settings.ClusterName,
            ClusterId = peers.GetClusterId()!.Value.ToString(),
            Name = member.Name,
            RaftAddress = member.RaftEndPoint.ToString(),
        };
        var lastSeenAt = node.Time.GetTimestamp();

        // Stop if another leader has added the node in the meantime. It may have lost its data directory since, and
        // admitting it again could let it vote twice in one term.
        while (await FindMemberAsync(member.Name, _stopping.Token) is not { } known || known.NodeId == outgoing?.NodeId)
        {
            var report = await SendAdmitRequestAsync(client, request);
            if (report is not null)
            {
                ThrowIfIdInUse(report.NodeId, member.Name);
                ThrowIfVersionTooOld(report, member.Name);
                await RemoveReplacedMemberAsync(outgoing, report, caller);
                peers.JoiningNode = member with { NodeId = report.NodeId };
                lastSeenAt = node.Time.GetTimestamp();
                RecordJoinProgress(joining, report);
                if (report.TotalFetchBytes == 0 && await TryAddToRaftAsync(member, report.NodeId))
                {
                    Log.Added(_logger, member.Name);
                    await runtime.ProposeAsync(
                        caller, new RecordAuditEvent(Engine.AuditAction.AddMember, member.Name));
                    return;
                }
            }
            else if (node.Time.GetElapsedTime(lastSeenAt) > NodeStartTimeout)
            {
                throw ApiErrors.CannotJoin(
                    member.Name, $"no node is reachable at {member.PeerEndPoint}. Start it, and check its address")
                        .ToException();
            }

            await Task.Delay(RetryDelay, node.Time, _stopping.Token);
        }
    }

    // Gives up on a node that responds but receives nothing, because it would block all other membership changes.
    private void RecordJoinProgress(JoinProgress joining, NodeReport report)
    {
        var position = (report.FetchedBytes, report.LastIndex, report.AppliedIndex);
        (joining.FetchedBytes, joining.TotalFetchBytes) = (report.FetchedBytes, report.TotalFetchBytes);
        if (joining.LastReportedProgress != position)
        {
            (joining.LastReportedProgress, joining.LastProgressAt) = (position, node.Time.GetTimestamp());
        }
        else if (node.Time.GetElapsedTime(joining.LastProgressAt) > JoinProgressTimeout)
        {
            throw ApiErrors.CannotJoin(
                joining.Member.Name,
                $"it has made no progress for {JoinProgressTimeout.TotalMinutes} minutes. Check its log, and that the "
                    + $"leader can reach its Raft port, {joining.Member.RaftEndPoint}. Then add it again")
                .ToException();
        }
    }

    private async Task RemoveReplacedMemberAsync(ClusterMember? outgoing, NodeReport incoming, string caller)
    {
        if (outgoing is null || raft.Members.All(member => member.NodeId != outgoing.NodeId))
        {
            return;
        }

        ApiErrors.ThrowIf(incoming.NodeId == outgoing.NodeId
            ? ApiErrors.CannotJoin(incoming.Name, "it is the member to be replaced. Empty its directory first")
            : null);
        await RemoveFromRaftAsync(outgoing, caller);
        await NotifyRemovedAsync(outgoing);
    }

    // A node with another member's ID would be mistaken for that member and removed along with it.
    private void ThrowIfIdInUse(string nodeId, string name)
    {
        if (raft.IsNodeRemoved(nodeId) || raft.Members.Any(member => member.NodeId == nodeId && member.Name != name))
        {
            throw ApiErrors.CannotJoin(
                name, $"its node ID, {nodeId}, belongs to another member or to a removed one. Stop it, empty its "
                    + "directory, and start it again").ToException();
        }
    }

    // Rejects a node whose version does not support the cluster's feature level. Such a node would exit on its first
    // log entry but still count toward the quorum.
    private void ThrowIfVersionTooOld(NodeReport report, string name)
    {
        if (report.NewestFeatureLevel < runtime.FeatureLevel)
        {
            throw ApiErrors.CannotJoin(
                name,
                $"its version, {report.Version}, supports feature levels up to {report.NewestFeatureLevel}, and the "
                    + $"cluster has level {runtime.FeatureLevel}. Install the same version as the others, and add it "
                    + "again")
                .ToException();
        }
    }

    private async Task<NodeReport?> SendAdmitRequestAsync(PeerService.PeerServiceClient client, AdmitRequest request)
    {
        using var timeout = new CallTimeout(NodeStartTimeout, node.Time, _stopping.Token);
        try
        {
            return await client.AdmitAsync(request, cancellationToken: timeout.Token);
        }
        catch (RpcException e)
            when (e.StatusCode is StatusCode.Unavailable or StatusCode.Cancelled or StatusCode.PermissionDenied)
        {
            // A new node denies the request until the members in its settings have told it of this leader.
            return null;
        }
    }

    private async Task<bool> TryAddToRaftAsync(MemberAddress member, string nodeId)
    {
        try
        {
            return await raft.AddMemberAsync(member.ToMember(nodeId), _stopping.Token);
        }
        catch (Exception e) when (e is not (NotLeaderException or OperationCanceledException))
        {
            // This is expected while the new node is catching up, because it rejects the Raft snapshot until it has
            // downloaded the checkpoint files.
            Log.NotAddedYet(_logger, member.Name, e.Message);
            return false;
        }
    }

    private async Task RunRemovalAsync(ClusterMember member, string caller)
    {
        _leavingMemberName = member.Name;
        try
        {
            await RemoveFromRaftAsync(member, caller);
        }
        finally
        {
            _leavingMemberName = null;
        }

        await NotifyRemovedAsync(member);
    }

    private async Task RemoveFromRaftAsync(ClusterMember member, string caller)
    {
        await ThrowIfQuorumAtRiskAsync(member.Name);
        if (member.Name == node.Settings.Name)
        {
            // Transfer leadership and let the new leader remove this node. A leader that removed itself would leave the
            // cluster leaderless until the next election.
            await leadershipTransfer.TransferAsync(null, _stopping.Token);
            throw ApiErrors.NoLeader().ToException();
        }

        // Write the audit event before the removal. If it were written afterwards and failed, the caller's retry would
        // get a member-not-found error.
        await runtime.ProposeAsync(caller, new RecordAuditEvent(Engine.AuditAction.RemoveMember, member.Name));
        if (!await raft.RemoveMemberAsync(member, _stopping.Token))
        {
            throw ApiErrors.CommitUnknown().ToException();
        }

        Log.Removed(_logger, member.Name);
    }

    // Notifies the removed node, which would otherwise wait for a leader forever. An unreachable node learns of its
    // removal when a member rejects it.
    private async Task NotifyRemovedAsync(ClusterMember member)
    {
        using var link = peers.OpenLink(MemberAddress.From(member));
        try
        {
            await WaitForQuorumToAdoptListAsync(member);
            using var timeout = new CallTimeout(PeerCallTimeout, node.Time, CancellationToken.None);
            await new PeerService.PeerServiceClient(link.Invoker).NotifyRemovedAsync(
                new NotifyRemovedRequest { NodeId = member.NodeId }, cancellationToken: timeout.Token);
        }
        catch (RpcException e)
        {
            Log.NotifyFailed(_logger, member.Name, e.Status.Detail);
        }
    }

    // Waits until a majority uses the new member list. Before that, if this node crashed, members with the old list
    // might need the removed node's vote to elect a leader.
    private async Task WaitForQuorumToAdoptListAsync(ClusterMember removed)
    {
        while (raft.Members.Any(member => member.NodeId == removed.NodeId) || !await HasQuorumAdoptedListAsync())
        {
            await Task.Delay(RetryDelay, node.Time, _stopping.Token);
        }
    }

    private async Task<bool> HasQuorumAdoptedListAsync()
    {
        var version = raft.MembersVersion;
        var members = peers.Members;
        var others = members.Select(member => peers.FindLink(member.Name)).OfType<PeerLink>();
        var responses = await Task.WhenAll(others.Select(ExchangeReportsAsync));
        return 1 + responses.Count(report => report?.MembersVersion >= version) > members.Count / 2;
    }

    /// <summary>The progress of a node that is being added.</summary>
    private sealed class JoinProgress(MemberAddress member)
    {
        public MemberAddress Member => member;

        public Task Completion { get; set; } = Task.CompletedTask;

        public long FetchedBytes { get; set; }

        public long TotalFetchBytes { get; set; }

        /// <summary>How far the node had got at its last report; null before the first one.</summary>
        public (long FetchedBytes, long LastIndex, long AppliedIndex)? LastReportedProgress { get; set; }

        /// <summary>The timestamp of the last change of <see cref="LastReportedProgress"/>.</summary>
        public long LastProgressAt { get; set; }

        public MemberChange ToMessage() => new() { Bytes = FetchedBytes, TotalBytes = TotalFetchBytes };
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Information, "Node {Name} is now a member.")]
        public static partial void Added(ILogger logger, string name);

        [LoggerMessage(2, LogLevel.Information, "Node {Name} is no longer a member.")]
        public static partial void Removed(ILogger logger, string name);

        [LoggerMessage(3, LogLevel.Warning, "Node {Name} was removed but could not be notified: {Why}")]
        public static partial void NotifyFailed(ILogger logger, string name, string why);

        [LoggerMessage(5, LogLevel.Information, "Node {Name} is being added.")]
        public static partial void Adding(ILogger logger, string name);

        [LoggerMessage(4, LogLevel.Debug, "Node {Name} cannot become a member yet: {Why}")]
        public static partial void NotAddedYet(ILogger logger, string name, string why);
    }
}
