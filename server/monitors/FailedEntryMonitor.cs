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
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly ILogger _logger = loggers.CreateLogger<FailedEntryMonitor>();
    private string? _lastReported;

    public PeriodicTask NewLoop() => new(Interval, CheckAsync, _logger);

    private async Task CheckAsync(CancellationToken token)
    {
        if (!raft.IsStopped)
        {
            node.Runtime.IsHalted = false;
            status.Stall = null;
            status.Alerts.End(NodeAlerts.ApplyFailed);
            return;
        }

        var own = reports.Build();
        var responses = await Task.WhenAll(peers.Others.Select(link => link.ExchangeAsync(own, Interval, token)));
        var info = raft.DescribeFailure(
            FailedEntryMapper.ToStatus(own), [.. responses.OfType<NodeReport>().Select(FailedEntryMapper.ToStatus)]);
        var decision = FailedEntryPolicy.Decide(info);
        Report(info.Own.Failed!, decision);
        node.Runtime.IsHalted = decision.Step == FailedEntryStep.StayReadOnly && info.IsSafeToRead;
        await ExecuteAsync(decision, info.Own.Failed!.Index, token);
    }

    private async Task ExecuteAsync(FailedEntryDecision decision, long index, CancellationToken token)
    {
        switch (decision.Step)
        {
            case FailedEntryStep.SkipEntry when await InitialClusterTime.FindAsync(node, peers, reports) is { } offset:
                await raft.SkipEntryAsync(ReportedClusterTime.MsOf(offset, node.Time), isForced: false, token);
                break;
            case FailedEntryStep.LetLead when raft.LeaderTerm >= 0:
                await leadershipTransfer.RunAsync(decision.Member, token);
                break;
            case FailedEntryStep.TakeCheckpoint:
                await InstallCheckpointAsync(decision.Member!, index, token);
                break;
            case FailedEntryStep.TryAgain:
                raft.TryAgain();
                break;
        }
    }

    private async Task InstallCheckpointAsync(string member, long index, CancellationToken token)
    {
        try
        {
            var response = await new PeerService.PeerServiceClient(peers.Find(member)!.Invoker).OfferCheckpointAsync(
                new OfferCheckpointRequest { Index = index }, cancellationToken: token);
            await raft.InstallCheckpointAsync(response.Offer.ToByteArray(), token);
        }
        catch (RpcException e)
        {
            token.ThrowIfCancellationRequested();
            Log.NoCheckpoint(_logger, member, e.Status.Detail);
        }
    }

    private void Report(FailedEntry failed, FailedEntryDecision decision)
    {
        status.Stall = ApiErrors.ApplyFailed(failed.Index, decision.Reason);
        var what = failed.Command.Length == 0
            ? "It cannot be decoded."
            : $"It is {failed.Command} from {failed.Caller}.";
        status.Alerts.Set(NodeAlerts.ApplyFailed, $"{decision.Reason} {what} {failed.Error.Split('\n')[0]}");
        if (_lastReported != decision.Reason)
        {
            _lastReported = decision.Reason;
            Log.Stalled(_logger, failed.Index, decision.Step, decision.Reason);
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
