using System.Net;
using Sched.Tests.Nodes;
using Sched.Tests.Production;

namespace Sched.JepsenStyle.Durability;

/// <summary>
/// Degrades the network between members under load: delays of 1.5 s, low bandwidth, and a leader killed during
/// replication.
/// </summary>
internal sealed class BadNetworkSuite(string schedd)
{
    public const string Kind = "line";

    private const int TenMegabits = 10_000_000 / 8;

    public async IAsyncEnumerable<Round> RunAsync(int seed, int rounds, string directory)
    {
        using var cluster = new ProductionCluster(schedd, directory)
        {
            Seed = seed,
            Settings = Settings.OftenCheckpoints,
        };
        var relays = cluster.Nodes.SelectMany(BehindRelays).ToArray();
        try
        {
            await cluster.StartAsync(CancellationToken.None);
            for (var i = 0; i < rounds; i++)
            {
                await using var traffic = new BackgroundLoad(cluster, $"{Kind}{seed + i}");
                var what = await SpoilAsync((seed + i) % 3, cluster, relays, traffic);
                Array.ForEach(relays, static relay => (relay.LateOneIn, relay.BytesPerSecond) = (0, 0));
                yield return await ConvergenceCheck.CheckAsync(
                    Kind, seed + i, $"{what}, {traffic.WorstGapMs} ms without a submit", cluster, traffic,
                    CancellationToken.None);
            }
        }
        finally
        {
            Array.ForEach(relays, static relay => relay.Dispose());
        }
    }

    private static async Task<string> SpoilAsync(
        int fault, ProductionCluster cluster, Relay[] relays, BackgroundLoad traffic)
    {
        switch (fault)
        {
            case 0:
                Array.ForEach(
                    relays, static relay => (relay.LateOneIn, relay.Lateness) = (100, TimeSpan.FromSeconds(1.5)));
                await traffic.ReachAsync(500, 200, CancellationToken.None);
                return "1% of chunks delayed by 1.5 s";
            case 1:
                Array.ForEach(relays, static relay => relay.BytesPerSecond = TenMegabits);
                await traffic.ReachAsync(500, 200, CancellationToken.None);
                return "10 Mbit/s";
            default:
                Array.ForEach(relays, static relay => relay.BytesPerSecond = TenMegabits / 10);
                await traffic.ReachAsync(200, 50, CancellationToken.None);
                var leader = await cluster.FindLeaderAsync(CancellationToken.None);
                await leader.KillAsync();
                await traffic.ReachAsync(100, 20, CancellationToken.None);
                leader.Start();
                return $"{leader.Name} killed with entries in flight";
        }
    }

    // Puts relays in front of a node, so that the other members connect through them.
    private static Relay[] BehindRelays(ProductionNode node)
    {
        node.MemberHost = "127.0.0.2";
        return
        [
            .. new[] { node.Raft, node.Peer }.Select(
                own => new Relay(new IPEndPoint(IPAddress.Parse(node.MemberHost), own.Port), own)),
        ];
    }
}
