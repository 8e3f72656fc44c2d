using Sched.JepsenStyle.Durability.Shim;
using Sched.Sdk;
using Sched.Tests.Nodes;
using Sched.Tests.Production;

namespace Sched.JepsenStyle.Durability;

/// <summary>
/// Makes a disk system call fail on one node under load. The node must either exit and log the reason, or continue
/// correctly. After a failed sync it must exit, because the kernel drops the dirty pages. The node is then restarted
/// without the fault.
/// </summary>
internal sealed class DiskErrorSuite(string schedd)
{
    public const string Kind = "disk errors";

    // schedd exit codes: fail-stop and startup failure.
    private const int FailStopCode = 70;
    private const int CouldNotStartCode = 1;
    private const string WentOn = "it continued";
    private const int LinesRead = 20;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    // How long the node may take to reach the failing call. That can include its start on overloaded cores.
    private static readonly TimeSpan StrikeTimeout = TimeSpan.FromMinutes(2);

    // How long the node is observed after the fault is enabled: long enough for a checkpoint and several heartbeats,
    // and for a failing node to exit.
    private static readonly TimeSpan Watched = TimeSpan.FromSeconds(2);

    public async IAsyncEnumerable<Round> RunAsync(int seed, int rounds, string directory)
    {
        var library = Path.Combine(directory, "disk.so");
        if (await ShimLibrary.BuildAsync(directory, library) is { } rejection)
        {
            yield return new Round(Kind, seed, RoundResult.Skipped, rejection);
            yield break;
        }

        using var cluster = new ProductionCluster(schedd, directory)
        {
            Seed = seed,
            Settings = Settings.OftenCheckpoints,
        };
        var shims = cluster.Nodes.ToDictionary(static node => node, node => new DiskShim(library, node));
        Array.ForEach(cluster.Nodes, Settings.ShareSegmentsAndRewriteOften);
        try
        {
            await cluster.StartAsync(CancellationToken.None);
            for (var i = 0; i < rounds; i++)
            {
                yield return await RunOneAsync(cluster, shims, seed + i);
            }
        }
        finally
        {
            foreach (var shim in shims.Values)
            {
                shim.Dispose();
            }
        }
    }

    private static async Task<Round> RunOneAsync(
        ProductionCluster cluster, Dictionary<ProductionNode, DiskShim> shims, int seed)
    {
        var plan = DiskErrorPlan.Of(seed);
        await using var traffic = new BackgroundLoad(cluster, $"e{seed}");
        await traffic.ReachAsync(150, 50, CancellationToken.None);
        var leader = await cluster.FindLeaderAsync(CancellationToken.None);
        var victim = plan.IsOnLeader ? leader : cluster.Nodes.First(node => node != leader);
        var shim = shims[victim];
        using var client = cluster.NewClient();

        await BringAboutAsync(plan, traffic, client, victim, shim);
        var hasStruck = await Eventually.HoldsAsync(() => shim.HasStruck, StrikeTimeout);
        var how = hasStruck ? await WatchAsync(client, victim, shim) : $"nothing touched '{plan.Place}'";
        var isWell = victim.HasExited ? HasSaidWhy(victim, plan)
            : !hasStruck || (how == WentOn && plan.Fault != DiskFault.SyncFails);
        shim.Disarm();
        await StopAsync(victim);
        victim.Start();
        await traffic.ReachAsync(100, 30, CancellationToken.None);
        var round = await ConvergenceCheck.CheckAsync(
            Kind, seed, $"{plan} on {victim.Name}{(victim == leader ? " (leader)" : "")}, first {shim.Hit}: {how}",
            cluster, traffic, CancellationToken.None);
        return !isWell ? round with { End = RoundResult.Failed }
            : !hasStruck && round.End == RoundResult.Held ? round with { End = RoundResult.Inconclusive }
            : round;
    }

    private static async Task BringAboutAsync(
        DiskErrorPlan plan, BackgroundLoad traffic, SchedClient client, ProductionNode victim, DiskShim shim)
    {
        if (plan.NeedsInstallation)
        {
            await StopAsync(victim);
            await traffic.ReachAsync(Settings.UnreachableSubmits, 0, CancellationToken.None);
        }

        shim.Arm(plan.Fault, plan.Place, plan.Spared, plan.IsOnce ? 1 : int.MaxValue);
        if (plan.NeedsInstallation)
        {
            victim.Start();
        }
        else if (plan.NeedsElection)
        {
            await ElectAsync(client);
        }
    }

    private static async Task ElectAsync(SchedClient client)
    {
        try
        {
            await client.TransferLeadershipAsync();
        }
        catch (SchedException)
        {
            // Ignore a failed leadership transfer, because its target may be the node with the failing disk.
        }
    }

    // Observes the node with the failing disk, then clears the fault. If the node keeps running, it must catch up with
    // the others.
    private static async Task<string> WatchAsync(SchedClient client, ProductionNode victim, DiskShim shim)
    {
        await Eventually.HoldsAsync(() => victim.HasExited, Watched);
        shim.Disarm();
        var committed = -1L;
        var isWell = await Eventually.HoldsAsync(
            async () =>
            {
                var members = await AskAsync(client);
                if (committed < 0 && members.Count > 0)
                {
                    committed = members.Max(static member => member.CommitIndex);
                }

                return victim.HasExited || members.Any(
                    member => member.Name == victim.Name && member.IsReachable && member.AppliedIndex > committed);
            },
            Timeout);
        return victim.HasExited ? $"it exited with code {victim.ExitCode}"
            : isWell ? WentOn
            : "it neither exited nor made progress";
    }

    private static bool HasSaidWhy(ProductionNode victim, DiskErrorPlan plan) =>
        victim.ExitCode switch
        {
            FailStopCode => MessageData.HasLine(victim.LastLines(LinesRead), "schedd:", $"{FailStopCode}"),
            CouldNotStartCode => plan.NeedsInstallation
                && victim.LastLines(LinesRead).Contains("schedd: ", StringComparison.Ordinal)
                && !victim.LastLines(LinesRead).Contains(Phrases.ReplaceNode, StringComparison.Ordinal),
            _ => false,
        };

    private static async Task<IReadOnlyList<V1.Member>> AskAsync(SchedClient client)
    {
        try
        {
            return (await client.ReadClusterAsync()).Members;
        }
        catch (SchedException)
        {
            // The cluster currently has no leader.
            return [];
        }
    }

    private static async Task StopAsync(ProductionNode node)
    {
        if (node.HasExited)
        {
            return;
        }

        try
        {
            await node.StopAsync().WaitAsync(Timeout);
        }
        catch (TimeoutException)
        {
            await node.KillAsync();
        }
    }
}
