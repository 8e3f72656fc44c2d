using Sched.Tests.Nodes;
using Sched.Tests.Production;

namespace Sched.JepsenStyle.Durability;

/// <summary>
/// Simulates a power loss on one node or on all nodes. The processes are frozen first, because shutting down the file
/// system during a write can lose even synced data, which a real power loss would not.
/// </summary>
internal sealed class PowerLossSuite(string schedd, bool isForAll)
{
    public const string OneKind = "power of one";
    public const string AllKind = "power of all";
    private const int ImageMb = 600;

    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(2);

    private string Kind => isForAll ? AllKind : OneKind;

    public async IAsyncEnumerable<Round> RunAsync(int seed, int rounds, string directory)
    {
        if (DiskImage.Rejection(directory) is { } rejection)
        {
            yield return new Round(Kind, seed, RoundResult.Skipped, rejection);
            yield break;
        }

        using var disks = new DiskImages(directory, ImageMb);
        using var cluster = new ProductionCluster(schedd, directory)
        {
            Seed = seed,
            Settings = Settings.OftenCheckpoints,
        };
        await cluster.StartAsync(CancellationToken.None);
        for (var i = 0; i < rounds; i++)
        {
            yield return await RunOneAsync(cluster, disks, seed + i);
        }
    }

    private async Task<Round> RunOneAsync(ProductionCluster cluster, DiskImages disks, int seed)
    {
        var random = new Random(seed);
        await using var traffic = new BackgroundLoad(cluster, $"p{seed}");
        await traffic.ReachAsync(200 + random.Next(300), 50, CancellationToken.None);
        int[] victims = isForAll ? [0, 1, 2] : [random.Next(3)];
        foreach (var victim in victims)
        {
            await FreezeAsync(cluster.Nodes[victim]);
        }

        foreach (var victim in victims)
        {
            disks[victim].CutPower();
        }

        foreach (var victim in victims)
        {
            await cluster.Nodes[victim].KillAsync();
            disks[victim].Remount();
        }

        foreach (var victim in victims)
        {
            cluster.Nodes[victim].Start();
        }

        await traffic.ReachAsync(50, 20, CancellationToken.None);
        return await ConvergenceCheck.CheckAsync(
            Kind, seed, $"{string.Join(", ", victims.Select(it => cluster.Nodes[it].Name))} without power", cluster,
            traffic, CancellationToken.None);
    }

    private static async Task FreezeAsync(ProductionNode node)
    {
        node.Signal(UnixSignal.Stop);
        var status = $"/proc/{node.ProcessId}/status";
        while (!File.ReadLines(status).Any(static line => line.StartsWith("State:\tT", StringComparison.Ordinal)))
        {
            await Task.Delay(Look);
        }
    }
}
