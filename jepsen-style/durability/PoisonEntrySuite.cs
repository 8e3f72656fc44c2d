using Sched.Sdk;
using Sched.Tests.Production;

namespace Sched.JepsenStyle.Durability;

/// <summary>
/// Submits a job that crashes the engine on one node or on all nodes. Nodes that exit are restarted, as a service
/// manager would do. The cluster must recover automatically.
/// </summary>
internal sealed class PoisonEntrySuite(string schedd)
{
    public const string Kind = "poisoned";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    public async IAsyncEnumerable<Round> RunAsync(int seed, int rounds, string directory)
    {
        // Each round uses a new cluster, because a cluster skips at most one failing log entry every ten minutes.
        for (var i = 0; i < rounds; i++)
        {
            var own = Path.Combine(directory, $"{seed + i}");
            Directory.CreateDirectory(own);
            using var cluster = new ProductionCluster(schedd, own)
            {
                Seed = seed + i,
                IsSupervised = true,
                Settings = Settings.OftenCheckpoints,
            };
            var isEverywhere = (seed + i) % 2 == 0;
            foreach (var node in cluster.Nodes.Take(isEverywhere ? cluster.Nodes.Length : 1))
            {
                node.InjectFault("SCHED_TEST_POISON", "always");
            }

            await cluster.StartAsync(CancellationToken.None);
            yield return await RunOneAsync(cluster, seed + i, isEverywhere);
        }
    }

    private static async Task<Round> RunOneAsync(ProductionCluster cluster, int seed, bool isEverywhere)
    {
        await using var traffic = new BackgroundLoad(cluster, $"{Kind}{seed}");
        await traffic.ReachAsync(100, 30, CancellationToken.None);
        using var stop = new CancellationTokenSource();
        var keeping = KeepAsync(cluster, stop.Token);
        using var client = new SchedClient(
            cluster.ClientOptions(cluster.Tokens.Load) with { Timeout = TimeSpan.FromMinutes(1) });
        var answer = await SubmitPoisonAsync(client, $"bad-{seed}");
        await traffic.ReachAsync(150, 50, CancellationToken.None);
        var round = await ConvergenceCheck.CheckAsync(
            Kind, seed,
            $"{(isEverywhere ? "all nodes fail" : "one node fails")}, the caller got '{answer}', "
                + $"{traffic.WorstGapMs} ms without a submit",
            cluster, traffic, CancellationToken.None);
        await stop.CancelAsync();
        await keeping;
        var expected = isEverywhere ? ErrorReasons.RequestSkipped : "";
        return answer == expected ? round : round with { End = RoundResult.Failed };
    }

    private static async Task<string> SubmitPoisonAsync(SchedClient client, string id)
    {
        try
        {
            await client.SubmitAsync(new JobRequest { Id = id, Type = "poison", Queue = "later" });
            return "";
        }
        catch (SchedException e)
        {
            return e.Reason;
        }
    }

    private static async Task KeepAsync(ProductionCluster cluster, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            foreach (var node in cluster.Nodes.Where(static node => node.HasEndedByItself))
            {
                node.Start();
            }

            await Task.Delay(Pause, CancellationToken.None);
        }
    }
}
