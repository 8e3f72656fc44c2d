using System.Security.Cryptography;
using System.Text;
using Grpc.Core;
using Sched.Engine;
using Sched.Raft;
using Sched.Server.Peers;
using Sched.Server.Platform;
using Sched.Server.Settings;
using Sched.Server.Storage;
using Sched.V1;

namespace Sched.Server.Membership;

/// <summary>
/// Decides at startup whether this node can participate in its cluster. An existing member checks that its peers still
/// belong to the same cluster. A node with an empty data directory can bootstrap a new cluster, but only together with
/// all other members, and only if they are empty too. Otherwise it waits to be added, because a member that has lost
/// its disk must not vote. A node that has found a cluster records that, and never bootstraps another one.
/// </summary>
internal sealed partial class Bootstrapper(
    LocalNode node, NodeStatus status, DataDirectory directory, RaftNode raft, PeerTable peers,
    NodeReportBuilder reports, MemberDiscovery discovery, DuplicateNodeDetector duplicates) : IDisposable
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan FormationPollInterval = TimeSpan.FromMilliseconds(200);

    // How long to wait for a member's report. It is generous so that a slow member is not mistaken for an unreachable
    // one. Unreachable members fail sooner, at the one-second connect timeout.
    private static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(10);

    private readonly ILogger _logger = node.Loggers.CreateLogger<Bootstrapper>();
    private readonly SemaphoreSlim _joinLock = new(1, 1);
    private string _lastLoggedMissingMembers = "";

    // True if a leader has asked this node to join while it was offering to form a cluster.
    private volatile bool _isInvitedToJoin;

    /// <summary>Tells the other nodes about this node until it is a member.</summary>
    public required NodeAnnouncer Announcer { get; init; }

    public required OldClusterDetector OldClusterDetector { get; init; }

    // Only this node may initialize a cluster, so that two simultaneous requests cannot create two clusters.
    private string FirstMemberName => GetConfiguredMemberNames(node.Settings).First();

    public void Dispose() => _joinLock.Dispose();

    /// <summary>The members from the settings, in the same order on all nodes.</summary>
    public static IEnumerable<string> GetConfiguredMemberNames(NodeSettings settings) =>
        settings.Members.Select(member => member.Name).Order(StringComparer.Ordinal);

    /// <summary>
    /// Returns true if this node should start Raft, or false if it must wait to be added to a cluster.
    /// </summary>
    /// <exception cref="DataDirectoryException">This node must not start.</exception>
    public async Task<bool> TryEnterClusterAtStartupAsync(CancellationToken stopping)
    {
        if (directory.ClusterId is { } clusterId)
        {
            await ResumeMembershipAsync(clusterId, stopping);
            return true;
        }

        if (node.Settings.Bootstrap && !directory.HasFoundCluster && await TryFormClusterAsync(stopping))
        {
            return true;
        }

        if (node.Settings.JoinAddress is null)
        {
            var next = directory.HasFoundCluster
                ? "It has found an existing cluster. To create a new one, stop all nodes and empty their directories"
                : $"To create a new cluster instead, run 'schedctl cluster init' on node '{FirstMemberName}'";

            // A node whose settings name no other member cannot announce itself, so the commands need its address.
            var own = node.Settings.LocalAddress;
            var target = node.Settings.Members.Count == 1
                ? $"{own.Name}={own.RaftEndPoint}:{own.PeerEndPoint.Port}"
                : own.Name;
            Log.WaitingToJoin(_logger, directory.Path, target, $"{own.Name} {target}", next);
        }

        status.IsWaitingToJoin = true;
        return false;
    }

    /// <summary>Joins a cluster at its leader's request. Does nothing if this node has already joined.</summary>
    /// <param name="request">The cluster, and the expected name and address of this node.</param>
    /// <param name="start">Starts the log.</param>
    public async Task JoinAsync(AdmitRequest request, Func<Task> start)
    {
        var clusterId = Guid.Parse(request.ClusterId);
        if (GetJoinRejectionReason(request, clusterId) is null)
        {
            _isInvitedToJoin = true;
        }

        await EnterClusterAsync(
            () => GetJoinRejectionReason(request, clusterId) is { } reason
                ? ApiErrors.CannotJoin(request.Name, reason)
                : null,
            () => JoinCluster(clusterId),
            start);
    }

    /// <summary>
    /// Bootstraps a single-node cluster, if all other configured members are empty and waiting to be added. Returns
    /// false if this node already belongs to a cluster.
    /// </summary>
    /// <param name="start">Starts the log.</param>
    public async Task<bool> InitializeClusterAsync(Func<Task> start)
    {
        var unconfirmed = await discovery.FindNonWaitingMembersAsync();
        return await EnterClusterAsync(
            () => GetInitRejectionReason(unconfirmed) is { } reason
                ? ApiErrors.CannotInitializeCluster(node.Settings.Name, reason)
                : null,
            () => FormCluster([node.Settings.LocalAddress.ToMember(directory.NodeId)]),
            start);
    }

    /// <summary>
    /// Warns about configured members that are not in the cluster. The member list in the Raft log is authoritative, so
    /// editing the configuration does not change the membership. The settings may list only some members.
    /// </summary>
    public void WarnIfMembersDiffer()
    {
        var configured = GetConfiguredMemberNames(node.Settings).ToArray();
        var known = raft.Members.Select(static member => member.Name).ToArray();
        if (configured.Except(known).Any())
        {
            Log.MembersDiffer(_logger, string.Join(", ", configured), string.Join(", ", known));
        }
    }

    // Takes a waiting node into a cluster, unless it is in one already. The check runs under the lock, so that two
    // clusters cannot both admit this node.
    private async Task<bool> EnterClusterAsync(Func<ApiError?> check, Action enter, Func<Task> start)
    {
        await _joinLock.WaitAsync();
        try
        {
            ApiErrors.ThrowIf(check());
            if (directory.ClusterId is not null)
            {
                return false;
            }

            if (!status.IsWaitingToJoin)
            {
                // Startup has not decided yet that this node waits. The caller retries.
                throw ApiErrors.WaitingToJoin(node.Settings.Name).ToException();
            }

            enter();
            await start();
            status.IsWaitingToJoin = false;
            return true;
        }
        finally
        {
            _joinLock.Release();
        }
    }

    private async Task ResumeMembershipAsync(Guid clusterId, CancellationToken stopping)
    {
        if (node.Settings is { Bootstrap: true, IsDev: false, Members.Count: 1 })
        {
            Log.AlreadyBootstrapped(_logger, clusterId);
        }

        if (directory.IsBootstrapPending)
        {
            ThrowIfClockIsUnset(node.Time.GetUtcNow());
            await WaitForOldClusterToStopAsync(stopping);
            raft.FormCluster([node.Settings.LocalAddress.ToMember(directory.NodeId)]);
            directory.MarkBootstrapped();
        }

        // Skip the peer check for a node that is still joining: it is not in the member list yet, so the peers would
        // reject it.
        if (raft.Members.FirstOrDefault(member => member.NodeId == directory.NodeId) is { } own)
        {
            ThrowIfAddressesMissing(own);
            await RejoinAsync(own, stopping);
        }
    }

    private async Task WaitForOldClusterToStopAsync(CancellationToken stopping)
    {
        while (await OldClusterDetector.FindRunningNodeAsync(waitsForSlowNodes: true, stopping) is { } old)
        {
            if (status.BlockingOldMemberName != old.Name)
            {
                status.BlockingOldMemberName = old.Name;
                Log.OldClusterRunning(_logger, old.Name, $"{old.PeerEndPoint}");

                // Otherwise 'systemctl start' would hang without a word. Requests now return the reason.
                ServiceManager.NotifyReady();
            }

            await Task.Delay(RetryDelay, node.Time, stopping);
        }

        status.BlockingOldMemberName = null;
    }

    private string? GetInitRejectionReason(string[] unconfirmed) =>
        directory.ClusterId is not null ? null
        : node.Settings.JoinAddress is not null ? $"it is configured to join one. Remove --{SettingKeys.Join}"
        : directory.HasFoundCluster || Announcer.HasFoundCluster
            ? "it has found an existing cluster. Add it to that cluster, or stop that cluster and empty this node's "
                + "directory"
        : node.Settings.Name != FirstMemberName
            ? $"only the first member by name can. Run the command on '{FirstMemberName}'"
        : unconfirmed.Length > 0
            ? $"these members are unreachable or not empty: {string.Join(", ", unconfirmed)}. They may have a "
                + "cluster's data. Start them, and try again"
        : IsClockUnset(node.Time.GetUtcNow()) ? "its clock is not set. Set it, for example with NTP"
        : null;

    private string? GetJoinRejectionReason(AdmitRequest request, Guid clusterId)
    {
        var settings = node.Settings;
        if (request.Cluster != settings.ClusterName || request.Name != settings.Name
            || request.RaftAddress != settings.RaftEndPoint.ToString())
        {
            return $"the node at its address is '{settings.Name}' of cluster '{settings.ClusterName}', whose raft "
                + $"address is {settings.RaftEndPoint}. Check name and addresses";
        }

        return directory.ClusterId is { } own && own != clusterId
            ? $"it already belongs to cluster {own}. Stop it, empty its directory '{directory.Path}', and start it"
            : null;
    }

    // Refuses to start a new cluster with an implausible clock, because the epoch is derived from it and cluster time
    // has a range of only 34 years.
    private static void ThrowIfClockIsUnset(DateTimeOffset now)
    {
        if (IsClockUnset(now))
        {
            throw new InvalidDataException(
                $"This machine's clock shows {now:yyyy-MM-dd}. A new cluster would count its "
                + "time from that day. Set the clock, for example with NTP, and start this node again.");
        }
    }

    private static bool IsClockUnset(DateTimeOffset now) => now.Year is < 2026 or > 2100;

    // Throws if a member of a multi-node cluster starts with single-node settings, because its peers could not reach
    // it.
    private void ThrowIfAddressesMissing(ClusterMember own)
    {
        if (node.Settings.IsSingleNode && raft.Members.Count > 1
            && !own.RaftEndPoint.Equals(node.Settings.RaftEndPoint))
        {
            throw new DataDirectoryException(
                $"This node belongs to a cluster of {raft.Members.Count} nodes, but its peer addresses "
                + $"are not configured. Set --{SettingKeys.RaftListener} and --{SettingKeys.PeerListener}; they "
                + $"were {own.RaftEndPoint} and {own.PeerEndPoint}.");
        }
    }

    // Waits until no other process is using this node's ID, because two processes with one ID could vote twice. Then
    // records this node's current address.
    private async Task RejoinAsync(ClusterMember own, CancellationToken stopping)
    {
        while (await FindDuplicateAsync(own, stopping) is { } duplicate)
        {
            if (!status.IsBlockedByDuplicateNode)
            {
                status.IsBlockedByDuplicateNode = true;
                Log.DuplicateFound(_logger, duplicate);
            }

            await Task.Delay(RetryDelay, node.Time, stopping);
        }

        status.IsBlockedByDuplicateNode = false;
        await raft.UpdateMemberAddressAsync(node.Settings.LocalAddress.ToMember(directory.NodeId));
    }

    private async Task<string?> FindDuplicateAsync(ClusterMember own, CancellationToken stopping)
    {
        var errors = await Task.WhenAll(peers.PeerLinks.Select(link => FindDuplicateAsync(link, stopping)));
        return errors.FirstOrDefault(static error => error is not null)
            ?? await duplicates.FindDuplicateOfSelfAsync(own, stopping);
    }

    private async Task<string?> FindDuplicateAsync(PeerLink link, CancellationToken stopping)
    {
        try
        {
            // If the member has moved, retry at its new address.
            if (!await IsMemberRespondingAsync(link, stopping)
                && await discovery.TryRelocateMemberAsync(link, stopping)
                && peers.FindLink(link.Member.Name) is { } found)
            {
                await ExchangeReportsAsync(found, stopping);
            }

            return null;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.AlreadyExists)
        {
            return e.Status.Detail;
        }
    }

    private async Task<bool> IsMemberRespondingAsync(PeerLink link, CancellationToken stopping)
    {
        try
        {
            return await ExchangeReportsAsync(link, stopping) is not null;
        }
        catch (DataDirectoryException)
        {
            // Another node may now have the member's old address, so rethrow only if the rejection came from the member
            // itself.
            if ((await discovery.ProbeAddressAsync(link.Member, stopping)).Node?.NodeId == link.Member.NodeId)
            {
                throw;
            }

            return false;
        }
    }

    // Returns false if a cluster exists without this node.
    private async Task<bool> TryFormClusterAsync(CancellationToken stopping)
    {
        ThrowIfClockIsUnset(node.Time.GetUtcNow());
        using var timer = new PeriodicTimer(FormationPollInterval);
        status.IsFormingCluster = true;
        while (true)
        {
            // Use only the responses of one round, because a node may have lost its disk since an earlier one. A
            // response under another name comes from an outdated DNS record, and counts as no response.
            var responses = Array.ConvertAll(
                await Announcer.AnnounceOnceAsync(stopping),
                static it => it.Report?.Name == it.Address.Name ? it : it with { Report = null });
            var formed = responses.Select(static it => it.Report)
                .Where(static report => NodeAnnouncer.GetReportedMembers(report).Count > 0).ToArray();
            if (Array.Find(formed, IsThisNodeInReportedMembers) is { } existing)
            {
                CompleteBootstrap(existing);
                return true;
            }

            if (formed.Length > 0 || _isInvitedToJoin)
            {
                status.IsFormingCluster = false;
                directory.RecordFoundCluster();
                return false;
            }

            if (AreAllMembersForming(responses))
            {
                FormCluster(
                [
                    node.Settings.LocalAddress.ToMember(directory.NodeId),
                    .. responses.Select(static it => it.Address.ToMember(it.Report!.NodeId)),
                ]);
                return true;
            }

            await timer.WaitForNextTickAsync(stopping);
        }
    }

    private bool IsThisNodeInReportedMembers(NodeReport? report) =>
        NodeAnnouncer.GetReportedMembers(report).Any(member => member.NodeId == directory.NodeId);

    // Completes a bootstrap that other members have finished first. They list this node's ID, so this is the directory
    // that they formed the cluster with, and it has not voted yet.
    private void CompleteBootstrap(NodeReport report)
    {
        var (members, clusterId) = (NodeAnnouncer.GetReportedMembers(report), Guid.Parse(report.ClusterId));
        var own = node.Settings.LocalAddress.ToMember(directory.NodeId);
        if (DeriveClusterId(members) == clusterId)
        {
            FormCluster([.. members.Select(member => member.NodeId == own.NodeId ? own : member)]);
        }
        else
        {
            // The members have changed since, so their list is in the log.
            JoinCluster(clusterId);
        }
    }

    // Writes the cluster ID last, so that a node that is killed between the two steps bootstraps again. That is safe
    // because it has not voted yet.
    private void FormCluster(ClusterMember[] members)
    {
        var clusterId = DeriveClusterId(members);
        raft.FormCluster(members);
        directory.RecordClusterId(clusterId);
        Log.Formed(_logger, clusterId, string.Join(", ", raft.Members.Select(static member => member.Name)));
    }

    // Writes the cluster ID last, so that a node that is killed between the two steps restarts as a non-member.
    private void JoinCluster(Guid clusterId)
    {
        raft.PrepareToJoin();
        directory.RecordClusterId(clusterId);
        Log.Joining(_logger, clusterId);
    }

    private bool AreAllMembersForming(NodeAnnouncer.Response[] responses)
    {
        if (Array.Find(responses, static it => it.Rejection is not null) is { } rejected)
        {
            throw new DataDirectoryException($"{rejected.Rejection} Node '{node.Settings.Name}' cannot start.");
        }

        var others = responses.Where(static it => it.Report is not { Forming: true });
        var missing = string.Join(", ", others.Select(static it => it.Address.Name));
        if (missing.Length > 0 && missing != _lastLoggedMissingMembers)
        {
            Log.Waiting(_logger, missing);
        }

        _lastLoggedMissingMembers = missing;
        if (missing.Length > 0)
        {
            return false;
        }

        // Compare the settings only now. While a member is missing, it may belong to a cluster that is being resized,
        // in which case the lists of its empty nodes may differ.
        Array.ForEach(responses, it => ThrowIfSettingsDiffer(it.Report!));
        return true;
    }

    private void ThrowIfSettingsDiffer(NodeReport report)
    {
        if (!report.Members.SequenceEqual(GetConfiguredMemberNames(node.Settings)))
        {
            throw new DataDirectoryException($"Node '{report.Name}' has a different member list: "
                + $"{string.Join(", ", report.Members)}. Use the same --member values on all nodes.");
        }

        if (report.NeedsTokens != node.Settings.RequiresApiTokens)
        {
            throw new DataDirectoryException($"Only one of the nodes '{report.Name}' and '{node.Settings.Name}' was "
                + $"started with --{SettingKeys.NoAuth}. Use it on all nodes or on none.");
        }
    }

    // Returns null if the member is unreachable or has a different name. The caller retries.
    private async Task<NodeReport?> ExchangeReportsAsync(PeerLink link, CancellationToken stopping)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        deadline.CancelAfter(ReportTimeout);
        try
        {
            var report = await new PeerService.PeerServiceClient(link.Invoker).ExchangeAsync(
                reports.Build(), cancellationToken: deadline.Token);
            if (peers.GetRejectionReason(report) is { } reason)
            {
                // A member that was left out of an upgrade must not keep the others from starting, unless it leads.
                var message = $"{reason} Node '{node.Settings.Name}' cannot start.";
                return !PeerTable.IsTooOld(report) ? throw new DataDirectoryException(message)
                    : report.IsLeader ? throw new UnsupportedFormatException(message)
                    : null;
            }

            link.RecordReport(report);
            return link.IsReportFromMember(report) ? report : null;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.FailedPrecondition)
        {
            throw new DataDirectoryException($"{e.Status.Detail} Node '{node.Settings.Name}' cannot start.");
        }
        catch (Exception e) when (e is RpcException { StatusCode: not StatusCode.AlreadyExists }
            or OperationCanceledException)
        {
            stopping.ThrowIfCancellationRequested();
            return null;
        }
    }

    // Every member derives the cluster ID from the same names and node IDs, so no agreement protocol is needed.
    private static Guid DeriveClusterId(IEnumerable<ClusterMember> members)
    {
        var text = string.Join('\n', members.Select(member => $"{member.Name}={member.NodeId}").Order(
            StringComparer.Ordinal));
        return new Guid(SHA256.HashData(Encoding.UTF8.GetBytes(text)).AsSpan(0, 16));
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning,
            "This node is waiting to be added to a cluster because its directory {Folder} is empty. Run "
            + "'schedctl cluster add {Name}' against a member, or 'schedctl cluster replace {Replacement}' if it was "
            + "one. {Next}.")]
        public static partial void WaitingToJoin(
            ILogger logger, string folder, string name, string replacement, string next);

        [LoggerMessage(6, LogLevel.Error, "{Copy}")]
        public static partial void DuplicateFound(ILogger logger, string copy);

        [LoggerMessage(8, LogLevel.Error,
            "This restored node does not start while {Name} at {Address} runs in another cluster, because jobs would "
            + "run in both. Stop all old nodes and empty their directories.")]
        public static partial void OldClusterRunning(ILogger logger, string name, string address);

        [LoggerMessage(5, LogLevel.Information, "Joining cluster {Id}.")]
        public static partial void Joining(ILogger logger, Guid id);

        [LoggerMessage(4, LogLevel.Warning,
            "--bootstrap has no effect, because this node already belongs to cluster {Id}. Remove it from the "
            + "settings: they name no other member, so after a disk loss this node would create an empty cluster.")]
        public static partial void AlreadyBootstrapped(ILogger logger, Guid id);

        [LoggerMessage(2, LogLevel.Information,
            "A new cluster starts once all members are running with --bootstrap. Waiting for {Missing}.")]
        public static partial void Waiting(ILogger logger, string missing);

        [LoggerMessage(3, LogLevel.Information, "Bootstrapped cluster {Id}. Its members are {Members}.")]
        public static partial void Formed(ILogger logger, Guid id, string members);

        [LoggerMessage(7, LogLevel.Warning,
            "--member lists {Told}, but the cluster's members are {Known}. The cluster's list takes precedence.")]
        public static partial void MembersDiffer(ILogger logger, string told, string known);
    }
}
