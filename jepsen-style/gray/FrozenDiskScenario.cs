using System.Collections.Concurrent;
using Sched.JepsenStyle.Durability;
using Sched.Sdk;
using Sched.Tests.Production;

namespace Sched.JepsenStyle.Gray;

/// <summary>
/// Freezes the leader's file system, like a disconnected network disk. Another node must soon accept jobs, and running
/// jobs must not restart.
/// </summary>
internal sealed class FrozenDiskScenario(string schedd) : IGrayScenario
{
    private const int ImageMb = 300;
    private const int Jobs = 4;
    private const string Queue = "frozen";

    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    public string Name => "frozen disk";

    public async Task<ScenarioResult> RunAsync(string directory, bool isShort, CancellationToken cancellation)
    {
        if (DiskImage.Rejection(directory) is { } rejection)
        {
            return ScenarioResult.NotTried(rejection);
        }

        var frozenFor = TimeSpan.FromSeconds(isShort ? 8 : 60);
        using var disks = new DiskImages(directory, ImageMb);
        using var cluster = new ProductionCluster(schedd, directory);
        var leader = await cluster.StartAsync(cancellation);
        await cluster.StartWorkloadAsync();
        using var client = cluster.NewClient();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var starts = new ConcurrentQueue<string>();
        var ends = 0;
        var worker = new JobWorker(
            cluster.WorkerOptions(cluster.Tokens.Load) with { Queues = [Queue], SessionTtl = TimeSpan.FromSeconds(3) },
            async (context, cancelled) =>
            {
                starts.Enqueue(context.Id);
                await Task.Delay(frozenFor, cancelled);
                Interlocked.Increment(ref ends);
                return JobResult.Success();
            }).RunAsync(stop.Token);
        var jobs = Enumerable.Range(1, Jobs).Select(static _ => new JobRequest { Type = "t", Queue = Queue });
        await client.TrySubmitManyAsync([.. jobs], cancellation);
        await Eventually.HoldsAsync(() => starts.Count == Jobs, Timeout);

        TimeSpan slowest;
        string next;
        using (disks[leader.Name[1] - '1'].Freeze())
        {
            slowest = await SlowestSubmit.FindAsync(client, frozenFor, cancellation);
            next = (await client.ReadClusterAsync(cancellation)).Leader;
        }

        await Eventually.HoldsAsync(() => ends >= Jobs, Timeout);
        await stop.CancelAsync();
        await worker;
        var result = new ScenarioResult(
            slowest <= MaxSilence && next != leader.Name && ends == Jobs && starts.Count == Jobs,
            $"{leader.Name}'s disk freezes for {frozenFor.TotalSeconds:0} s: {next} leads, the slowest submit took "
                + $"{slowest.TotalSeconds:0.0} s, and {Jobs} running jobs had {starts.Count} starts and {ends} "
                + "completions");
        return await result.CheckAsync(cluster, cancellation);
    }
}
