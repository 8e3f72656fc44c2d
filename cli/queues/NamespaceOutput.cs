using Sched.Cli.Cluster;
using Sched.V1;
using static Sched.NumberText;

namespace Sched.Cli.Queues;

/// <summary>The output of <c>namespace list</c>.</summary>
internal static class NamespaceOutput
{
    private static readonly Column[] Columns =
    [
        new("NAMESPACE", MayBeCut: true),
        .. new[] { "QUEUES", "SCHEDULES", "JOBS", "SIZE", "FAILED", "WORKERS" }
            .Select(static heading => new Column(heading, IsNumber: true)),
        new("NOTES", MayBeCut: true),
    ];

    public static void Print(Printer printer, List<Namespace> namespaces)
    {
        if (printer.IsJson)
        {
            namespaces.ForEach(printer.Json);
            return;
        }

        printer.Rows(Columns, namespaces.Select(static space => RowOf(space, space.Limits ?? new NamespaceLimits())));
    }

    private static string[] RowOf(Namespace space, NamespaceLimits limits) =>
    [
        space.Name, Of(space.Queues, limits.Queues), Of(space.Schedules, limits.Schedules), Of(space.Jobs, limits.Jobs),
        limits.Bytes > 0
            ? $"{ClusterOutput.Bytes(space.Bytes)}/{ClusterOutput.Bytes(limits.Bytes)}"
            : ClusterOutput.Bytes(space.Bytes),
        Number(space.Failed), Number(space.Workers), string.Join(", ", Notes(space, limits)),
    ];

    private static string Of(long count, long most) => most == 0 ? Number(count) : $"{count}/{most}";

    private static IEnumerable<string> Notes(Namespace space, NamespaceLimits limits)
    {
        if (space.KeptQueues > 0)
        {
            yield return $"{Count(space.KeptQueues, "deleted queue")} with history";
        }

        if (space.KeyOverrides > 0)
        {
            yield return $"{Of(space.KeyOverrides, limits.KeyOverrides)} key overrides";
        }

        if (limits.Submits > 0)
        {
            yield return $"at most {Count(limits.Submits)} submits per second";
        }
    }
}
