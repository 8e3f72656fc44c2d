using Grpc.Core;
using Sched.Raft;
using Sched.Server.Peers;
using Sched.Server.Settings;
using Sched.Server.Storage;
using Sched.V1;

namespace Sched.Server.Membership;

/// <summary>
/// Locates a member that is unreachable at its last address. Tries its configured address, the address that it reports,
/// and the addresses where other members see it. Only a node with the member's ID is accepted.
/// </summary>
internal sealed partial class MemberDiscovery(LocalNode node, PeerTable peers, IClusterLog raft, DiskState disk)
{
    private static readonly TimeSpan IdentifyTimeout = TimeSpan.FromSeconds(1);

    // The timeouts of successive probes. They total six seconds, to fit within the ten seconds that a starting peer
    // waits for this node's response (see Bootstrapper).
    private static readonly TimeSpan[] ProbeTimeouts = [IdentifyTimeout, 2 * IdentifyTimeout, 3 * IdentifyTimeout];

    private readonly ILogger _logger = node.Loggers.CreateLogger<MemberDiscovery>();
    private volatile IReadOnlyList<MemberAddress> _configuredMembers = node.Settings.Members;
    private volatile Task _dnsResolveTask = Task.CompletedTask;

    /// <summary>
    /// Returns the node that responds at an address within one second, or null. A busy node can take longer, so use
    /// <see cref="ProbeAddressAsync"/> for decisions that rely on a node being absent.
    /// </summary>
    public Task<NodeIdentity?> IdentifyNodeAsync(MemberAddress address, CancellationToken token) =>
        IdentifyNodeAsync(address, IdentifyTimeout, token);

    /// <summary>
    /// Identifies the node at an address, and retries after a timeout for up to six seconds in total.
    /// </summary>
    /// <returns>
    /// The node, or null. If <c>IsTimedOut</c> is true, the result is inconclusive: a node may be running there.
    /// </returns>
    public async Task<(NodeIdentity? Node, bool IsTimedOut)> ProbeAddressAsync(
        MemberAddress address, CancellationToken token)
    {
        foreach (var timeout in ProbeTimeouts)
        {
            var start = node.Time.GetTimestamp();
            var identity = await IdentifyNodeAsync(address, timeout, token);

            // Only a fast failure, such as a refused connection, shows that no node is listening. The status code
            // cannot be used, because a connect timeout is also reported as Unavailable.
            if (identity is not null || node.Time.GetElapsedTime(start) < IdentifyTimeout / 2)
            {
                return (identity, false);
            }
        }

        return (null, true);
    }

    /// <summary>Re-resolves the configured members' host names. If that is slow, returns the previous result.</summary>
    public async Task<IReadOnlyList<MemberAddress>> ResolveMembersAsync()
    {
        if (_dnsResolveTask.IsCompleted)
        {
            _dnsResolveTask = ReadAsync();
        }

        await Task.WhenAny(_dnsResolveTask, Task.Delay(IdentifyTimeout, node.Time));
        return _configuredMembers;

        async Task ReadAsync() => _configuredMembers = await node.Settings.ResolveMembersAsync();
    }

    /// <summary>Returns the other configured members that do not confirm that they are waiting to be added.</summary>
    public async Task<string[]> FindNonWaitingMembersAsync()
    {
        var names = await Task.WhenAll((await ResolveMembersAsync())
            .Where(member => member.Name != node.Settings.Name)
            .Select(async member =>
                member.IsResolved
                    && (await IdentifyNodeAsync(member, CancellationToken.None))?.PendingName == member.Name
                    ? null
                    : member.Name));
        return [.. names.OfType<string>()];
    }

    /// <summary>Probes a member's candidate addresses and switches to the one that responds.</summary>
    public async Task<bool> TryRelocateMemberAsync(PeerLink link, CancellationToken token)
    {
        var member = link.Member;
        MemberAddress[] candidates = [member, .. await FindCandidateAddressesAsync(member)];
        link.TriedAddresses = candidates;
        var responses = await Task.WhenAll(candidates.Select(address => IdentifyNodeAsync(address, token)));
        if (candidates.Zip(responses).FirstOrDefault(pair => pair.Second?.PendingName == member.Name)
            is ({ } at, { } empty))
        {
            peers.RecordWaitingNode(at with { NodeId = empty.NodeId }, isAdmitted: false);
        }

        if (candidates.Zip(responses).FirstOrDefault(pair => pair.Second?.NodeId == member.NodeId).First
            is not { } found
            || found == member)
        {
            return false;
        }

        Log.Moved(_logger, member.Name, found.PeerEndPoint.ToString(), member.PeerEndPoint.ToString());
        await SaveAddressAsync(found);
        return true;
    }

    /// <summary>
    /// Saves a member's new address. Skipped while the disk is hung, because the write would block the exchange of
    /// status reports.
    /// </summary>
    public Task SaveAddressAsync(MemberAddress address) =>
        disk.IsHung ? Task.CompletedTask : raft.UpdateMemberAddressAsync(address.ToMember(address.NodeId));

    private async Task<NodeIdentity?> IdentifyNodeAsync(
        MemberAddress address, TimeSpan timeout, CancellationToken token)
    {
        using var link = peers.OpenLink(address);
        using var deadline = new CallTimeout(timeout, node.Time, token);
        try
        {
            return await new PeerService.PeerServiceClient(link.Invoker).IdentifyAsync(
                new IdentifyRequest(), cancellationToken: deadline.Token);
        }
        catch (RpcException)
        {
            token.ThrowIfCancellationRequested();
            return null;
        }
    }

    private async Task<IEnumerable<MemberAddress>> FindCandidateAddressesAsync(MemberAddress member)
    {
        var configured = await ResolveMembersAsync();
        var reports = peers.PeerLinks.Select(static link => link.LastReport).OfType<NodeReport>().ToArray();
        return configured.Where(it => it.Name == member.Name && it.IsResolved)
            .Concat(reports.Where(report => report.NodeId == member.NodeId).Select(MemberAddress.From))
            .Concat(reports.SelectMany(static report => ClusterMember.DecodeList(report.MemberList.Span))
                .Where(it => it.NodeId == member.NodeId).Select(MemberAddress.From))
            .Select(address => address with { NodeId = member.NodeId })
            .Where(address => address != member)
            .Distinct();
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Information, "Node {Name} moved to {Now} from {Before}.")]
        public static partial void Moved(ILogger logger, string name, string now, string before);
    }
}
