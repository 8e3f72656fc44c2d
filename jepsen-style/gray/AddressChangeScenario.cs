using System.Text.Json.Nodes;
using Sched.Tests.Production;

namespace Sched.JepsenStyle.Gray;

/// <summary>Restarts all nodes with new addresses. Each node's configuration lists only one other node.</summary>
internal sealed class AddressChangeScenario(string schedd) : IGrayScenario
{
    private static readonly TimeSpan MaxLeaderless = TimeSpan.FromSeconds(20);

    public string Name => "addresses";

    public async Task<ScenarioResult> RunAsync(string directory, bool isShort, CancellationToken cancellation)
    {
        using var cluster = new ProductionCluster(schedd, directory);
        await cluster.StartAsync(cancellation);
        await cluster.StartWorkloadAsync();
        var nodes = cluster.Nodes;
        await Task.WhenAll(nodes.Select(static node => node.StopAsync()));
        foreach (var node in nodes)
        {
            node.Move();
        }

        var start = TimeProvider.System.GetTimestamp();
        for (var i = 0; i < nodes.Length; i++)
        {
            nodes[i].Configure("member", new JsonArray(nodes[i].Membership, nodes[(i + 1) % nodes.Length].Membership));
            nodes[i].Start();
        }

        var leader = await cluster.FindLeaderAsync(cancellation);
        var leaderless = TimeProvider.System.GetElapsedTime(start);
        var result = new ScenarioResult(
            leaderless <= MaxLeaderless,
            $"all nodes have new addresses; {leader.Name} leads {leaderless.TotalSeconds:0.0} s after their start");
        return await result.CheckAsync(cluster, cancellation);
    }
}
