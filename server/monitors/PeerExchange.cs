using System.Collections.Concurrent;
using Grpc.Core;
using Sched.Leader;
using Sched.Server.Membership;
using Sched.Server.Peers;
using Sched.Server.Platform;
using Sched.Server.Settings;
using Sched.Server.Storage;
using Sched.V1;

namespace Sched.Server.Monitors;

/// <summary>
/// Exchanges reports with every other member every two seconds. Only the requesting node measures the clock offset. An
/// unreachable member does not delay the rest.
/// </summary>
internal sealed partial class PeerExchange(
    LocalNode node, PeerTable peers, NodeReportBuilder reports, LocalMember member, MemberDiscovery discovery,
    DuplicateNodeDetector duplicates, DigestMonitor digests, NodeExit exit)
{
    // The time between exchanges. It is kept long to save CPU: an idle node uses 1.1% of a core at a one-second
    // interval, and 1.7% at 200 ms.
    private static readonly TimeSpan ExchangeInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ExchangeTimeout = TimeSpan.FromSeconds(1);

    private readonly ILogger _logger = node.Loggers.CreateLogger<PeerExchange>();
    private readonly Dictionary<PeerLink, bool> _wasReachableByPeer = [];

    // The last rejection from each member, so that it is logged only once. Members respond concurrently.
    private readonly ConcurrentDictionary<PeerLink, string> _lastRejectionByPeer = [];

    public PeriodicTask CreatePeriodicTask() => new(ExchangeInterval, ExchangeWithAllPeersAsync, _logger);

    private async Task ExchangeWithAllPeersAsync(CancellationToken token)
    {
        if (member.IsWaitingToJoin)
        {
            // Skip the exchange until this node has joined a cluster, because the peers do not know it yet.
            return;
        }

        var links = peers.PeerLinks;
        await Task.WhenAll(links.Select(link => ExchangeOrRediscoverAsync(link, token)).Append(RetireIfRemovedAsync()));
        foreach (var link in links)
        {
            TrackReachability(link);
        }

        digests.CheckForDivergence();
        duplicates.ResolveAlertIfStale();
    }

    private async Task RetireIfRemovedAsync()
    {
        if (member.IsIsolated)
        {
            await member.RetireIfRemovedAsync(await discovery.ResolveMembersAsync());
        }
    }

    private void TrackReachability(PeerLink link)
    {
        if (link.IsReachable != _wasReachableByPeer.GetValueOrDefault(link))
        {
            _wasReachableByPeer[link] = link.IsReachable;
            LogReachability(link, link.IsReachable);
        }
    }

    private void LogReachability(PeerLink link, bool isReachable)
    {
        if (isReachable)
        {
            Log.Reachable(_logger, link.Member.Name, link.Member.PeerEndPoint.ToString());
        }
        else
        {
            Log.Unreachable(_logger, link.Member.Name, link.Member.PeerEndPoint.ToString());
        }
    }

    private async Task ExchangeOrRediscoverAsync(PeerLink link, CancellationToken token)
    {
        if (!await TryExchangeReportsAsync(link, token))
        {
            await discovery.TryRelocateMemberAsync(link, token);
        }
    }

    // False if the member is unreachable at its address.
    private async Task<bool> TryExchangeReportsAsync(PeerLink link, CancellationToken token)
    {
        var client = new PeerService.PeerServiceClient(link.Invoker);
        using var timeout = new CallTimeout(ExchangeTimeout, node.Time, token);
        var sentAt = node.Time.BootTicks();
        try
        {
            var report = await client.ExchangeAsync(reports.Build(), cancellationToken: timeout.Token);
            if (PeerTable.IsTooOld(report))
            {
                RejectOldMember(link, report);
            }
            else if (peers.GetRejectionReason(report) is not null || report.Name != link.Member.Name)
            {
                Log.UnexpectedNode(
                    _logger, link.Member.PeerEndPoint.ToString(), link.Member.Name, report.Name, report.Cluster);
            }
            else if (link.IsReportFromMember(report))
            {
                link.ClockEstimator.RecordSample(sentAt, report.WallMs);
                link.RecordReport(report);
                await member.AdoptTimeAndMembersAsync(report);
                return true;
            }

            // A response with the member's name but a different node ID means that the member has lost its disk.
            // MEMBER_DATA_LOST reports that, so nothing is logged here.
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.FailedPrecondition or StatusCode.PermissionDenied)
        {
            // The members also reject a node that is still catching up to join them, which is not an error.
            if (!await member.RetireIfRemovedAsync() && member.IsInMemberList
                && _lastRejectionByPeer.GetValueOrDefault(link) != e.Status.Detail)
            {
                _lastRejectionByPeer[link] = e.Status.Detail;
                Log.Rejected(_logger, link.Member.Name, e.Status.Detail);
            }
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.AlreadyExists)
        {
            // Another process with this node's ID is active.
            exit.FailStop(e.Status.Detail);
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException)
        {
            // The member is unreachable. Its last report is kept and becomes stale.
        }

        return false;
    }

    // This node cannot tell under which rules an older leader writes, so it must not follow one.
    private void RejectOldMember(PeerLink link, NodeReport report)
    {
        var why = peers.GetRejectionReason(report)!;
        if (report.IsLeader && link.IsReportFromMember(report))
        {
            exit.ExitForUpgrade(why);
        }
        else if (_lastRejectionByPeer.GetValueOrDefault(link) != why)
        {
            Log.TooOld(_logger, _lastRejectionByPeer[link] = why);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Information, "Node {Name} at {Address} is reachable.")]
        public static partial void Reachable(ILogger logger, string name, string address);

        [LoggerMessage(2, LogLevel.Warning, "Node {Name} at {Address} is unreachable.")]
        public static partial void Unreachable(ILogger logger, string name, string address);

        [LoggerMessage(3, LogLevel.Error,
            "The node at {Address} is {Found} of cluster {Cluster}, not {Expected}. Check the members' "
            + "addresses.")]
        public static partial void UnexpectedNode(
            ILogger logger, string address, string expected, string found, string cluster);

        [LoggerMessage(4, LogLevel.Error, "Node {Name} rejected this node: {Why}")]
        public static partial void Rejected(ILogger logger, string name, string why);

        [LoggerMessage(5, LogLevel.Error, "{Why}")]
        public static partial void TooOld(ILogger logger, string why);
    }
}
