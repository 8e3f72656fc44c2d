using System.Collections.Concurrent;
using Sched.JepsenStyle.Cluster;
using Sched.JepsenStyle.Durability;
using Sched.JepsenStyle.Guarantees;
using Sched.Tests.BlackBox;
using Sched.Tests.Nodes;
using Sched.Tests.Production;

namespace Sched.JepsenStyle.Soak;

/// <summary>
/// Runs a constant mixed load for longer than its retention, while nodes are killed. Then restores its backup.
/// </summary>
internal static class SoakCommand
{
    private const int MaxProbeSeconds = 60;
    private const long DefaultExpectedJobs = 5_000_000;

    // Above 2,700 jobs/s, two hours exceed the cluster's limit of finished jobs, which evicts those of the fixture.
    private const int DefaultRate = 2_000;

    // Each node's limit on a limited disk, including its page cache. The default rate needs about 2 GB without that.
    private const int DefaultMemoryMb = 3_072;

    // Sends a driver's error output to a file, because every failed attempt can print a stack trace.
    private const string RedirectErrors = "exec \"$@\" 2>>\"$0\"";

    // A node that has many jobs needs this long to restart on a busy machine.
    private static readonly TimeSpan RecoveryTimeout = TimeSpan.FromMinutes(10);

    public static Task<bool> RunAsync(ReadOnlyMemory<string> words, CancellationToken cancellation) =>
        HarnessRun.RunAsync(
            new HarnessRunKind(
                SoakAsync, "--minutes", "--rate", "--retention-hours", "--probe-secs", "--disk", "--memory-mb",
                "--out"),
            words,
            cancellation);

    /// <summary>Repeats the plot and the checks of a finished run.</summary>
    public static Task<bool> CheckAsync(ReadOnlyMemory<string> words, CancellationToken cancellation) =>
        Task.FromResult(SoakReport.Run(OutputOf(Arguments.Parse(words.Span, "--out")), cancellation));

    private static string OutputOf(Arguments options) =>
        options.Text("--out") ?? Path.Combine(Checkout.Root, "artifacts", "soak");

    private static async Task<bool> SoakAsync(HarnessRun harness, CancellationToken cancellation)
    {
        // The fixture's backup schedule fires after eleven hours at the earliest, which would change its inventory.
        var plan = new SoakPlan(
            harness.Options.Number("--minutes", SoakPlan.FullMinutes, 1, 600),
            harness.Options.Number("--rate", DefaultRate, JobGroup.Size, 20_000),
            harness.Options.Number("--retention-hours", 1, 1, 24));
        var findings = await RunClusterAsync(harness, plan, cancellation);
        Array.ForEach(findings, static finding => Console.WriteLine($"FAILED: {finding}"));
        var hasPassed = SoakReport.Run(OutputOf(harness.Options), cancellation) && findings.Length == 0;
        harness.Say(hasPassed ? "The soak has passed." : "The soak has FAILED.");
        return hasPassed;
    }

    // Returns what is wrong with the cluster and its backup afterwards.
    private static async Task<string[]> RunClusterAsync(
        HarnessRun harness, SoakPlan plan, CancellationToken cancellation)
    {
        // A short run only tests the soak itself, so it must also work on a machine without cgroups.
        var isLimited = harness.Options.Text("--disk") switch
        {
            null => plan.ReachesSteadyState,
            "limited" => true,
            "local" => false,
            var other => throw new UsageException($"--disk must be limited or local, not '{other}'."),
        };
        var memoryMb = harness.Options.Number("--memory-mb", DefaultMemoryMb, 512, 1 << 20);
        harness.Say(isLimited ? $"Each node has a limited disk and {memoryMb} MB." : "The nodes have no limits.");
        var disks = new List<LimitedDisk>();
        try
        {
            using var cluster = new ProductionCluster(harness.Schedd, harness.Directory)
            {
                Timeout = RecoveryTimeout,
                Settings = ["--expected-jobs", $"{Math.Max(DefaultExpectedJobs, plan.RetainedJobs)}"],
            };
            foreach (var node in cluster.Nodes.Where(_ => isLimited))
            {
                disks.Add(await LimitedDisk.AttachAsync(node, (long)memoryMb << 20));
            }

            await cluster.StartAsync(cancellation);
            return await RunLoadAsync(harness, cluster, plan, cancellation);
        }
        finally
        {
            // The nodes have exited by now.
            disks.ForEach(static disk => disk.Dispose());
        }
    }

