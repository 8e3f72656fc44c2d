using Sched.JepsenStyle;
using Sched.JepsenStyle.Cluster;
using Sched.Sdk;

namespace Sched.ClusterBench.Backlog;

/// <summary>
/// Measures three nodes with a large backlog, while an application submits and runs immediate jobs at a constant rate.
/// bench/README.md describes the phases.
/// </summary>
internal sealed class BacklogBenchmark(HarnessRun harness)
{
    public static readonly string[] OptionNames =
    [
        "--jobs", "--keys", "--payload-bytes", "--rate", "--steady-secs", "--settle-secs", "--memory-mb", "--phases",
    ];

    private const int LoadKeyCount = 1_000;
    private const int WindowSeconds = 10;

    // A node's size on disk without the payload, measured with jobs that are stored individually. Blocks are smaller.
    private const int DiskBytesPerKeyedJob = 230;
    private const int DiskBytesPerPlainJob = 100;

    private static readonly string[] PhaseNames = ["steady", "failover", "replacement", "rewrite", "spike", "restore"];
    private static readonly TimeSpan WaitingRange = TimeSpan.FromDays(30);

    // The due times of a request without keys ascend within this span, so that it is stored as a block.
    private static readonly TimeSpan RequestSpan = TimeSpan.FromSeconds(50);

    // The limit for all phases under load together.
    private static readonly TimeSpan MaxDuration = TimeSpan.FromHours(1);

    // The lead gives the workers time to connect.
    private static readonly DueWorkers Workers =
        new() { Lead = TimeSpan.FromSeconds(3), Limit = TimeSpan.FromMinutes(1) };

    private readonly int _jobs = harness.Options.Number("--jobs", 100_000_000, 0, 500_000_000);
    private readonly int _keys = harness.Options.Number("--keys", 0, 0, 1_000_000);
    private readonly int _payloadBytes = harness.Options.Number("--payload-bytes", 20, 0, 10_000);
    private readonly int _rate = harness.Options.Number("--rate", 10_000, 1, 10_000);
    private readonly long _memoryBytes = (long)harness.Options.Number("--memory-mb", 6_500, 0, 1 << 20) << 20;
    private readonly TimeSpan _steady = TimeSpan.FromSeconds(harness.Options.Number("--steady-secs", 120, 1, 1_800));
    private readonly TimeSpan _settle = TimeSpan.FromSeconds(harness.Options.Number("--settle-secs", 20, 1, 300));
    private readonly string[] _phases = SelectPhases(harness.Options.Text("--phases") ?? "steady,failover,spike");

    public static Task<bool> MeasureAsync(HarnessRun harness, CancellationToken cancellation) =>
        new BacklogBenchmark(harness).RunAsync(cancellation);

    private static string[] SelectPhases(string list) => list.Split(',').Except(PhaseNames).FirstOrDefault() is { } name
        ? throw new UsageException($"--phases contains '{name}'. Use {string.Join(", ", PhaseNames)}.")
        : list.Split(',');

    private async Task<bool> RunAsync(CancellationToken cancellation)
    {
        var needed = 3L * _jobs * (_payloadBytes + (_keys > 0 ? DiskBytesPerKeyedJob : DiskBytesPerPlainJob));
        if (new DriveInfo(harness.Directory).AvailableFreeSpace is var free && needed > free)
        {
            throw new UsageException(
                $"{_jobs:N0} jobs on three nodes need up to {needed / 1e9:F0} GB, but {harness.Directory} has "
                + $"{free / 1e9:F0} GB. Lower --jobs, or set TMPDIR to a larger disk.");
        }

        // The load's finished jobs need room in the index too.
        var expectedJobs = _jobs + (_rate * 500L);
        var cluster = await (_memoryBytes == 0
            ? harness.StartThreeAsync(expectedJobs, cancellation)
            : harness.StartOnLimitedDisksAsync(_memoryBytes, expectedJobs, cancellation, requiresTls: false));
        await LoadAsync(cluster, cancellation);
        return await RunUnderLoadAsync(cluster, cancellation)
            & (!_phases.Contains("spike") || await RunSpikeAsync(cluster, cancellation))
            & (!_phases.Contains("restore") || await RestoreAsync(cluster, cancellation));
    }

