using Sched.Tests.Production;

namespace Sched.JepsenStyle.Durability;

/// <summary>
/// One node loses its disk and rejoins at its old address while a second node lags far behind and the leader is down.
/// The two running nodes must not commit anything, because they lack acknowledged jobs that were stored only on the
/// leader and on the lost disk.
/// </summary>
internal sealed class DiskLossSuite(string schedd)
{
    public const string Kind = "wiped";

    private static readonly TimeSpan Watched = TimeSpan.FromSeconds(4);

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
            yield return await RunOneAsync(cluster, seed + i);
        }
    }

    private static async Task<Round> RunOneAsync(ProductionCluster cluster, int seed)
    {
        await using var traffic = new BackgroundLoad(cluster, $"{Kind}{seed}");
        await traffic.ReachAsync(100, 30, CancellationToken.None);
        var leader = await cluster.FindLeaderAsync(CancellationToken.None);
        var (lost, lagging) = (
            cluster.Nodes.First(node => node != leader), cluster.Nodes.Last(node => node != leader));
        await lagging.KillAsync();
        await traffic.ReachAsync(150, 50, CancellationToken.None);

        // At this point only the leader and one follower have the newest jobs. Kill both, and wipe the follower's disk.
        await lost.KillAsync();
        await leader.KillAsync();
        Directory.Delete(lost.Directory, recursive: true);
        lost.Start();
        lagging.Start();
        var before = traffic.Submitted;
        await Task.Delay(Watched);
        var committed = traffic.Submitted - before;

        leader.Start();
        await cluster.FindLeaderAsync(CancellationToken.None);
        using var client = cluster.NewClient();
        await client.RemoveMemberAsync(lost.Name);
        await cluster.AddMemberAsync(lost, CancellationToken.None);
        await traffic.ReachAsync(50, 20, CancellationToken.None);
        var round = await ConvergenceCheck.CheckAsync(
            Kind, seed, $"{lost.Name} wiped, {lagging.Name} behind, {committed} jobs committed without {leader.Name}",
            cluster, traffic, CancellationToken.None);
        return committed == 0 ? round : round with { End = RoundResult.Failed };
    }
}
