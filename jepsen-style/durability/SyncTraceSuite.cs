using Sched.JepsenStyle.Durability.Shim;
using Sched.Tests.Nodes;
using Sched.Tests.Production;

namespace Sched.JepsenStyle.Durability;

/// <summary>
/// Traces the renames, removals and syncs on all nodes while they write checkpoints, install a checkpoint and add a
/// member. <see cref="SyncRule"/> then checks the traces for missing syncs. This is more reliable than cutting the
/// power, which rarely exposes a missing directory sync.
/// </summary>
internal sealed class SyncTraceSuite(string schedd)
{
    public const string Kind = "trace";
    private const int BreachesShown = 5;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    // File names that must all appear in the trace. If one is missing, the round did not exercise that step and is
    // inconclusive.
    private static readonly string[] Steps = ["node.json", "members", "CURRENT", "vote"];

    public async IAsyncEnumerable<Round> RunAsync(int seed, int rounds, string directory)
    {
        var library = Path.Combine(directory, "disk.so");
        if (await ShimLibrary.BuildAsync(directory, library) is { } rejection)
        {
            yield return new Round(Kind, seed, RoundResult.Skipped, rejection);
            yield break;
        }

        for (var i = 0; i < rounds; i++)
        {
            var own = Path.Combine(directory, $"{i}");
            Directory.CreateDirectory(own);
            yield return await RunOneAsync(library, seed + i, own);
        }
    }

    private async Task<Round> RunOneAsync(string library, int seed, string directory)
    {
        using var cluster = new ProductionCluster(schedd, directory)
        {
            Seed = seed,
            Settings = Settings.OftenCheckpoints,
        };
        foreach (var node in cluster.Nodes)
        {
            ShimLibrary.Preload(library, node, "SHIM_TRACE", TraceOf(node));
            Settings.ShareSegments(node);
        }

        await cluster.StartAsync(CancellationToken.None);
        await using var traffic = new BackgroundLoad(cluster, $"{Kind}{seed}");
        await traffic.ReachAsync(150, 50, CancellationToken.None);
        var leader = await cluster.FindLeaderAsync(CancellationToken.None);
        var followers = cluster.Nodes.Where(node => node != leader).ToArray();
        var (lagging, fresh) = (followers[seed % 2], followers[1 - (seed % 2)]);

        // Keep the node down until the other nodes have compacted their logs, so that it must install a checkpoint.
        await StopAsync(lagging);
        await traffic.ReachAsync(Settings.UnreachableSubmits, 0, CancellationToken.None);
        lagging.Start();
        await traffic.ReachAsync(200, 50, CancellationToken.None);
        await Eventually.HoldsAsync(() => lagging.HasLogged(LogEvent.CheckpointInstalled), Timeout);

        await StopAsync(fresh);
        var breaches = new List<string>(BreachesOf(fresh));
        await EmptyAsync(cluster, fresh);
        fresh.Start();
        await cluster.AddMemberAsync(fresh, CancellationToken.None);
        await traffic.ReachAsync(200, 50, CancellationToken.None);
        var round = await ConvergenceCheck.CheckAsync(
            Kind, seed, $"{lagging.Name} was down, {fresh.Name} joined", cluster, traffic,
            CancellationToken.None);

        await Task.WhenAll(cluster.Nodes.Select(StopAsync));
        breaches.AddRange(cluster.Nodes.SelectMany(BreachesOf));
        string[] missing =
        [
            .. Steps.Where(step => !cluster.Nodes.Any(node => HasRenamed(node, step))),
            .. new[] { lagging, fresh }.Where(static node => !HasRenamed(node, "INSTALLING"))
                .Select(static node => $"INSTALLING of {node.Name}"),
        ];
        return round with
        {
            End = breaches.Count > 0 ? RoundResult.Failed
                : missing.Length > 0 && round.End == RoundResult.Held ? RoundResult.Inconclusive
                : round.End,
            What = string.Join("; ", [
                round.What, .. missing.Select(static step => $"no {step}"),
                .. breaches.Distinct().Take(BreachesShown)]),
        };
    }

    private static bool HasRenamed(ProductionNode node, string to) => File.ReadLines(TraceOf(node)).Any(
        line => line.Contains(" rename ", StringComparison.Ordinal)
            && line.EndsWith($" {to}", StringComparison.Ordinal));

    private static string TraceOf(ProductionNode node) => node.Directory + ".trace";

    private static IEnumerable<string> BreachesOf(ProductionNode node) =>
        SyncRule.FindBreaches(File.ReadLines(TraceOf(node))).Select(breach => $"{node.Name}: {breach}");

    private static async Task EmptyAsync(ProductionCluster cluster, ProductionNode node)
    {
        using var client = cluster.NewClient();
        await client.RemoveMemberAsync(node.Name);
        Directory.Delete(node.Directory, recursive: true);
        File.Delete(TraceOf(node));
    }

    // Stops a node gracefully, because a kill would leave an incomplete step in the trace that looks like a violation.
    private static Task StopAsync(ProductionNode node) => node.StopAsync().WaitAsync(Timeout);
}
