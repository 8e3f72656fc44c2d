using Sched.JepsenStyle;
using Sched.JepsenStyle.Cluster;
using Sched.Sdk;

namespace Sched.ClusterBench;

/// <summary>
/// Measures a failover, a restart after SIGKILL and the replacement of a node, on three nodes with a large backlog,
/// while an application submits and runs immediate jobs at a constant rate.
/// </summary>
internal sealed class BacklogBenchmark(HarnessRun harness)
{
    private const int PayloadBytes = 100;

    // A node's size on disk, measured with jobs that are stored individually. Blocks are smaller.
    private const int MaxDiskBytesPerJob = 330;

    private static readonly TimeSpan WaitingRange = TimeSpan.FromDays(30);
    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(250);

    // The limit for all phases together.
    private static readonly TimeSpan MaxDuration = TimeSpan.FromHours(1);

    // The lead gives the workers time to connect.
    private static readonly DueWorkers Workers =
        new() { Lead = TimeSpan.FromSeconds(3), Limit = TimeSpan.FromMinutes(1) };

    private readonly int _jobs = harness.Options.Number("--jobs", 30_000_000, 1_000, 500_000_000);
    private readonly int _rate = harness.Options.Number("--rate", 2_000, 1, 10_000);
    private readonly TimeSpan _settle = TimeSpan.FromSeconds(harness.Options.Number("--settle-secs", 10, 1, 300));

    private readonly TimeSpan _requestSpan =
        TimeSpan.FromSeconds(harness.Options.Number("--request-span-secs", 50, 0, 2_000_000));

    public static Task<bool> MeasureAsync(HarnessRun harness, CancellationToken cancellation) =>
        new BacklogBenchmark(harness).RunAsync(cancellation);

    // A node has caught up when it has applied what was committed at the previous poll. The load never stops, so the
    // last report of a killed node is never enough.
    private static async Task CatchUpAsync(LocalCluster cluster, LocalNode node, CancellationToken cancellation)
    {
        using var client = cluster.NewClient();
        var committed = long.MaxValue;
        while (true)
        {
            await cluster.FindLeaderAsync(cancellation);
            var members = (await client.ReadClusterAsync(cancellation)).Members;
            if (members.Any(member => member.Name == node.Name && member.AppliedIndex >= committed))
            {
                return;
            }

            committed = members.Max(static member => member.CommitIndex);
            await Task.Delay(TimeSpan.FromSeconds(1), cancellation);
        }
    }

    private static async Task ReplaceAsync(LocalCluster cluster, LocalNode node, CancellationToken cancellation)
    {
        await node.KillAsync();
        await Task.Run(() => Directory.Delete(node.Directory, recursive: true), cancellation);
        cluster.Restart(node);
        using var client = cluster.NewClient();
        await client.RemoveMemberAsync(node.Name);
        await cluster.AddMemberAsync(node, cancellation);
        await CatchUpAsync(cluster, node, cancellation);
    }

    private async Task<bool> RunAsync(CancellationToken cancellation)
    {
        var (needed, free) = (3L * _jobs * MaxDiskBytesPerJob, new DriveInfo(harness.Directory).AvailableFreeSpace);
        if (needed > free)
        {
            throw new UsageException(
                $"{_jobs:N0} jobs on three nodes need up to {needed / 1e9:F0} GB, but {harness.Directory} has "
                + $"{free / 1e9:F0} GB. Lower --jobs, or set TMPDIR to a larger disk.");
        }

        var cluster = await harness.StartThreeAsync(_jobs, cancellation);
        await LoadAsync(cluster, cancellation);

        var recorder = new StartTimeRecorder(
            TimeProvider.System.GetUtcNow() + Workers.Lead, TimeSpan.FromSeconds(1) / _rate,
            _rate * (int)MaxDuration.TotalSeconds);
        var load = new SustainedLoad(recorder, "immediate", keys: 0);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        stop.CancelAfter(MaxDuration);
        var end = DateTimeOffset.MaxValue;
        var submitting = load.RunAsync(cluster.Endpoints, cancellation);
        var working = Workers.RunAsync(cluster.Endpoints, "default", "immediate", recorder, IsDone, cancellation);
        await recorder.WaitUntilDueAsync(cancellation);
        var phases = await RunPhasesAsync(cluster, load, stop.Token);
        load.Stop();
        await submitting;
        end = TimeProvider.System.GetUtcNow() + Workers.Limit;
        await working;

        phases.ForEach(phase => Print(phase, load));
        var lost = load.CountLost();
        harness.Print("backlog", new
        {
            jobs = _jobs,
            rate = _rate,
            failed = load.Failed,
            lost,
            duplicates = recorder.Doubles,
            early = recorder.Early,
        });
        return load.Failed == 0 && lost == 0 && recorder.Doubles == 0 && recorder.Early == 0;

        bool IsDone() => submitting.IsCompleted
            && (recorder.Accepted >= load.Sent - load.Failed || TimeProvider.System.GetUtcNow() > end);
    }

