using System.CommandLine;
using System.Text.Json.Nodes;
using Sched.Sdk;
using Sched.V1;

namespace Sched.Cli.Cluster;

/// <summary><c>cluster init|add|remove|replace|transfer</c>. Each can be repeated after an interruption.</summary>
internal static class MemberCommands
{
    private const string MemberForm = "NAME=HOST:RAFT-PORT:PEER-PORT";

    // How long to wait for a node that is still starting, or for an earlier request for the same node.
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    public static Command NewInit(GlobalOptions globals, CliEnvironment environment)
    {
        var init = new Command(
            "init",
            "Creates a single-node cluster on an empty node. Run it on that node, through its admin socket. If the "
            + "settings list several members, start all of them empty, run it on the first by name, and add the rest.");
        init.SetAction(globals, environment, async (context, _, stop) =>
        {
            var answer = await context.CallAsync(context.Cluster.InitClusterAsync(new(), cancellationToken: stop));
            context.Printer.Result(
                new JsonObject { ["created"] = answer.IsCreated },
                answer.IsCreated ? "Created the cluster." : "The node already belongs to a cluster.");
        });
        return init;
    }

    public static Command NewAdd(GlobalOptions globals, CliEnvironment environment)
    {
        var nodes = new Argument<string[]>("node")
        {
            Description = $"The name of a waiting node, or {MemberForm}. It must be running with an empty data "
                + "directory.",
            Arity = ArgumentArity.OneOrMore,
        };
        var add = new Command("add", "Adds nodes to the cluster and waits until they have caught up.") { nodes };
        add.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            foreach (var request in Array.ConvertAll(parsed.GetValue(nodes)!, Read))
            {
                await AddAsync(context, request, stop);
                Report(context, request.Name, "added", "is now a member.");
            }
        });
        return add;
    }

    public static Command NewRemove(GlobalOptions globals, CliEnvironment environment)
    {
        var names = new Argument<string[]>("node")
        {
            Description = "The member's name, as shown by 'cluster status'. A name that is not listed is skipped.",
            Arity = ArgumentArity.OneOrMore,
        };
        var remove =
            new Command("remove", "Removes members from the cluster. They exit or reset themselves.") { names };
        remove.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            // Remove unreachable members first, because the quorum may need the reachable ones until then.
            var cluster = await context.CallAsync(context.Cluster.GetClusterAsync(new(), cancellationToken: stop));
            var reachable = cluster.Members.Where(static it => it.IsReachable).Select(static it => it.Name).ToArray();
            foreach (var name in parsed.GetValue(names)!.OrderBy(name => reachable.Contains(name)))
            {
                var wasListed = await RemoveAsync(context, name, stop);
                Report(context, name, "removed", wasListed ? "is no longer a member." : "is not a member.");
            }
        });
        return remove;
    }

    public static Command NewReplace(GlobalOptions globals, CliEnvironment environment)
    {
        var old = new Argument<string>("node") { Description = "The member to remove." };
        var fresh = new Argument<string?>("by")
        {
            Description = $"The replacement: the name of a waiting node, or {MemberForm}. Default: the same node, "
                + "after you have emptied its data directory.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var replace =
            new Command("replace", "Replaces a member with a node that has an empty data directory.") { old, fresh };
        replace.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var name = parsed.GetValue(old)!;
            var request = Read(parsed.GetValue(fresh) ?? name);
            request.Replaces = name;
            var isChanged = await AddAsync(context, request, stop);
            if (request.Name != name)
            {
                await RemoveAsync(context, name, stop);
            }

            Report(context, request.Name, "added", request.Name != name ? $"is a member, and {name} is not."
                : isChanged ? "was replaced."
                : "is a running member with its data, so nothing was replaced.");
        });
        return replace;
    }

    public static Command NewTransfer(GlobalOptions globals, CliEnvironment environment)
    {
        var name = new Argument<string?>("node")
        {
            Description = "The new leader. Default: the most up-to-date node.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var transfer = new Command(
            "transfer", "Transfers leadership to another node, for example before a shutdown.") { name };
        transfer.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var request = new TransferLeadershipRequest { Name = parsed.GetValue(name) ?? "" };
            var answer = await context.CallAsync(
                context.Cluster.TransferLeadershipAsync(request, cancellationToken: stop));
            Report(context, answer.Leader, "leader", "is the leader.");
        });
        return transfer;
    }

    public static UsageException NoMember(string name, V1.Cluster cluster) => new(
        $"There is no member '{name}'. Members: {string.Join(", ", cluster.Members.Select(static it => it.Name))}.");

    private static AddMemberRequest Read(string text)
    {
        if (text.Length > 0 && !text.AsSpan().ContainsAny('=', ':'))
        {
            return new AddMemberRequest { Name = text };
        }

        var name = text.Split('=');
        var last = text.LastIndexOf(':');
        var raft = name.Length == 2 && last > name[0].Length ? text[(name[0].Length + 1)..last] : "";
        var port = raft.LastIndexOf(':');
        return name[0].Length > 0 && port > 0
            ? new() { Name = name[0], RaftAddress = raft, PeerAddress = $"{raft[..port]}:{text[(last + 1)..]}" }
            : throw new UsageException($"'{text}' is neither a name nor {MemberForm}.");
    }

    // Returns false if the node was not a member, which includes a removal whose response was lost.
    private static async Task<bool> RemoveAsync(CommandContext context, string name, CancellationToken stop)
    {
        try
        {
            await RetryAsync(
                context,
                () => context.Cluster.RemoveMemberAsync(new() { Name = name }, cancellationToken: stop).ResponseAsync,
                error => IsChanging(error, name),
                stop);
            return true;
        }
        catch (SchedException error) when (error.Reason == ErrorReasons.MemberNotFound)
        {
            return false;
        }
    }

    // Returns false if the node was a member already.
    private static async Task<bool> AddAsync(CommandContext context, AddMemberRequest request, CancellationToken stop)
    {
        var (said, isChanged) = ("", false);
        await RetryAsync(
            context,
            () => LongRunningOperation.FinishAsync(
                () => context.Cluster.AddMemberAsync(request, cancellationToken: stop),
                ShowProgress,
                context.Environment.Time,
                stop),
            error =>
            {
                var isMissing = error.Reason == ErrorReasons.MemberNotFound;
                Say(isMissing ? $"Waiting for {request.Name} to start with an empty data directory." : said);
                return isMissing || IsChanging(error, request.Name);
            },
            stop);
        return isChanged;

        void ShowProgress(MemberChange progress)
        {
            isChanged = true;
            Say(progress.TotalBytes == 0
                ? $"Waiting for {request.Name} to catch up."
                : $"{request.Name} has received {progress.Bytes * 100 / progress.TotalBytes} % of "
                    + $"{ClusterOutput.Bytes(progress.TotalBytes)}.");
        }

        void Say(string text)
        {
            if (context.Environment.IsErrorTerminal && text != said)
            {
                context.Environment.Error.WriteLine(text);
            }

            said = text;
        }
    }

    private static bool IsChanging(SchedException error, string name) =>
        error.Reason == ErrorReasons.ChangeInProgress && error.Metadata.GetValueOrDefault("member") == name;

    private static async Task RetryAsync(
        CommandContext context, Func<Task> attempt, Func<SchedException, bool> mayPass, CancellationToken stop)
    {
        for (var waited = TimeSpan.Zero; ; waited += Pause)
        {
            try
            {
                await attempt();
                return;
            }
            catch (SchedException error) when (waited < WaitTimeout && mayPass(error))
            {
                await Task.Delay(Pause, context.Environment.Time, stop);
            }
        }
    }

    private static void Report(CommandContext context, string name, string did, string sentence) =>
        context.Printer.Result(new JsonObject { [did] = name }, $"{name} {sentence}");
}
