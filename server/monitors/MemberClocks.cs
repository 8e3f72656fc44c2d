using Sched.Leader;
using Sched.Server.Membership;
using Sched.Server.Peers;

namespace Sched.Server.Monitors;

/// <summary>Reads the members' clocks from the reports that they exchange.</summary>
internal sealed class MemberClocks(Replica node, PeerTable peers, NodeReportBuilder reports) : IMemberClocks
{
    public ClockReading? AgreedTime => ClockMonitor.GetMajorityTime(node.Time, peers);

    public long? MaxAgreedOffsetTicks => ClockVote.FindMaxMajorityOffset(ClockMonitor.ReadClocks(node.Time, peers));

    public IEnumerable<long?> PeerOffsetTicks =>
        peers.PeerLinks.Select(static link => link.ClockEstimator.OffsetLowerBoundTicks);

    public Task<ClusterTime?> FindInitialTimeAsync() => InitialClusterTime.DetermineAsync(node, peers, reports);
}