    private async Task LoadAsync(LocalCluster cluster, CancellationToken cancellation)
    {
        using var client = new SchedClient(cluster.ClientOptions with { Timeout = TimeSpan.FromMinutes(2) });
        var (start, payload) = (TimeProvider.System.GetUtcNow(), new byte[_payloadBytes]);
        var meter = new PhaseMeter(cluster.Nodes);
        await meter.SampleUntilAsync(BulkLoad.SubmitAsync(client, _jobs, NewJob, TimeSpan.Zero, cancellation));
        harness.Print("backlog-load", new
        {
            jobs = _jobs,
            keys = _keys,
            load_s = Math.Round((TimeProvider.System.GetUtcNow() - start).TotalSeconds),
            peak_memory_mb = meter.PeakMemoryMb,
            written_mb = meter.WrittenMb,
        });

        JobRequest NewJob(int number)
        {
            var (request, position) = _keys > 0 ? (number, 0) : Math.DivRem(number, BulkLoad.JobsPerRequest);
            var delay = TimeSpan.FromSeconds(StartTimeRecorder.DelayMsOf(request, (long)WaitingRange.TotalSeconds));
            return new JobRequest
            {
                Type = "noop",
                Queue = "waiting",
                Key = _keys > 0 ? $"key-{number % _keys}" : null,
                Due = start.AddDays(1) + delay + (RequestSpan * position / BulkLoad.JobsPerRequest),
                Payload = payload,
            };
        }
    }

