using System.Globalization;
using Xunit;

namespace Sched.Tests.Integration.Raft.Chaos;

/// <summary>
/// Kills leaders during replication. Records are up to 250 KB and socket buffers are small, so most kills leave a
/// partial entry in flight.
/// </summary>
public sealed class LeaderKillTests(ITestOutputHelper output)
{
    private const int Clients = 8;
    private const int MaxRecordBytes = 250_000;
    private const int CheckpointEntries = 500;

    private static int Rounds => int.Parse(
        Environment.GetEnvironmentVariable("SCHED_KILL_ROUNDS") ?? "15", CultureInfo.InvariantCulture);

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Leaders_killed_while_they_send_large_entries_lose_nothing()
    {
        var seed = int.Parse(
            Environment.GetEnvironmentVariable("SCHED_KILL_SEED") ?? "1", CultureInfo.InvariantCulture);
        using var cluster = new ReplicaCluster(3, CheckpointEntries, seed, isRelayed: true);
        foreach (var replica in cluster.Replicas)
        {
            replica.Start();
        }

        using var stop = new CancellationTokenSource();
        var clients = Enumerable.Range(0, Clients)
            .Select(i => new AppendingClient(i, cluster.LinePorts, seed + i, MaxRecordBytes)).ToArray();
        var appending = Task.WhenAll(clients.Select(client => client.RunAsync(stop.Token)));
        for (var round = 0; round < Rounds; round++)
        {
            await cluster.KillLeaderAsync();
        }

        await Eventually.HoldsAsync(async () => await cluster.LeaderAsync() is not null, "a replica leads at the end");
        await stop.CancelAsync();
        await appending;
        await FinalCheck.AssertAsync(cluster, clients);
        output.WriteLine(
            $"seed {seed}: {cluster.Kills} leaders killed, {clients.Sum(client => client.Acknowledged.Count)} records "
            + $"acknowledged, {clients.Sum(client => client.Unknown)} of unknown end");
        Assert.All(clients, client => Assert.NotEmpty(client.Acknowledged));
    }
}
