using System.CommandLine;
using Sched.V1;

namespace Sched.Cli;

/// <summary><c>status</c>: lists the troubles of all namespaces and nodes.</summary>
internal static class StatusCommand
{
    public static Command New(GlobalOptions globals, Surroundings surroundings)
    {
        var status = new Command(
            "status", "Shows what needs somebody, the worst first: in all namespaces and on the nodes.")
        {
            NewQuiet(globals, surroundings),
            NewClear(globals, surroundings),
        };
        status.SetAction(async (parsed, stop) =>
        {
            // Without a leader, what the node knew last is better than nothing.
            using var session = new Session(parsed, globals, surroundings) { AcceptsOldState = true };
            var cluster = await session.CallAsync(session.Cluster.GetClusterAsync(new(), cancellationToken: stop));
            var spaces = cluster.DistrustsTokens()
                ? [new Namespace { Name = session.RequestedNamespace }]
                : await session.ListNamespacesAsync(stop);
            var troubles = await ListAsync(session, spaces, stop);
            if (session.Printer.IsJson)
            {
                Array.ForEach(troubles, session.Printer.Json);
            }
            else
            {
                await DescribeAsync(session, troubles, [.. spaces.Where(static space => space.Failed > 0)]);
            }

            return troubles.All(static trouble => trouble.IsQuiet) ? ExitCodes.Ok : ExitCodes.Trouble;
        });
        return status;
    }

    private static Command NewQuiet(GlobalOptions globals, Surroundings surroundings)
    {
        var name = new Argument<string>("trouble") { Description = "The trouble's name, such as QUEUE_FAILING." };
        var what = new Argument<string>("object")
        {
            Description = "The name of the queue, schedule, job type or worker that has it.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var undo = new Option<bool>("--undo") { Description = "Takes the mark away." };
        var quiet = new Command(
            "quiet", "Marks a trouble of the namespace as known until it is over. 'status' then ignores it.")
        {
            name, what, undo,
        };
        quiet.SetAction(async (parsed, stop) =>
        {
            using var session = new Session(parsed, globals, surroundings);
            var request = new QuietTroubleRequest
            {
                Namespace = session.RequestedNamespace,
                Name = parsed.GetValue(name),
                Object = parsed.GetValue(what) ?? "",
                Undo = parsed.GetValue(undo),
            };
            await session.Troubles.QuietTroubleAsync(request, cancellationToken: stop);
            return ExitCodes.Ok;
        });
        return quiet;
    }

    private static Command NewClear(GlobalOptions globals, Surroundings surroundings)
    {
        var node = new Argument<string>("node") { Description = "The node that has the trouble." };
        var name = new Argument<string>("trouble") { Description = "The trouble's name, such as DIGEST_DIFFERS." };
        var clear = new Command("clear", "Clears a trouble of a node that does not end by itself.") { node, name };
        clear.SetAction(async (parsed, stop) =>
        {
            using var session = new Session(parsed, globals, surroundings);
            var request = new ClearTroubleRequest { Node = parsed.GetValue(node), Trouble = parsed.GetValue(name) };
            await session.Troubles.ClearTroubleAsync(request, cancellationToken: stop);
            return ExitCodes.Ok;
        });
        return clear;
    }

    // One call for each namespace with troubles. The first one also brings those of the nodes.
    private static async Task<Trouble[]> ListAsync(
        Session session, List<Namespace> spaces, CancellationToken stop)
    {
        var troubles = new List<Trouble>();
        foreach (var space in spaces.Where((space, i) => i == 0 || space.Troubles > 0))
        {
            var request = new GetTroublesRequest { Namespace = space.Name };
            var listed = await session.Troubles.GetTroublesAsync(request, cancellationToken: stop);
            troubles.AddRange(listed.Troubles.Where(trouble => trouble.Namespace.Length > 0 || space == spaces[0]));
        }

        return
        [
            .. troubles.OrderBy(static trouble => trouble.IsQuiet).ThenByDescending(static trouble => trouble.Severity)
                .ThenBy(static trouble => trouble.Since.ToDateTimeOffset()),
        ];
    }

    private static async Task DescribeAsync(Session session, Trouble[] troubles, Namespace[] withFailures)
    {
        var output = session.Surroundings.Out;
        var now = DateTimeOffset.UtcNow;
        if (troubles.Length == 0)
        {
            await output.WriteLineAsync(withFailures.Length == 0 ? "All is well." : "There are no troubles.");
        }

        foreach (var trouble in troubles)
        {
            var what = string.Join(' ', new[] { trouble.Name, trouble.Namespace, trouble.Object }.Where(
                static word => word.Length > 0));
            var since = TimeText.Lately(trouble.Since.ToDateTimeOffset(), now);
            await output.WriteLineAsync($"{what}, since {since}{(trouble.IsQuiet ? " (known)" : "")}");
            await output.WriteLineAsync($"  {trouble.Text} {trouble.Unaffected}".TrimEnd());
            if (trouble.Command.Length > 0)
            {
                await output.WriteLineAsync($"  {session.AtSameCluster(trouble.Command)}");
            }

            await output.WriteLineAsync();
        }

        // A single failed job is no trouble of its queue. Its submitter may think otherwise.
        foreach (var space in withFailures)
        {
            var jobs = space.Failed == 1 ? "1 job has" : $"{NumberText.Number(space.Failed)} jobs have";
            await output.WriteLineAsync($"{jobs} failed in {space.Name}. To see why: "
                + session.AtSameCluster($"schedctl job errors -n {space.Name}"));
        }
    }
}
