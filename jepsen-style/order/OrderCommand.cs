using Sched.JepsenStyle.Cluster;
using Sched.JepsenStyle.Workers;
using Sched.Sdk;

namespace Sched.JepsenStyle.Order;

/// <summary>
/// Runs an ordered queue while attempts fail and workers and leaders are killed. The workers' histories must show every
/// job, and each key in order.
/// </summary>
internal static class OrderCommand
{
    private const int JobsPerCall = 2_000;

    // The kills are spread evenly over the jobs. Each kills a worker, and every second one also kills the leader.
    private const int Kills = 6;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(2);

    private static readonly WorkerPlan Plan = new()
    {
        Workers = 3,
        Queue = "ordered",
        Slots = 64,
        HandlerTime = TimeSpan.FromMilliseconds(1),
        FailEvery = 100,
    };

    private static readonly QueuePolicy Policy = new()
    {
        Ordering = QueueOrdering.Block,
        Retry = new RetryPolicy { MaxAttempts = 100, Backoff = Pause, BackoffMax = TimeSpan.FromSeconds(1) },
    };

    public static Task<bool> RunAsync(ReadOnlyMemory<string> words, CancellationToken cancellation) =>
        HarnessRun.RunAsync(new HarnessRunKind(CheckAsync, "--jobs", "--keys"), words, cancellation);

    private static async Task<bool> CheckAsync(HarnessRun harness, CancellationToken cancellation)
    {
        var jobs = harness.Options.Number("--jobs", 100_000, 1, 10_000_000);
        var keys = harness.Options.Number("--keys", 10_000, 1, 1_000_000);
        var cluster = await harness.StartThreeAsync(cancellation);
        using var client = cluster.NewClient();
        await client.Admin.PutQueueAsync(Plan.Queue, Policy, cancellation);
        using var workers = new WorkerProcesses(Plan, string.Join(',', cluster.Endpoints), harness.Directory);
        workers.StartAll();
        await cluster.WaitForSessionsAsync(Plan.Workers, cancellation);

        var history = new OrderHistory(jobs, keys);
        var submitting = SubmitAsync(client, jobs, keys, cancellation);
        var (kills, progressAt) = (0, TimeProvider.System.GetTimestamp());
        while (history.Succeeded < jobs && !submitting.IsFaulted
            && TimeProvider.System.GetElapsedTime(progressAt) < StallTimeout)
        {
            await Task.Delay(Pause, cancellation);
            var before = history.Succeeded;
            workers.ReadNew(history.Add);
            progressAt = history.Succeeded > before ? TimeProvider.System.GetTimestamp() : progressAt;
            if (kills < Kills && history.Succeeded > (long)jobs * (kills + 1) / (Kills + 1))
            {
                var victims = await KillAsync(cluster, workers, kills++, cancellation);
                harness.Say($"Killed and restarted {victims} after {history.Succeeded:N0} of {jobs:N0} jobs.");
            }
        }

        await submitting.WaitAsync(StallTimeout, cancellation);
        await workers.StopAllAsync();
        workers.ReadNew(history.Add);
        var (lost, wrong) = (jobs - history.Succeeded, history.FindOutOfOrder());
        harness.Print("order", new
        {
            jobs,
            keys,
            kills,
            history.Starts,
            history.Failures,
            lost,
            OutOfOrder = wrong.Length,
            Examples = wrong.Take(10),
        });
        return lost == 0 && wrong.Length == 0;
    }

    // No call contains two jobs of one key, and each call is repeated until all its jobs are acknowledged. So the
    // submission order of a key is the order of its job numbers.
    private static async Task SubmitAsync(SchedClient client, int jobs, int keys, CancellationToken cancellation)
    {
        foreach (var numbers in Enumerable.Range(0, jobs).Chunk(Math.Min(keys, JobsPerCall)))
        {
            var requests = Array.ConvertAll(numbers, number => new JobRequest
            {
                Id = OrderHistory.IdOf(number),
                Type = "ordered",
                Queue = Plan.Queue,
                Key = $"key-{number % keys}",
            });
            while ((await client.SubmitManyAsync(requests, cancellation))
                .Select(static result => result.Error).OfType<SchedException>().FirstOrDefault() is { } error)
            {
                await Task.Delay(error.IsTransient ? Pause : throw error, cancellation);
            }
        }
    }

    private static async Task<string> KillAsync(
        LocalCluster cluster, WorkerProcesses workers, int kill, CancellationToken cancellation)
    {
        var worker = kill % Plan.Workers;
        var victims = $"worker {workers.NameOf(worker)}";
        await workers.KillAsync(worker);
        workers.Start(worker);
        if (kill % 2 == 0)
        {
            return victims;
        }

        var leader = await cluster.FindLeaderAsync(cancellation);
        await leader.KillAsync();
        cluster.Restart(leader);
        return $"{victims} and the leader, node {leader.Name},";
    }
}
