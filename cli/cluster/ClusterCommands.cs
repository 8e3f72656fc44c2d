using System.CommandLine;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Sched.Cli.Access;

namespace Sched.Cli.Cluster;

/// <summary><c>cluster status|secret</c>.</summary>
internal static class ClusterCommands
{
    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var mayStop = new Option<string?>("--ok-to-stop")
        {
            Description = "Only check whether the cluster keeps quorum without this node. Exits with 6 if it does not.",
            HelpName = "NODE",
        };
        var status = new Command("status", "Shows the leader, and the state and progress of each node.") { mayStop };
        status.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var cluster = await context.CallAsync(context.Cluster.GetClusterAsync(new(), cancellationToken: stop));
            if (parsed.GetValue(mayStop) is { } name)
            {
                return SafeToStopCheck.Run(context, cluster, name);
            }

            if (context.Printer.IsJson)
            {
                context.Printer.Json(cluster);
            }
            else
            {
                ClusterOutput.Describe(context.Printer, cluster, environment.Time.GetUtcNow());
            }

            return cluster.Leader.Length > 0 ? ExitCodes.Ok : ExitCodes.Unavailable;
        });
        var cluster = new Command("cluster", "Manages cluster membership, leadership and time.")
        {
            status,
            AcceptTimeCommand.New(globals, environment),
            PauseClusterCommand.New(globals, environment),
            ResumeClusterCommand.New(globals, environment),
            NewSecret(globals, environment),
            TrustOnFirstUse.NewPrint(globals, environment),
            SkipEntryCommand.New(globals, environment),
            NewFinalize(globals, environment),
            NewRewrite(globals, environment),
            MemberCommands.NewInit(globals, environment),
            MemberCommands.NewAdd(globals, environment),
            MemberCommands.NewRemove(globals, environment),
            MemberCommands.NewReplace(globals, environment),
            MemberCommands.NewTransfer(globals, environment),
        };
        return cluster;
    }

    private static Command NewFinalize(GlobalOptions globals, CliEnvironment environment)
    {
        var finalize = new Command(
            "finalize",
            "Finalizes an upgrade now instead of 24 hours after the last node is upgraded. Prevents rollback.");
        finalize.SetAction(globals, environment, async (context, _, stop) =>
        {
            var answer = await context.CallAsync(
                context.Cluster.FinalizeUpgradeAsync(new(), cancellationToken: stop));
            context.Printer.Result(answer, ("feature level", $"{answer.FeatureLevel}"));
        });
        return finalize;
    }

    private static Command NewRewrite(GlobalOptions globals, CliEnvironment environment)
    {
        var rewrite = new Command(
            "rewrite-stores",
            "Makes each node in turn rewrite its store, which drops expired jobs, and erased jobs after at least an "
                + "hour.");
        rewrite.SetAction(globals, environment, async (context, _, stop) =>
        {
            var answer = await context.CallAsync(context.Cluster.RewriteStoresAsync(new(), cancellationToken: stop));
            context.Printer.Result(answer, ("requested", "to see the progress, run: schedctl cluster status"));
        });
        return rewrite;
    }

    private static Command NewSecret(GlobalOptions globals, CliEnvironment environment)
    {
        var secret = new Command(
            "secret",
            "Generates a cluster secret. Works offline.");
        secret.SetAction(parsed =>
        {
            using var context = new CommandContext(parsed, globals, environment);
            var made = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(SecretAuthority.SecretBytes));
            context.Printer.Result(new JsonObject { ["secret"] = made }, made);
            return ExitCodes.Ok;
        });
        return secret;
    }
}
