using Sched.Tests.Production;

namespace Sched.JepsenStyle.Gray;

/// <summary>Runs two busy loops alongside a lightly loaded cluster. The leader must not change.</summary>
internal sealed class NoisyNeighborScenario(string schedd) : IGrayScenario
{
    private const int Loops = 2;

    public string Name => "loops";

    public async Task<ScenarioResult> RunAsync(string directory, bool isShort, CancellationToken cancellation)
    {
        using var cluster = new ProductionCluster(schedd, directory);
        await cluster.StartAsync(cancellation);
        await cluster.StartWorkloadAsync();
        using var client = cluster.NewClient();
        var before = await client.ReadClusterAsync(cancellation);
        var time = isShort ? TimeSpan.FromSeconds(15) : TimeSpan.FromMinutes(10);
        TimeSpan longest;
        using (new BusyLoops(Loops, directory))
        {
            longest = await SlowestSubmit.FindAsync(client, time, cancellation);
        }

        var after = await client.ReadClusterAsync(cancellation);
        var result = new ScenarioResult(
            after.Term == before.Term,
            $"with {Loops} busy loops for {time.TotalSeconds:0} s: {after.Term - before.Term} elections, "
                + $"the slowest submit took {longest.TotalMilliseconds:0} ms");
        return await result.CheckAsync(cluster, cancellation);
    }
}
