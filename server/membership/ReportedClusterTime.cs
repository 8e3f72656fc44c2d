using Sched.Leader;
using Sched.V1;

namespace Sched.Server.Membership;

/// <summary>Reads and converts the cluster time carried in the status reports that nodes exchange.</summary>
internal static class ReportedClusterTime
{
    /// <summary>
    /// Records the cluster time from a leader's report, so that this node can continue from that time if it becomes
    /// leader.
    /// </summary>
    public static void RecordFromLeaderReport(Replica node, NodeReport report)
    {
        if (report is { IsLeader: true, ClusterTerm: > 0 })
        {
            var reported = new ClusterTime(
                report.ClusterTerm, ToBootOffsetTicks(report.ClusterMs, node.Time), report.ClockRewinds);
            node.Scheduler.Post(() => node.Runtime.ReceiveClusterTime(reported));
        }
    }

    /// <summary>Converts a current Unix time into an offset from this node's boot clock, in ticks.</summary>
    public static long ToBootOffsetTicks(long unixMs, TimeProvider time) =>
        (unixMs * TimeSpan.TicksPerMillisecond) - time.BootTicks();

    /// <summary>The current cluster time, in Unix milliseconds; 0 if this node has not received it.</summary>
    public static long ToUnixMs(ClusterTime? known, TimeProvider time) =>
        known is null ? 0 : ToUnixMs(known.OffsetTicks, time);

    public static long ToUnixMs(long offsetTicks, TimeProvider time) =>
        (offsetTicks + time.BootTicks()) / TimeSpan.TicksPerMillisecond;
}
