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
    private long _lastMatchingIndex;

    public void CheckForDivergence()
    {
        var reports = peers.PeerLinks.Select(static link => link.LastReport).OfType<NodeReport>().ToArray();
        var (digestNumber, comparison) = CompareLatestDigests(host.Digests.RetainedDigests, reports);
        var index = digestNumber * DigestHistory.EntriesPerDigest;
        var where = $"its state after entry {index} differs; it matched up to entry {_lastMatchingIndex}";
        switch (comparison)
        {
            case DigestComparison.Equal:
                _lastMatchingIndex = Math.Max(_lastMatchingIndex, index);
                break;
            case DigestComparison.DiffersFromMajority
                when reports.Any(static report => report.Build != EngineHost.BuildId):
                Log.Diverged(_logger, index, _lastMatchingIndex);
                exit.RevertAndExitForUpgrade(
                    $"This node's state differs from that of the other nodes, which run a different build: {where}. "
                    + "Install their version, and report this as a bug.", raft, _lastMatchingIndex);
                break;
            case DigestComparison.DiffersFromMajority:
                Log.Diverged(_logger, index, _lastMatchingIndex);
                exit.RetireAndExit(
                    $"This node's state differs from that of the other nodes: {where}. Keep its directory for a bug "
                    + "report, and replace the node.");
                break;
            case DigestComparison.MismatchWithoutMajority:
                alerts.RaiseOrResolve(
                    NodeAlerts.StateDiverged,
                    $"This node's state differs from another node's, and it is unknown which is correct: {where}.");
                break;
        }
    }

    /// <summary>Compares digests at the newest index for which both this node and a peer have one.</summary>
    public static (long Mark, DigestComparison Comparison) CompareLatestDigests(
        (long First, ulong[] Digests) own, IEnumerable<NodeReport> reports)
    {
        var others = reports.ToArray();
        for (var i = own.Digests.Length - 1; i >= 0; i--)
        {
            var digestNumber = own.First + i;
            var digests = others.Select(report => FindPeerDigest(report, digestNumber)).OfType<ulong>().ToArray();
            if (digests.Length > 0)
            {
                return (digestNumber, ClassifyDigests(own.Digests[i], digests));
            }
        }

        return (0, DigestComparison.NoCommonDigest);
    }

    private static ulong? FindPeerDigest(NodeReport report, long digestNumber)
    {
        var offset = digestNumber - report.FirstMark;
        return offset >= 0 && offset < report.Marks.Count ? report.Marks[(int)offset] : null;
    }

    private static DigestComparison ClassifyDigests(ulong own, ulong[] others)
    {
        if (others.Contains(own))
        {
            return DigestComparison.Equal;
        }

        return others.Distinct().Count() < others.Length
            ? DigestComparison.DiffersFromMajority
            : DigestComparison.MismatchWithoutMajority;
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Critical,
            "This node's state differs from the others' after log entry {Index}; they matched up to {Equal}. "
            + "This is a bug. See STATE_DIVERGED in docs/reference/alerts.md.")]
        public static partial void Diverged(ILogger logger, long index, long equal);
    }
}