    private async Task<bool> RunUnderLoadAsync(LocalCluster cluster, CancellationToken cancellation)
    {
        var recorder = new StartTimeRecorder(
            TimeProvider.System.GetUtcNow() + Workers.Lead, TimeSpan.FromSeconds(1) / _rate,
            _rate * (int)MaxDuration.TotalSeconds);
        var load = new SustainedLoad(recorder, "immediate", LoadKeyCount);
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

    private async Task<List<Phase>> RunPhasesAsync(
        LocalCluster cluster, SustainedLoad load, CancellationToken cancellation)
    {
        var (phases, recoveries) = (new List<Phase>(), new Recoveries(cluster, cancellation));
        await MeasureAsync("warm-up", null, static () => Task.CompletedTask, _settle);
        if (_phases.Contains("steady"))
        {
            await MeasureAsync("steady", null, static () => Task.CompletedTask, _steady);
        }

        if (_phases.Contains("failover"))
        {
            var killed = await cluster.FindLeaderAsync(cancellation);
            await MeasureAsync("failover", killed, () => cluster.ReplaceAsync(killed, cancellation), _settle);
            await MeasureAsync("restart", killed, () => recoveries.RestartAsync(killed), _settle);
        }

        if (_phases.Contains("replacement"))
        {
            var leader = await cluster.FindLeaderAsync(cancellation);
            var follower = cluster.Nodes.First(node => node != leader);
            await MeasureAsync("replacement", follower, () => recoveries.ReplaceAsync(follower), _settle);
        }

        if (_phases.Contains("rewrite"))
        {
            await MeasureAsync("rewrite", null, recoveries.RewriteStoresAsync, _settle);
        }

        return phases;

        async Task MeasureAsync(string name, LocalNode? node, Func<Task> recover, TimeSpan rest)
        {
            var (first, start, meter) = (load.Sent, TimeProvider.System.GetTimestamp(), new PhaseMeter(cluster.Nodes));
            await meter.SampleUntilAsync(recover());
            var duration = TimeProvider.System.GetElapsedTime(start);
            await meter.SampleUntilAsync(Task.Delay(rest, cancellation));
            long[] diskMb = [.. cluster.Nodes.Select(static each => new NodeMeter(each).ReadDiskBytes() >> 20)];
            phases.Add(new Phase(name, node?.Name, first..load.Sent, duration, meter, diskMb));
            await Console.Error.WriteLineAsync($"The {name} phase has ended.");
        }
    }

    // The jobs of 100 s of load are due together, which is a million by default.
    private Task<bool> RunSpikeAsync(LocalCluster cluster, CancellationToken cancellation)
    {
        var workers = new DueWorkers { Lead = TimeSpan.FromSeconds(30), Limit = TimeSpan.FromMinutes(5) };
        return new DueLoad(cluster.Endpoints, workers) { Keys = new LoadKeys(LoadKeyCount, AreGrouped: false) }
            .PrintAsync(harness, _rate * 100, rate: 0, floodRate: 0, cancellation);
    }

    private async Task<bool> RestoreAsync(LocalCluster cluster, CancellationToken cancellation)
    {
        var (repository, start) = (Path.Combine(harness.Directory, "repository"), TimeProvider.System.GetTimestamp());
        using var client = cluster.NewClient();
        var jobs = (await client.ReadClusterAsync(cancellation)).UnfinishedJobs;
        using (var backup = new MeasuredBackup(repository, cluster.Endpoints))
        {
            await backup.WaitForBaseAsync();
        }

        var baseTime = TimeProvider.System.GetElapsedTime(start);
        await Task.WhenAll(cluster.Nodes.Select(new Recoveries(cluster, cancellation).DeleteAsync));
        start = TimeProvider.System.GetTimestamp();
        await cluster.RestoreAsync(cluster.Nodes[0], repository, cancellation);
        var restoreTime = TimeProvider.System.GetElapsedTime(start);
        var restored = (await client.ReadClusterAsync(cancellation)).UnfinishedJobs;
        harness.Print("backlog-restore", new
        {
            jobs,
            restored,
            base_s = Math.Round(baseTime.TotalSeconds, 1),
            restore_to_leader_s = Math.Round(restoreTime.TotalSeconds, 1),
        });
        return restored == jobs;
    }

    private void Print(Phase phase, SustainedLoad load)
    {
        var (submitsUs, startsUs) = (load.SubmitsUs(phase.Jobs), load.StartsUs(phase.Jobs));

        // The few jobs of an incomplete last window would show the next phase's fault.
        var windows = Enumerable.Range(phase.Jobs.Start.Value, phase.Jobs.End.Value - phase.Jobs.Start.Value)
            .Chunk(_rate * WindowSeconds).Where(jobs => jobs.Length > _rate)
            .Select(static jobs => jobs[0]..(jobs[^1] + 1));
        harness.Print("backlog-phase", new
        {
            phase = phase.Name,
            node = phase.Node,
            recovered_s = Math.Round(phase.Duration.TotalSeconds, 1),
            submit_p99_ms = Percentile.Ms(submitsUs, 99),
            start_p99_ms = Percentile.Ms(startsUs, 99),
            start_max_ms = Percentile.Ms(startsUs, 100),
            window_start_p99_ms = windows.Select(jobs => Math.Round(Percentile.Ms(load.StartsUs(jobs), 99))).ToArray(),
            written_mb = phase.Meter.WrittenMb,
            read_mb = phase.Meter.ReadMb,
            peak_memory_mb = phase.Meter.PeakMemoryMb,
            disk_mb = phase.DiskMb,
        });
    }

    /// <param name="Jobs">The numbers of the jobs that were submitted in the phase.</param>
    /// <param name="Duration">The time until the cluster had recovered.</param>
    private sealed record Phase(
        string Name, string? Node, Range Jobs, TimeSpan Duration, PhaseMeter Meter, long[] DiskMb);
}
