using System.Globalization;
using Sched.Leader;
using Sched.Server.Health;
using Sched.Server.Membership;
using Sched.Server.Peers;

namespace Sched.Server.Monitors;

/// <summary>
/// Compares the members' clocks and passes the agreed time to the leader runtime. The leader raises the clock skew
/// alerts.
/// </summary>
internal sealed class ClockMonitor(Replica node, NodeStatus status, PeerTable peers)
{
    // How long the clocks must be stable before a large forward step of cluster time, or any forward step in a
    // single-node cluster. A freshly booted machine may have a wrong clock for a few seconds.
    private static readonly TimeSpan RequiredStablePeriod = TimeSpan.FromMinutes(1);

    // The largest forward time jump accepted without operator confirmation. A wrong jump would start jobs early, which
    // cannot be undone.
    private static readonly TimeSpan MaxTrustedJump = TimeSpan.FromDays(7);

    // How long all clocks must agree before cluster time is rewound. The wait is long because jobs that already ran at
    // the later time cannot be undone.
    private static readonly TimeSpan AgreementPeriodBeforeRewind = TimeSpan.FromMinutes(10);

    // Delays the no-clock-quorum alert, because a new leader needs time to query the other members.
    private static readonly TimeSpan NoQuorumAlertDelay = TimeSpan.FromSeconds(10);

    private long _stableOffsetTicks;
    private long _stableSinceTicks;
    private long? _outvotedLocalOffsetTicks;
    private long? _noQuorumSince;
    private long? _allClocksAgreeSince;

    /// <summary>The time on which a majority of the members' clocks agrees; null when there is none.</summary>
    public static ClockReading? GetMajorityTime(TimeProvider time, PeerTable peers) =>
        ClockVote.FindMajorityReading(ReadClocks(time, peers));

    /// <summary>One reading per member; null for a clock that is unknown.</summary>
    public static ClockReading?[] ReadClocks(TimeProvider time, PeerTable peers) =>
    [
        ClockReading.ReadLocal(time),
        .. peers.PeerLinks.Select(static link => link.ClockEstimator.OffsetWithUncertainty),
    ];

    public void CheckClocks()
    {
        if (!node.Runtime.IsLeading)
        {
            _noQuorumSince = _allClocksAgreeSince = null;
            status.UntrustedClockJump = TimeSpan.Zero;
            Array.ForEach(
                [NodeAlerts.ClockSkew, NodeAlerts.NoClockQuorum, NodeAlerts.ClusterTimeAhead, NodeAlerts.ClockJump],
                status.Alerts.Resolve);
            return;
        }

        var own = ClockReading.ReadLocal(node.Time);
        ClockSample[] clocks =
        [
            new(node.Settings.Name, own),
            .. peers.PeerLinks.Select(
                static link => new ClockSample(link.Member.Name, link.ClockEstimator.OffsetWithUncertainty)),
        ];
        var measured = ClockVote.FindMajorityReading([.. clocks.Select(static clock => clock.Reading)]);
        var agreed = measured?.OffsetTicks;
        var trusted =
            agreed is { } offset && IsOffsetTrusted(offset, own.OffsetTicks, clocks.Length == 1) ? measured : null;
        var mayRewind = HaveClocksAgreedLongEnough(clocks, agreed);
        node.Scheduler.Post(() => node.Runtime.SteerClock(trusted, mayRewind));
        ReportSkew(clocks, agreed);
        ReportTimeAhead(trusted?.OffsetTicks);
    }

    private bool HaveClocksAgreedLongEnough(ClockSample[] clocks, long? agreed)
    {
        var now = node.Time.BootTicks();
        var isNew = _allClocksAgreeSince is null || _stableSinceTicks > _allClocksAgreeSince;
        _allClocksAgreeSince = agreed is not { } agreedOffset
            || Array.Exists(clocks, clock => ExceedsSkewTolerance(clock.OffsetTicks ?? agreedOffset, agreedOffset))
            ? null
            : isNew ? now : _allClocksAgreeSince;
        return now - _allClocksAgreeSince >= AgreementPeriodBeforeRewind.Ticks;
    }

