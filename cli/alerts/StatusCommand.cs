using System.CommandLine;
using Sched.V1;

namespace Sched.Cli.Alerts;

/// <summary><c>status</c> and <c>alert list</c>: lists the alerts of all namespaces and nodes.</summary>
internal static class StatusCommand
{
    public static Command New(string name, GlobalOptions globals, CliEnvironment environment)
    {
        var status = new Command(name, "Lists the firing alerts of all namespaces and nodes, the most severe first.");
        status.SetAction(async (parsed, stop) =>
        {
            // Allow stale reads, so that alerts can still be listed while the cluster has no leader.
            using var context = new CommandContext(parsed, globals, environment) { AllowStaleReads = true };
            var cluster = await context.CallAsync(context.Cluster.GetClusterAsync(new(), cancellationToken: stop));
            var spaces = cluster.DistrustsTokens()
                ? [new Namespace { Name = context.RequestedNamespace }]
                : await context.ListNamespacesAsync(stop);
            var alerts = await ListAsync(context, spaces, stop);
            if (context.Printer.IsJson)
            {
                Array.ForEach(alerts, context.Printer.Json);
            }
            else
            {
                await DescribeAsync(context, alerts, [.. spaces.Where(static space => space.Failed > 0)]);
            }

            return alerts.All(static alert => alert.IsSilenced) ? ExitCodes.Ok : ExitCodes.Alert;
        });
        return status;
    }

    // Lists the alerts of all namespaces, with one request per namespace that has any. Every response also contains the
    // node alerts, so those are taken from the first response only.
    private static async Task<Alert[]> ListAsync(
        CommandContext context, List<Namespace> spaces, CancellationToken stop)
    {
        var alerts = new List<Alert>();
        foreach (var space in spaces.Where((space, i) => i == 0 || space.Alerts > 0))
        {
            var request = new ListAlertsRequest { Namespace = space.Name };
            var listed = await context.Alerts.ListAlertsAsync(request, cancellationToken: stop);
            alerts.AddRange(listed.Alerts.Where(alert => alert.Namespace.Length > 0 || space == spaces[0]));
        }

        return
        [
            .. alerts.OrderBy(static alert => alert.IsSilenced).ThenByDescending(static alert => alert.Severity)
                .ThenBy(static alert => alert.Since.ToDateTimeOffset()),
        ];
    }

    private static async Task DescribeAsync(CommandContext context, Alert[] alerts, Namespace[] withFailures)
    {
        var output = context.Environment.Out;
        var now = context.Environment.Time.GetUtcNow();
        if (alerts.Length == 0)
        {
            await output.WriteLineAsync(
                withFailures.Length == 0 ? "No alerts are firing." : "No alerts are firing, but jobs have failed.");
        }

        foreach (var alert in alerts)
        {
            var what = string.Join(' ', new[] { alert.Kind, alert.Namespace, alert.Object }.Where(
                static word => word.Length > 0));
            var since = TimeText.Lately(alert.Since.ToDateTimeOffset(), now);
            await output.WriteLineAsync($"{what}, since {since}{(alert.IsSilenced ? " (silenced)" : "")}");
            await output.WriteLineAsync($"  {alert.Message} {alert.Unaffected}".TrimEnd());
            if (alert.Command.Length > 0)
            {
                await output.WriteLineAsync($"  {context.AtSameCluster(alert.Command)}");
            }

            await output.WriteLineAsync($"  See {alert.Runbook()}");
            await output.WriteLineAsync();
        }

        // A single failed job raises no alert, so list failed jobs separately.
        foreach (var space in withFailures)
        {
            var jobs = space.Failed == 1 ? "1 job has" : $"{NumberText.Number(space.Failed)} jobs have";
            await output.WriteLineAsync($"{jobs} failed in {space.Name}. To see why: "
                + context.AtSameCluster($"schedctl job errors -n {space.Name}"));
        }
    }
}
