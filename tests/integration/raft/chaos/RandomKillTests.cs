using System.Globalization;
using Xunit;

namespace Sched.Tests.Integration.Raft.Chaos;

/// <summary>
/// Kills the processes of a three-replica cluster with SIGKILL at random moments. Each replica keeps two checkpoints,
/// and the test sometimes corrupts the newer one.
/// </summary>
public sealed class RandomKillTests(ITestOutputHelper output)
{
    private const int Clients = 16;

    // Short runs checkpoint more often, so that some kills land during a checkpoint.
    private static int CheckpointEntries => Duration < TimeSpan.FromMinutes(1) ? 200 : 2000;

    private static TimeSpan Duration => TimeSpan.FromSeconds(
        int.Parse(Environment.GetEnvironmentVariable("SCHED_CHAOS_SECONDS") ?? "15", CultureInfo.InvariantCulture));

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task Random_kills_of_three_processes_keep_digests_equal()
    {
        var seed = Random.Shared.Next();
        using var cluster = new ReplicaCluster(3, CheckpointEntries, seed);
        foreach (var replica in cluster.Replicas)
        {
            replica.Start();
        }

        await Eventually.HoldsAsync(async () => await cluster.LeaderAsync() is not null, "a replica leads");
        using var stop = new CancellationTokenSource();
        var clients = Enumerable.Range(0, Clients)
            .Select(i => new AppendingClient(i, cluster.LinePorts, seed + i)).ToArray();
        var appending = Task.WhenAll(clients.Select(client => client.RunAsync(stop.Token)));
        var monitor = new DigestMonitor(cluster);
        var watching = monitor.RunAsync(stop.Token);

        var start = TimeProvider.System.GetTimestamp();
        while (TimeProvider.System.GetElapsedTime(start) < Duration)
        {
            await Eventually.PassesAsync(TimeSpan.FromMilliseconds(Random.Shared.Next(400, 2000)));
            await cluster.KillSomeAsync();
        }

        await Eventually.HoldsAsync(async () => await cluster.LeaderAsync() is not null, "a replica leads at the end");
        await stop.CancelAsync();
        await Task.WhenAll(appending, watching);
        await FinalCheck.AssertAsync(cluster, clients);
        output.WriteLine(
            $"seed {seed}: {cluster.Kills} kills, {cluster.Starts} starts, {cluster.Corruptions} corrupt newest "
            + "checkpoints, "
            + $"{cluster.Fallbacks} fallbacks, {clients.Sum(client => client.Acknowledged.Count)} acknowledged, "
            + $"{clients.Sum(client => client.Unknown)} unknown, {monitor.Comparisons} comparisons under way");

        // Not every corruption causes a fallback to the older checkpoint, because a replica may be killed again before
        // it reads the corrupt one.
        Assert.InRange(cluster.Fallbacks, cluster.Corruptions / 2, cluster.Corruptions);
    }
}
