using Sched.Leader;
using Sched.Server.Membership;
using Sched.Server.Peers;
using Sched.V1;

namespace Sched.Server.Monitors;

/// <summary>
/// Determines the initial cluster time for a new leader that has not heard from another leader recently.
/// </summary>
internal static class InitialClusterTime
{
    private const int MaxRetries = 2;

    private static readonly TimeSpan PeerQueryTimeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Queries the members for the cluster time. If none knows it, the whole cluster was down; the members' wall clocks
    /// are then used, unless they are far ahead of the last time in the log. Returns null until enough members have
    /// responded.
    /// </summary>
    public static async Task<ClusterTime?> DetermineAsync(Replica node, PeerTable peers, NodeReportBuilder reports)
    {
        var own = reports.Build();
        var wall = node.Time.WallOffsetTicks();
        var others = peers.PeerLinks;
        var responses = await Task.WhenAll(
            others.Select(link => link.ExchangeReportsAsync(own, PeerQueryTimeout, CancellationToken.None)));

        // One lost message must not leave the decision to a wrong clock.
        for (var retry = 0; retry < MaxRetries && NeedsMoreClockReadings(node, peers); retry++)
        {
            responses = await Task.WhenAll(
                others.Select(link => link.ExchangeReportsAsync(own, PeerQueryTimeout, CancellationToken.None)));
        }

        var newest = responses.OfType<NodeReport>().Append(own).MaxBy(
            static report => (report.ClockRewinds, report.ClusterTerm))!;
        if (newest.ClusterTerm > 0)
        {
            return newest == own ? node.Runtime.CurrentClusterTime : new ClusterTime(
                newest.ClusterTerm,
                ReportedClusterTime.ToBootOffsetTicks(newest.ClusterMs, node.Time),
                newest.ClockRewinds);
        }

        // Read the wall clock again in case it was adjusted during the requests, and use the earlier time so that jobs
        // cannot start early.
        wall = Math.Min(wall, node.Time.WallOffsetTicks());
        var (isBootstrapped, lastMs, rewinds) = node.Host.Read(
            static engine =>
                (engine.IsBootstrapped, engine.EpochUnixMs + engine.Clock.NowMs, engine.Clock.RewindCount));
        var offset = ChooseOffset(
            [wall, .. others.Select(static link => link.ClockEstimator.OffsetLowerBoundTicks)],
            isBootstrapped ? ReportedClusterTime.ToBootOffsetTicks(lastMs, node.Time) : null);
        return offset is { } found ? new ClusterTime(0, found, rewinds) : null;
    }

    /// <summary>
    /// Chooses the initial cluster time: the time on which a majority of clocks agrees, or else the earliest clock. If
    /// that is before the last time in the log, or far after it, returns the log's time instead, which
    /// <see cref="ClockMonitor"/> corrects later. Returns null unless a majority of clocks is known.
    /// </summary>
    /// <param name="offsets">One offset per member; null if unknown.</param>
    /// <param name="logOffset">The latest cluster time recorded in the log; null for a new cluster.</param>
    public static long? ChooseOffset(IReadOnlyCollection<long?> offsets, long? logOffset)
    {
        var known = offsets.OfType<long>().ToArray();
        if (known.Length <= offsets.Count / 2)
        {
            return null;
        }

        var time = Math.Max(ClockVote.FindMajorityOffset(offsets) ?? known.Min(), logOffset ?? long.MinValue);
        return time - logOffset > ClusterTime.MaxImmediateJump.Ticks ? logOffset : time;
    }

    private static bool NeedsMoreClockReadings(Replica node, PeerTable peers) =>
        ClockMonitor.GetMajorityTime(node.Time, peers) is null
        && peers.PeerLinks.Any(static link => link.ClockEstimator.OffsetWithUncertainty is null);
}