    private bool IsOffsetTrusted(long agreedOffset, long own, bool isAlone)
    {
        if (ExceedsSkewTolerance(agreedOffset, _stableOffsetTicks))
        {
            (_stableOffsetTicks, _stableSinceTicks) = (agreedOffset, node.Time.BootTicks());
        }

        // Ignore the jump while the cluster is paused, because its time is frozen on purpose.
        var jump = node.Runtime.IsClusterPaused
            ? TimeSpan.Zero
            : new TimeSpan(agreedOffset - (node.Runtime.CurrentClusterTime?.OffsetTicks ?? agreedOffset));
        _outvotedLocalOffsetTicks = isAlone ? _outvotedLocalOffsetTicks
            : ExceedsSkewTolerance(agreedOffset, own) ? own : null;
        var wasOutvoted = isAlone && _outvotedLocalOffsetTicks is { } wrong && !ExceedsSkewTolerance(wrong, own);
        status.UntrustedClockJump = jump > MaxTrustedJump || (wasOutvoted && jump > ClusterTime.SkewTolerance)
            ? jump
            : TimeSpan.Zero;
        status.Alerts.RaiseOrResolve(
            NodeAlerts.ClockJump,
            status.UntrustedClockJump == TimeSpan.Zero
                ? null
                : $"{(isAlone ? "This node's clock is" : "The members' clocks are")} {FormatDuration(jump)} ahead of "
                    + "the cluster's time. The jump is ignored until you confirm it: schedctl cluster accept-time.");
        var isStable = node.Time.BootTicks() - _stableSinceTicks >= RequiredStablePeriod.Ticks;

        // A backward correction never starts a job early, so it needs no stable clock.
        return status.UntrustedClockJump == TimeSpan.Zero
            && (isStable || jump <= (isAlone ? TimeSpan.Zero : ClusterTime.MaxImmediateJump));
    }

    private static bool ExceedsSkewTolerance(long one, long other) =>
        Math.Abs(one - other) > ClusterTime.SkewTolerance.Ticks;

    private void ReportSkew(ClockSample[] clocks, long? agreedOffset)
    {
        var wrong = Array.FindAll(
            clocks, clock => Math.Abs((clock.OffsetTicks - agreedOffset) ?? 0) > ClusterTime.SkewTolerance.Ticks);
        var names = string.Join(
            ", ",
            wrong.Select(clock => DescribeSkew(clock.MemberName, clock.OffsetTicks!.Value - agreedOffset!.Value)));
        status.Alerts.RaiseOrResolve(
            NodeAlerts.ClockSkew,
            names.Length == 0 ? null : $"The members' clocks differ: {names} the others'. Synchronize it with NTP.",
            about: string.Join(", ", wrong.Select(static clock => clock.MemberName)));

        _noQuorumSince = agreedOffset is null && clocks.Length > 1 ? _noQuorumSince ?? node.Time.GetTimestamp() : null;
        status.Alerts.RaiseOrResolve(
            NodeAlerts.NoClockQuorum,
            _noQuorumSince is { } since && node.Time.GetElapsedTime(since) > NoQuorumAlertDelay
                ? "No majority of member clocks agree to within a second. Cluster time continues without them. "
                    + $"Synchronize the clocks with NTP: {string.Join(", ", clocks.Select(FormatSample))}."
                : null);
    }

    private void ReportTimeAhead(long? trustedOffset)
    {
        var ahead = -node.Runtime.ClusterTimeLag;
        if (trustedOffset is null || ahead <= ClusterTime.SkewTolerance)
        {
            status.Alerts.Resolve(NodeAlerts.ClusterTimeAhead);
            return;
        }

        status.Alerts.RaiseOrResolve(
            NodeAlerts.ClusterTimeAhead,
            $"The cluster's time is {FormatDuration(ahead)} ahead of the members' clocks. "
            + (ahead > ClusterTime.MaxLeadForHalfSpeed
                ? "It is frozen, and no jobs become due. It is rewound when all clocks have agreed for ten "
                    + "minutes, or immediately with: schedctl cluster accept-time. "
                : $"It runs at half speed until {FormatTime(ToWallTime(trustedOffset.Value) + (2 * ahead))}. ")
            + "If the clocks are wrong, correct them.");
    }

    private DateTimeOffset ToWallTime(long offset) => DateTimeOffset.UnixEpoch.AddTicks(offset + node.Time.BootTicks());

    private string FormatSample(ClockSample clock) =>
        $"{clock.MemberName} {(clock.OffsetTicks is { } offset ? FormatTime(ToWallTime(offset)) : "is unknown")}";

    private static string DescribeSkew(string name, long error) =>
        $"{name}'s is {FormatDuration(new TimeSpan(Math.Abs(error)))} {(error > 0 ? "ahead of" : "behind")}";

    private static string FormatTime(DateTimeOffset time) => time.ToString("u", CultureInfo.InvariantCulture);

    private static string FormatDuration(TimeSpan span) => span < TimeSpan.FromMinutes(2)
        ? string.Create(CultureInfo.InvariantCulture, $"{span.TotalSeconds:0.#} s")
        : span.ToString(span.Days > 0 ? @"d\.hh\:mm\:ss" : @"h\:mm\:ss", CultureInfo.InvariantCulture);

    /// <param name="MemberName">The member.</param>
    /// <param name="Reading">Its wall clock; null when it is unknown.</param>
    private readonly record struct ClockSample(string MemberName, ClockReading? Reading)
    {
        public long? OffsetTicks => Reading?.OffsetTicks;
    }
}
