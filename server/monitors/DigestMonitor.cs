using Sched.Engine.Applier;
using Sched.Raft;
using Sched.Server.Health;
using Sched.Server.Peers;
using Sched.Server.Storage;
using Sched.V1;

namespace Sched.Server.Monitors;

/// <summary>
/// Compares this node's state digests with its peers' at the same log indexes. If two peers agree with each other but
/// not with this node, this node has diverged and must neither serve nor vote. With only two digests to compare, a
/// mismatch does not show which node has diverged.
/// </summary>
internal sealed partial class DigestMonitor(
    EngineHost host, NodeAlerts alerts, PeerTable peers, RaftNode raft, NodeExit exit, ILoggerFactory loggers)
{
    private readonly ILogger _logger = loggers.CreateLogger<DigestMonitor>();
    private long _equalUntil;

    public void Check()
    {
        var reports = peers.Others.Select(static link => link.Report).OfType<NodeReport>().ToArray();
        var (mark, comparison) = Compare(host.Digests.Newest, reports);
        var index = mark * DigestHistory.Interval;
        var where = $"its state after entry {index} differs; it matched up to entry {_equalUntil}";
        switch (comparison)
        {
            case DigestComparison.Equal:
                _equalUntil = Math.Max(_equalUntil, index);
                break;
            case DigestComparison.Outvoted when reports.Any(static report => report.Build != EngineHost.Build):
                Log.Diverged(_logger, index, _equalUntil);
                exit.StopForUpgrade(
                    $"This node's state differs from that of the other nodes, which run a different build: {where}. "
                    + "Install their version, and report this as a bug.", raft, _equalUntil);
                break;
            case DigestComparison.Outvoted:
                Log.Diverged(_logger, index, _equalUntil);
                exit.Retire(
                    $"This node's state differs from that of the other nodes: {where}. Keep its directory for a bug "
                    + "report, and replace the node.");
                break;
            case DigestComparison.Disputed:
                alerts.Set(
                    NodeAlerts.StateDiverged,
                    $"This node's state differs from another node's, and it is unknown which is correct: {where}.");
                break;
        }
    }

    /// <summary>Compares digests at the newest index for which both this node and a peer have one.</summary>
    public static (long Mark, DigestComparison Comparison) Compare(
        (long First, ulong[] Digests) own, IEnumerable<NodeReport> reports)
    {
        var others = reports.ToArray();
        for (var i = own.Digests.Length - 1; i >= 0; i--)
        {
            var mark = own.First + i;
            var digests = others.Select(report => DigestAt(report, mark)).OfType<ulong>().ToArray();
            if (digests.Length > 0)
            {
                return (mark, Classify(own.Digests[i], digests));
            }
        }

        return (0, DigestComparison.Unknown);
    }

    private static ulong? DigestAt(NodeReport report, long mark)
    {
        var offset = mark - report.FirstMark;
        return offset >= 0 && offset < report.Marks.Count ? report.Marks[(int)offset] : null;
    }

    private static DigestComparison Classify(ulong own, ulong[] others)
    {
        if (others.Contains(own))
        {
            return DigestComparison.Equal;
        }

        return others.Distinct().Count() < others.Length ? DigestComparison.Outvoted : DigestComparison.Disputed;
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Critical,
            "This node's state differs from the others' after log entry {Index}; they matched up to {Equal}. "
            + "This is a bug. See STATE_DIVERGED in docs/reference/alerts.md.")]
        public static partial void Diverged(ILogger logger, long index, long equal);
    }
}