    private static async Task<string[]> RunLoadAsync(
        HarnessRun harness, ProductionCluster cluster, SoakPlan requested, CancellationToken cancellation)
    {
        var output = OutputOf(harness.Options);
        using var writer = new PartitionWriter(output);
        using var backup = await RunningBackup.StartAsync(
            cluster, harness.Directory, "--keep", $"{requested.BackupKeepMinutes}m");
        await using var database = await LocalPostgreSql.StartAsync()
            ?? throw new UsageException("PostgreSQL is not installed. Run .ci/install, or apt-get install postgresql.");
        using var admin = cluster.NewClient();
        using var sdk = new SdkClient(
            SoakClient.Name, cluster.ClientOptions(cluster.Tokens.Admin) with { Namespace = WorkloadRunner.Namespace });
        var (client, tasks) = (new SoakClient(sdk, writer), new PendingTasks());
        var (load, schedules) = (new SoakLoad(client, tasks), new SoakSchedules(client));
        var erasures = new SoakErasures(harness, client, admin);
        var latenciesUs = new ConcurrentQueue<long>();
        using var drivers = new DriverSet(
            harness, worker => new WorkerLog(worker, client, writer, tasks, latenciesUs).Record,
            string.Join(',', cluster.Endpoints), LauncherOf(cluster, harness.Directory), database);
        await load.PrepareAsync(requested.Retention);
        await drivers.StartAsync();
        await schedules.StartAsync(cancellation);

        var plan = requested with { Rate = await ChooseRateAsync(harness, load, requested, cancellation) };
        plan.Write(output);
        harness.Say($"Running {plan.Rate} jobs/s for {plan.Minutes} minutes. The results go to {output}.");
        using var samples = new SampleFile(output);
        await RunTogetherAsync(
            [
                stop => load.RunAsync(plan, stop),
                stop => new NodeKiller(harness, cluster, admin, samples).RunAsync(plan, stop),
                stop => new Sampler(harness, cluster.Nodes, client, latenciesUs, samples).RunAsync(plan, stop),
                stop => erasures.RunAsync(plan, stop),
                stop => WatchProcessesAsync(backup, drivers, plan, stop),
            ],
            cancellation);

        await schedules.StopAsync(cancellation);
        string[] unrest = await load.DrainAsync(cancellation) ? [] : ["liveness: jobs are still waiting or running."];
        await schedules.ReadAsync(cancellation);
        await drivers.KillAsync();
        string[] findings =
            [.. await cluster.CheckAsync(cancellation), .. await erasures.CheckAsync(plan, cancellation)];
        var restore = new RestoreCheck(harness, cluster, backup, client);
        return [.. unrest, .. findings, .. await restore.RunAsync(plan, load, cancellation)];
    }

    // The load continues without the backup or a driver, so their exit would otherwise fail the run only at its end.
    private static async Task WatchProcessesAsync(
        RunningBackup backup, DriverSet drivers, SoakPlan plan, CancellationToken cancellation)
    {
        for (var at = TimeSpan.Zero; at < plan.Duration; at += plan.SampleInterval)
        {
            backup.ThrowIfExited();
            if (Array.Find(drivers.All, static each => each.Process!.HasExited) is { } driver)
            {
                throw new InvalidOperationException($"The driver {driver.Name} has exited. See drivers.log.");
            }

            await Task.Delay(plan.SampleInterval, cancellation);
        }
    }

    private static string[] LauncherOf(ProductionCluster cluster, string directory) =>
    [
        "/bin/sh", "-c", RedirectErrors, Path.Combine(directory, "drivers.log"),
        .. DriverSet.LauncherOf(cluster, directory),
    ];

    private static async Task<int> ChooseRateAsync(
        HarnessRun harness, SoakLoad load, SoakPlan plan, CancellationToken cancellation)
    {
        var seconds = harness.Options.Number(
            "--probe-secs", Math.Min(MaxProbeSeconds, (int)plan.Duration.TotalSeconds / 10), 0, 600);
        if (seconds == 0)
        {
            return plan.Rate;
        }

        harness.Say($"Measuring for {seconds} s which rate the mix sustains.");
        var sustained = await load.ProbeAsync(plan.Rate, TimeSpan.FromSeconds(seconds), cancellation);
        harness.Say($"The mix sustains {sustained} jobs/s.");
        return Math.Clamp(sustained / 2, JobGroup.Size, plan.Rate);
    }

    // A failure stops the other parts, so that no part starts a node after the cluster was disposed.
    private static async Task RunTogetherAsync(Func<CancellationToken, Task>[] parts, CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var running = Array.ConvertAll(parts, part => part(stop.Token));
        try
        {
            await foreach (var task in Task.WhenEach(running))
            {
                await task;
            }
        }
        finally
        {
            await stop.CancelAsync();
            await Task.WhenAll(running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