    // The due times ascend within each request, so that the SDK sends it as a block.
    private async Task LoadAsync(LocalCluster cluster, CancellationToken cancellation)
    {
        using var client = new SchedClient(cluster.ClientOptions with { Timeout = TimeSpan.FromMinutes(2) });
        var (start, payload) = (TimeProvider.System.GetUtcNow(), new byte[PayloadBytes]);
        await BulkLoad.SubmitAsync(client, _jobs, NewJob, TimeSpan.Zero, cancellation);
        var seconds = (TimeProvider.System.GetUtcNow() - start).TotalSeconds;
        harness.Print(
            "backlog-load", new { jobs = _jobs, load_s = Math.Round(seconds), jobs_per_s = (int)(_jobs / seconds) });

        JobRequest NewJob(int number)
        {
            var (request, position) = Math.DivRem(number, BulkLoad.JobsPerRequest);
            var delay = TimeSpan.FromSeconds(StartTimeRecorder.DelayMsOf(request, (long)WaitingRange.TotalSeconds));
            return new JobRequest
            {
                Type = "noop",
                Queue = "waiting",
                Due = start.AddDays(1) + delay + (_requestSpan * position / BulkLoad.JobsPerRequest),
                Payload = payload,
            };
        }
    }

    private async Task<List<Phase>> RunPhasesAsync(
        LocalCluster cluster, SustainedLoad load, CancellationToken cancellation)
    {
        List<Phase> phases = [];
        await MeasureAsync("warm-up", null, static () => Task.CompletedTask);
        await MeasureAsync("steady", null, static () => Task.CompletedTask);

        var killed = await cluster.FindLeaderAsync(cancellation);
        await MeasureAsync("failover", killed, () => cluster.ReplaceAsync(killed, cancellation));
        await MeasureAsync("restart", killed, () =>
        {
            cluster.Restart(killed);
            return CatchUpAsync(cluster, killed, cancellation);
        });

        var leader = await cluster.FindLeaderAsync(cancellation);
        var follower = cluster.Nodes.First(node => node != leader && node != killed);
        await MeasureAsync("replacement", follower, () => ReplaceAsync(cluster, follower, cancellation));
        return phases;

        async Task MeasureAsync(string name, LocalNode? node, Func<Task> recover)
        {
            var (first, start) = (load.Sent, TimeProvider.System.GetTimestamp());
            var (peakBytes, recovering) = (new long[cluster.Nodes.Length], recover());
            await SampleMemoryAsync(cluster, peakBytes, recovering);
            var duration = TimeProvider.System.GetElapsedTime(start);
            await SampleMemoryAsync(cluster, peakBytes, Task.Delay(_settle, cancellation));
            long[] diskBytes = [.. cluster.Nodes.Select(static each => new NodeMeter(each).ReadDiskBytes())];
            phases.Add(new Phase(name, node?.Name, first..load.Sent, duration, peakBytes, diskBytes));
            await Console.Error.WriteLineAsync($"The {name} phase has ended.");
        }
    }

    private static async Task SampleMemoryAsync(LocalCluster cluster, long[] peakBytes, Task until)
    {
        while (await Task.WhenAny(until, Task.Delay(SampleInterval)) != until)
        {
            foreach (var (i, node) in cluster.Nodes.Index())
            {
                peakBytes[i] = Math.Max(peakBytes[i], ReadMemory(node));
            }
        }

        await until;
    }

    // Returns 0 for a node that is down, or is being killed or restarted.
    private static long ReadMemory(LocalNode node)
    {
        try
        {
            return node.IsRunning ? ProcessMemory.Of(node.ProcessId).Anonymous : 0;
        }
        catch (Exception e) when (e is IOException or InvalidOperationException)
        {
            return 0;
        }
    }

    private void Print(Phase phase, SustainedLoad load)
    {
        var (submitsUs, startsUs) = (load.SubmitsUs(phase.Jobs), load.StartsUs(phase.Jobs));
        harness.Print("backlog-phase", new
        {
            phase = phase.Name,
            node = phase.Node,
            recovered_s = Math.Round(phase.Duration.TotalSeconds, 1),
            submit_p99_ms = Percentile.Ms(submitsUs, 99),
            submit_max_ms = Percentile.Ms(submitsUs, 100),
            start_p99_ms = Percentile.Ms(startsUs, 99),
            start_max_ms = Percentile.Ms(startsUs, 100),
            peak_memory_mb = phase.PeakMemoryBytes.Select(static bytes => bytes >> 20).ToArray(),
            disk_mb = phase.DiskBytes.Select(static bytes => bytes >> 20).ToArray(),
        });
    }

    /// <param name="Jobs">The numbers of the jobs that were submitted in the phase.</param>
    /// <param name="Duration">The time until the cluster had recovered.</param>
    private sealed record Phase(
        string Name, string? Node, Range Jobs, TimeSpan Duration, long[] PeakMemoryBytes, long[] DiskBytes);
}
