using Sched.Tests.Production;

namespace Sched.JepsenStyle.Durability;

/// <summary>Transfers leadership to a chosen node, or stops the leader gracefully, under load.</summary>
internal sealed class LeadershipTransferSuite(string schedd)
{
    public const string Kind = "hand-over";

    // The longest allowed gap between two acknowledged submits. For comparison, a failover without a leadership
    // transfer needs an election timeout (1.25 s) and a vote.
    private const int MaxGapMs = 3_000;

    public async IAsyncEnumerable<Round> RunAsync(int seed, int rounds, string directory)
    {
        using var cluster = new ProductionCluster(schedd, directory)
        {
            Seed = seed,
            Settings = Settings.OftenCheckpoints,
        };
        await cluster.StartAsync(CancellationToken.None);
        for (var i = 0; i < rounds; i++)
        {
            await using var traffic = new BackgroundLoad(cluster, $"{Kind}{seed + i}");
            await traffic.ReachAsync(150, 50, CancellationToken.None);
            var leader = await cluster.FindLeaderAsync(CancellationToken.None);
            var transferee = cluster.Nodes.First(node => node != leader);
            var isTransfer = (seed + i) % 2 == 1;
            if (isTransfer)
            {
                using var client = cluster.NewClient();
                await client.TransferLeadershipAsync(transferee.Name);
            }
            else
            {
                await leader.StopAsync();
            }

            await traffic.ReachAsync(150, 50, CancellationToken.None);
            if (!isTransfer)
            {
                leader.Start();
            }

            var gap = traffic.WorstGapMs;
            var round = await ConvergenceCheck.CheckAsync(
                Kind, seed + i,
                $"{leader.Name} {(isTransfer ? "to " + transferee.Name : "stopped")}, {gap} ms without a submit",
                cluster, traffic, CancellationToken.None);
            yield return gap <= MaxGapMs ? round : round with { End = RoundResult.Failed };
        }
    }
}
