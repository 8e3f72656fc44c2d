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
    private static readonly TimeSpan StablePeriod = TimeSpan.FromMinutes(1);

    // The largest forward time jump accepted without operator confirmation. A wrong jump would start jobs early, which
    // cannot be undone.
    private static readonly TimeSpan TrustedJumpMax = TimeSpan.FromDays(7);

    // How long all clocks must agree before cluster time is rewound. The wait is long because jobs that already ran at
    // the later time cannot be undone.
    private static readonly TimeSpan RewindAfter = TimeSpan.FromMinutes(10);

    // Delays the no-clock-quorum alert, because a new leader needs time to query the other members.
    private static readonly TimeSpan NoQuorumAlertDelay = TimeSpan.FromSeconds(10);

    private long _stableOffset;
    private long _stableSince;
    private long? _clockInMinority;
    private long? _unknownSince;
    private long? _unanimousSince;

    /// <summary>The time on which a majority of the members' clocks agrees; null when there is none.</summary>
    public static ClockReading? AgreedTime(TimeProvider time, PeerTable peers) => ClockVote.Measure(
        [ClockReading.ReadLocal(time), .. peers.Others.Select(static link => link.Clock.Reading)]);

    public void Check()
    {
        if (!node.Runtime.IsLeading)
        {
            _unknownSince = _unanimousSince = null;
            status.UntrustedClockJump = TimeSpan.Zero;
            Array.ForEach(
                [NodeAlerts.ClockSkew, NodeAlerts.NoClockQuorum, NodeAlerts.ClusterTimeAhead, NodeAlerts.ClockJump],
                status.Alerts.End);
            return;
        }

        var own = ClockReading.ReadLocal(node.Time);
        ClockSample[] clocks =
        [
            new(node.Settings.Name, own),
            .. peers.Others.Select(static link => new ClockSample(link.Member.Name, link.Clock.Reading)),
        ];
        var measured = ClockVote.Measure([.. clocks.Select(static clock => clock.Value)]);
        var agreed = measured?.OffsetTicks;
        var right = agreed is { } offset && IsTrusted(offset, own.OffsetTicks, clocks.Length == 1) ? measured : null;
        var mayRewind = IsUnanimous(clocks, agreed);
        node.Scheduler.Post(() => node.Runtime.SteerClock(right, mayRewind));
        ReportSkew(clocks, agreed);
        ReportTimeAhead(right?.OffsetTicks);
    }

    private bool IsUnanimous(ClockSample[] clocks, long? agreed)
    {
        var now = node.Time.BootTicks();
        var isNew = _unanimousSince is null || _stableSince > _unanimousSince;
        _unanimousSince = agreed is not { } right || Array.Exists(clocks, clock => Differ(clock.Offset ?? right, right))
            ? null
            : isNew ? now : _unanimousSince;
        return now - _unanimousSince >= RewindAfter.Ticks;
    }

    private bool IsTrusted(long right, long own, bool isAlone)
    {
        if (Differ(right, _stableOffset))
        {
            (_stableOffset, _stableSince) = (right, node.Time.BootTicks());
        }

        // Ignore the jump while the cluster is paused, because its time is frozen on purpose.
        var jump = node.Runtime.IsPaused
            ? TimeSpan.Zero
            : new TimeSpan(right - (node.Runtime.Time?.OffsetTicks ?? right));
        _clockInMinority = isAlone ? _clockInMinority : Differ(right, own) ? own : null;
        var wasOutvoted = isAlone && _clockInMinority is { } wrong && !Differ(wrong, own);
        status.UntrustedClockJump = jump > TrustedJumpMax || (wasOutvoted && jump > ClusterTime.SkewTolerance)
            ? jump
            : TimeSpan.Zero;
        status.Alerts.Set(
            NodeAlerts.ClockJump,
            status.UntrustedClockJump == TimeSpan.Zero
                ? null
                : $"{(isAlone ? "This node's clock is" : "The members' clocks are")} {FormatDuration(jump)} ahead of "
                    + "the cluster's time. The jump is ignored until you confirm it: schedctl cluster accept-time.");
        var isStable = node.Time.BootTicks() - _stableSince >= StablePeriod.Ticks;

        // A backward correction never starts a job early, so it needs no stable clock.
        return status.UntrustedClockJump == TimeSpan.Zero
            && (isStable || jump <= (isAlone ? TimeSpan.Zero : ClusterTime.ImmediateStepMax));
    }

    private static bool Differ(long one, long other) => Math.Abs(one - other) > ClusterTime.SkewTolerance.Ticks;

    private void ReportSkew(ClockSample[] clocks, long? right)
    {
        var wrong = Array.FindAll(
            clocks, clock => Math.Abs((clock.Offset - right) ?? 0) > ClusterTime.SkewTolerance.Ticks);
        var names = string.Join(", ", wrong.Select(clock => Describe(clock.Name, clock.Offset!.Value - right!.Value)));
        status.Alerts.Set(
            NodeAlerts.ClockSkew,
            names.Length == 0 ? null : $"The members' clocks differ: {names} the others'. Synchronize it with NTP.",
            about: string.Join(", ", wrong.Select(static clock => clock.Name)));

        _unknownSince = right is null && clocks.Length > 1 ? _unknownSince ?? node.Time.GetTimestamp() : null;
        status.Alerts.Set(
            NodeAlerts.NoClockQuorum,
            _unknownSince is { } since && node.Time.GetElapsedTime(since) > NoQuorumAlertDelay
                ? "No majority of member clocks agree to within a second. Cluster time continues without them. "
                    + $"Synchronize the clocks with NTP: {string.Join(", ", clocks.Select(FormatSample))}."
                : null);
    }

    private void ReportTimeAhead(long? right)
    {
        var ahead = -node.Runtime.TimeError;
        if (right is null || ahead <= ClusterTime.SkewTolerance)
        {
            status.Alerts.End(NodeAlerts.ClusterTimeAhead);
            return;
        }

        status.Alerts.Set(
            NodeAlerts.ClusterTimeAhead,
            $"The cluster's time is {FormatDuration(ahead)} ahead of the members' clocks. "
            + (ahead > ClusterTime.HalfSpeedMax
                ? "It is frozen, and no jobs become due. It is rewound when all clocks have agreed for ten "
                    + "minutes, or immediately with: schedctl cluster accept-time. "
                : $"It runs at half speed until {Clock(ToWallTime(right.Value) + (2 * ahead))}. ")
            + "If the clocks are wrong, correct them.");
    }

    private DateTimeOffset ToWallTime(long offset) => DateTimeOffset.UnixEpoch.AddTicks(offset + node.Time.BootTicks());

    private string FormatSample(ClockSample clock) =>
        $"{clock.Name} {(clock.Offset is { } offset ? Clock(ToWallTime(offset)) : "is unknown")}";

    private static string Describe(string name, long error) =>
        $"{name}'s is {FormatDuration(new TimeSpan(Math.Abs(error)))} {(error > 0 ? "ahead of" : "behind")}";

    private static string Clock(DateTimeOffset time) => time.ToString("u", CultureInfo.InvariantCulture);

    private static string FormatDuration(TimeSpan span) => span < TimeSpan.FromMinutes(2)
        ? string.Create(CultureInfo.InvariantCulture, $"{span.TotalSeconds:0.#} s")
        : span.ToString(span.Days > 0 ? @"d\.hh\:mm\:ss" : @"h\:mm\:ss", CultureInfo.InvariantCulture);

    /// <param name="Name">The member.</param>
    /// <param name="Value">Its wall clock; null when it is unknown.</param>
    private readonly record struct ClockSample(string Name, ClockReading? Value)
    {
        public long? Offset => Value?.OffsetTicks;
    }
}
