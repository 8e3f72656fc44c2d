using Grpc.Core;
using Sched.Raft;
using Sched.Server.Health;
using Sched.Server.Membership;
using Sched.Server.Peers;
using Sched.Server.Platform;
using Sched.V1;

namespace Sched.Server.Monitors;

/// <summary>
/// Runs while this node is stalled on an entry that it cannot apply. Polls the other members and carries out the
/// decision of <see cref="FailedEntryPolicy"/>.
/// </summary>
internal sealed partial class FailedEntryMonitor(
    Replica node, NodeStatus status, PeerTable peers, RaftNode raft, NodeReportBuilder reports,
    LeadershipTransfer leadershipTransfer, ILoggerFactory loggers)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly ILogger _logger = loggers.CreateLogger<FailedEntryMonitor>();
    private string? _lastLoggedReason;

    public PeriodicTask CreatePeriodicTask() => new(CheckInterval, HandleFailedEntryAsync, _logger);

    private async Task HandleFailedEntryAsync(CancellationToken token)
    {
        if (!raft.IsBlockedOnFailedEntry)
        {
            node.Runtime.IsHalted = false;
            status.FailedEntryError = null;
            status.Alerts.Resolve(NodeAlerts.ApplyFailed);
            return;
        }

        var own = reports.Build();
        var responses = await Task.WhenAll(
            peers.PeerLinks.Select(link => link.ExchangeReportsAsync(own, CheckInterval, token)));
        var info = raft.GetFailedEntryInfo(
            FailedEntryMapper.ToMemberStatus(own),
            [.. responses.OfType<NodeReport>().Select(FailedEntryMapper.ToMemberStatus)]);
        var decision = FailedEntryPolicy.DecideNextStep(info);
        ReportStall(info.OwnStatus.FailedEntry!, decision);
        node.Runtime.IsHalted = decision.NextStep == FailedEntryStep.StayReadOnly && info.IsPriorStateSafeToRead;
        await ExecuteDecisionAsync(decision, info.OwnStatus.FailedEntry!.Index, token);
    }

    private async Task ExecuteDecisionAsync(FailedEntryDecision decision, long index, CancellationToken token)
    {
        switch (decision.NextStep)
        {
            case FailedEntryStep.SkipEntry
                when await InitialClusterTime.DetermineAsync(node, peers, reports) is { } offset:
                await raft.SkipEntryAsync(ReportedClusterTime.ToUnixMs(offset, node.Time), isForced: false, token);
                break;
            case FailedEntryStep.LetLead when raft.LeaderTerm >= 0:
                await leadershipTransfer.TransferAsync(decision.MemberName, token);
                break;
            case FailedEntryStep.TakeCheckpoint:
                await InstallCheckpointAsync(decision.MemberName!, index, token);
                break;
            case FailedEntryStep.TryAgain:
                raft.RetryFailedEntry();
                break;
        }
    }

    private async Task InstallCheckpointAsync(string member, long index, CancellationToken token)
    {
        try
        {
            var response = await new PeerService.PeerServiceClient(peers.FindLink(member)!.Invoker)
                .OfferCheckpointAsync(new OfferCheckpointRequest { Index = index }, cancellationToken: token);
            await raft.InstallCheckpointAsync(response.Offer.ToByteArray(), token);
        }
        catch (RpcException e)
        {
            token.ThrowIfCancellationRequested();
            Log.NoCheckpoint(_logger, member, e.Status.Detail);
        }
    }

    private void ReportStall(FailedEntry failed, FailedEntryDecision decision)
    {
        status.FailedEntryError = ApiErrors.ApplyFailed(failed.Index, decision.Reason);
        var what = failed.CommandKind.Length == 0
            ? "It cannot be decoded."
            : $"It is {failed.CommandKind} from {failed.Caller}.";
        status.Alerts.RaiseOrResolve(
            NodeAlerts.ApplyFailed, $"{decision.Reason} {what} {failed.ErrorText.Split('\n')[0]}");
        if (_lastLoggedReason != decision.Reason)
        {
            _lastLoggedReason = decision.Reason;
            Log.Stalled(_logger, failed.Index, decision.NextStep, decision.Reason);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning,
            "This node cannot apply log entry {Index}, and has stopped before it. {Step}: {Reason}")]
        public static partial void Stalled(ILogger logger, long index, FailedEntryStep step, string reason);

        [LoggerMessage(2, LogLevel.Warning, "Node {Name} has no checkpoint to offer yet: {Why}")]
        public static partial void NoCheckpoint(ILogger logger, string name, string why);
    }
}
