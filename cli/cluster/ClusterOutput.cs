using System.Globalization;
using Sched.V1;
using static Sched.NumberText;

namespace Sched.Cli.Cluster;

/// <summary>The output of <c>cluster status</c>.</summary>
internal static class ClusterOutput
{
    private const string NotKnown = "-";

    private static readonly Column[] Columns =
    [
        new("NODE", MayBeCut: true),
        new("ADDRESS", MayBeCut: true),
        new("STATE"),
        new("APPLIED", IsNumber: true),
        new("LAG", IsNumber: true),
        new("ENTRIES", IsNumber: true),
        new("LOG", IsNumber: true),
        new("FREE", IsNumber: true),
        new("MEM", IsNumber: true),
        new("CLOCK", IsNumber: true),
    ];

    private static readonly string[] ByteUnits = ["B", "K", "M", "G", "T", "P"];

    private static string LeaderOf(V1.Cluster cluster) =>
        cluster.Leader.Length > 0 ? cluster.Leader
        : cluster.Members.Count(static member => member.IsReachable) < cluster.Majority()
            ? "none: a majority of the nodes is unreachable"
        : cluster.Members.Count(ClusterHealth.IsFit) < cluster.Majority()
            ? "none: a majority of the nodes is unreachable or has a bad disk"
        : "none: an election is in progress";

    // Whether the responding node has loaded the cluster state. A node that is waiting for disk space has not, so the
    // stats it reports are meaningless.
    private static bool HasState(V1.Cluster cluster) => cluster.ClusterId.Length > 0 || cluster.FeatureLevel > 0;

    public static void Describe(Printer printer, V1.Cluster cluster, DateTimeOffset now)
    {
        printer.Facts(
            ("cluster", $"{cluster.Name} {cluster.ClusterId}"),
            ("leader", LeaderOf(cluster)),
            ("state", !HasState(cluster) ? "not loaded on this node yet; try another node"
                : cluster.StateAge is { } age ? $"{TimeText.Show(age.ToTimeSpan())} old" : ""),
            ("paused", PauseOf(cluster.MaintenancePause)),
            ("unreachable", UnreachableOf(cluster)),
            ("waiting to join", string.Join(", ", cluster.WaitingNodes)),
            ("term", Known(Number(cluster.Term))),
            ("committed", Number(CommittedOf(cluster))),
            ("last entry", TimeText.Show(cluster.Clock?.ToDateTimeOffset())),
            ("clock jump", cluster.UntrustedClockJump?.ToTimeSpan() is not { } jump ? ""
                : $"the nodes' clocks are {TimeText.Show(jump)} ahead, and the cluster has not accepted the jump.\n"
                + "If they are correct, run: schedctl cluster accept-time"),
            ("unfinished jobs", Known(Number(cluster.UnfinishedJobs))),
            ("workers", Known(Number(cluster.Sessions))),
            ("alerts", AlertsOf(cluster)),
            ("version", VersionsOf(cluster)),
            ("feature level", Known(LevelOf(cluster, now))));
        printer.Gap();
        printer.Rows(Columns, cluster.Members.Select(member => Row(member, CommittedOf(cluster))));

        string Known(string stats) => HasState(cluster) ? stats : "";
    }

    /// <summary>Describes the maintenance pause; empty if there is none.</summary>
    public static string PauseOf(MaintenancePause? pause) => pause is null ? ""
        : $"for maintenance, since {TimeText.Show(pause.Since?.ToDateTimeOffset())}"
        + (pause.Note.Length == 0 ? "" : $": {PlainText.Line(pause.Note)}")
        + $"\n{Count(pause.LeasedJobs, "job")} still leased. To end the pause, run: schedctl cluster resume";

    // Formats a member's table row. If the node ID is empty, the responding node has had no contact with the member
    // since startup, so only the member's name is known.
    private static string[] Row(Member member, long committed) => member.NodeId.Length == 0
        ? [member.Name, NotKnown, "UNREACHABLE", .. Columns[3..].Select(static _ => NotKnown)]
        :
        [
            member.Name,
            member.ApiAddress,
            StateOf(member),
            Number(member.AppliedIndex),
            Number(Lag(member, committed)),
            Number(member.RetainedEntries),
            Bytes(member.LogBytes),
            Bytes(member.DiskFreeBytes),
            member.MemoryLimitBytes == 0 ? NotKnown : $"{member.MemoryBytes * 100 / member.MemoryLimitBytes}%",
            Offset(TimeSpan.FromMilliseconds(member.ClockOffsetMs)),
        ];

    // Formats a clock offset: in milliseconds if it is under a second, otherwise in larger units.
    private static string Offset(TimeSpan offset) => offset.Duration() < TimeSpan.FromSeconds(1)
        ? string.Create(CultureInfo.InvariantCulture, $"{offset.TotalMilliseconds:+0;-0;0}ms")
        : (offset < TimeSpan.Zero ? "-" : "+") + TimeText.Show(offset.Duration());

    private static string StateOf(Member member) => !member.IsReachable ? "UNREACHABLE"
        : member.TotalFetchBytes > 0 ? $"fetching {member.FetchedBytes * 100 / member.TotalFetchBytes}%"
        : (member.IsLeader ? "leader" : member.IsFit() ? "follower" : "BAD DISK") + member.StoreRewrite switch
        {
            StoreRewrite.Waiting => ", rewrite waiting",
            StoreRewrite.Blocked => ", rewrite BLOCKED",
            StoreRewrite.Copying => ", rewriting",
            StoreRewrite.Finishing => ", rewrite finishing",
            _ => "",
        };

    public static long CommittedOf(V1.Cluster cluster) =>
        cluster.Members.Select(static member => member.CommitIndex).DefaultIfEmpty().Max();

    public static long Lag(Member member, long committed) => Math.Max(0, committed - member.AppliedIndex);

    private static string AlertsOf(V1.Cluster cluster)
    {
        var alerts = cluster.Members.Sum(static member => member.Alerts.Count);
        return alerts == 0 ? "" : $"{alerts}; to see them, run: schedctl status";
    }

    private static string UnreachableOf(V1.Cluster cluster) => string.Join('\n', cluster.Members
        .Where(static member => member.TriedAddresses.Count > 0)
        .Select(static member => $"{member.Name} is unreachable at {string.Join(" or ", member.TriedAddresses)}"));

    private static string VersionsOf(V1.Cluster cluster)
    {
        var builds = cluster.Members.Where(static member => member.Version.Length > 0)
            .ToLookup(static member => member.Version, static member => member.Name);
        return string.Join(", ", builds.Select(
            build => builds.Count == 1 ? build.Key : $"{build.Key} on {string.Join(" and ", build)}"));
    }

    private static string LevelOf(V1.Cluster cluster, DateTimeOffset now)
    {
        var at = cluster.NextFeatureLevelAt?.ToDateTimeOffset();
        var when = at is null ? "after 'schedctl cluster finalize'"
            : at > now ? TimeText.Relative(at, now)
            : "as soon as all nodes are reachable";
        return cluster.NextFeatureLevel == 0
            ? Number(cluster.FeatureLevel)
            : $"{cluster.FeatureLevel}; level {cluster.NextFeatureLevel} {when}";
    }

    public static string Bytes(long bytes)
    {
        var unit = 0;
        double shown = bytes;
        for (; shown >= 1_000 && unit < ByteUnits.Length - 1; unit++)
        {
            shown /= 1_024;
        }

        return string.Create(CultureInfo.InvariantCulture, $"{Math.Round(shown)}{ByteUnits[unit]}");
    }
}
