using Sched.Tests.Production;

namespace Sched.JepsenStyle.Durability;

/// <summary>
/// Kills a node under load while it writes a checkpoint, installs a checkpoint or joins the cluster, then restarts it.
/// The nodes also rewrite their stores all the time.
/// </summary>
internal sealed class CrashSuite(string schedd)
{
    public const string Kind = "crash";

    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(20);

    private static readonly (string What, string[] Steps)[] Plans =
    [
        ("joining", ["node.json", "members", "wal/", "incoming/", "INSTALLING", "CURRENT"]),
        (
            "checkpoint",
            [".tmp/engine", "segments/", ".tmp/manifest", "checkpoints/", "CURRENT.tmp", "CURRENT", "cpr-checkpoints/"]
        ),
        ("installation", ["incoming/store", "incoming/checkpoints", "INSTALLING", "CURRENT.tmp", "checkpoints/"]),
    ];

    public async IAsyncEnumerable<Round> RunAsync(int seed, int rounds, string directory)
    {
        using var cluster = new ProductionCluster(schedd, directory)
        {
            Seed = seed,
            Settings = Settings.OftenCheckpoints,
        };
        Array.ForEach(cluster.Nodes, Settings.ShareSegmentsAndRewriteOften);
        await cluster.StartAsync(CancellationToken.None);
        for (var i = 0; i < rounds; i++)
        {
            var random = new Random(seed + i);
            var (what, steps) = Plans[(seed + i) % Plans.Length];
            var step = steps[random.Next(steps.Length)];
            yield return await RunOneAsync(cluster, seed + i, what, step, random);
        }
    }

    private static async Task<Round> RunOneAsync(
        ProductionCluster cluster, int seed, string what, string step, Random random)
    {
        await using var traffic = new BackgroundLoad(cluster, $"{Kind}{seed}");
        await traffic.ReachAsync(100, 30, CancellationToken.None);
        var leader = await cluster.FindLeaderAsync(CancellationToken.None);
        var followers = cluster.Nodes.Where(node => node != leader).ToArray();
        var victim = what == "checkpoint" && random.Next(2) == 0 ? leader : followers[random.Next(followers.Length)];
        var place = what switch
        {
            "checkpoint" => await KillAsync(victim, step, static () => Task.CompletedTask),
            "installation" => await KillInstallingAsync(traffic, victim, step),
            _ => await KillJoiningAsync(cluster, victim, step),
        };
        await victim.KillAsync();
        victim.Start();
        if (what == "joining")
        {
            // If the node was killed before it had stored its membership, it must be added again.
            await cluster.AddMemberAsync(victim, CancellationToken.None);
        }

        await traffic.ReachAsync(150, 50, CancellationToken.None);
        var round = await ConvergenceCheck.CheckAsync(
            Kind, seed, $"{what}, {victim.Name} killed at {place ?? $"no step: '{step}' never appeared"}", cluster,
            traffic,
            CancellationToken.None);
        return round.End == RoundResult.Held && place is null ? round with { End = RoundResult.Inconclusive } : round;
    }

    private static async Task<string?> KillAsync(ProductionNode victim, string step, Func<Task> begin)
    {
        using var monitor = new StepMonitor(victim, step);
        await begin();
        return await monitor.KilledAsync(StepTimeout);
    }

    // Kills a node while it installs a checkpoint. To make it need one, the node is first kept down until the other
    // nodes have compacted their logs.
    private static async Task<string?> KillInstallingAsync(BackgroundLoad traffic, ProductionNode victim, string step)
    {
        await victim.KillAsync();
        await traffic.ReachAsync(1_500, 0, CancellationToken.None);
        return await KillAsync(victim, step, () =>
        {
            victim.Start();
            return Task.CompletedTask;
        });
    }

    private static async Task<string?> KillJoiningAsync(ProductionCluster cluster, ProductionNode victim, string step)
    {
        await victim.LoseDiskAsync();
        using var client = cluster.NewClient();
        await client.RemoveMemberAsync(victim.Name);
        using var stop = new CancellationTokenSource();
        var adding = Task.CompletedTask;
        var place = await KillAsync(victim, step, () =>
        {
            victim.Start();
            adding = client.AddMemberAsync(victim.Name, $"{victim.Raft}", $"{victim.Peer}", stop.Token);
            return Task.CompletedTask;
        });
        await stop.CancelAsync();
        await adding.ContinueWith(static _ => { }, TaskScheduler.Default);
        return place;
    }
}
