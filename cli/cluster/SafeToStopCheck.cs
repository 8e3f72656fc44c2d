using System.Text.Json.Nodes;
using Sched.V1;

namespace Sched.Cli.Cluster;

/// <summary><c>cluster status --ok-to-stop</c>: a check for scripts to run before stopping a node.</summary>
internal static class SafeToStopCheck
{
    // The maximum number of log entries a member may lag behind and still count toward quorum. A busy cluster writes
    // this many in about a second.
    private const long MaxLag = 1_000;

    public static int Run(CommandContext context, V1.Cluster cluster, string name)
    {
        var others = cluster.Members.Where(member => member.Name != name).ToArray();
        if (others.Length == cluster.Members.Count)
        {
            throw MemberCommands.NoMember(name, cluster);
        }

        string[] absent = [.. others.Where(member => !IsThere(member, cluster)).Select(static member => member.Name)];
        var needed = cluster.Majority();
        var may = cluster.Leader.Length > 0 && others.Length - absent.Length >= needed;
        if (context.Printer.IsJson)
        {
            context.Printer.Json(new JsonObject { ["ok_to_stop"] = may });
        }
        else
        {
            context.Environment.Out.WriteLine(
                may ? $"The cluster keeps quorum without {name}."
                : cluster.Leader.Length == 0 ? "The cluster currently has no leader."
                : $"The cluster would lose quorum without {name}: it needs {NumberText.Count(needed, "node")}"
                    + (absent.Length == 0 ? "."
                        : $", and {string.Join(", ", absent)} is unreachable, lagging, or has a bad disk."));
        }

        return may ? ExitCodes.Ok : cluster.Leader.Length > 0 ? ExitCodes.Alert : ExitCodes.Unavailable;
    }

    private static bool IsThere(Member member, V1.Cluster cluster) =>
        member.IsFit() && ClusterOutput.Lag(member, ClusterOutput.CommittedOf(cluster)) <= MaxLag;
}
