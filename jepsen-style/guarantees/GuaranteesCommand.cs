using Sched.Sdk;
using Sched.Tests.BlackBox;
using Sched.Tests.Nodes;
using Sched.Tests.Production;

namespace Sched.JepsenStyle.Guarantees;

/// <summary>
/// Runs the black-box workload through every client while processes and connections fail, and checks the history.
/// </summary>
internal static class GuaranteesCommand
{
    public static Task<bool> RunAsync(ReadOnlyMemory<string> words, CancellationToken cancellation)
    {
        var round = 0;

        // The workload is not thread-safe.
        var scheduler = new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler;
        return HarnessRun.RunAsync(
            new HarnessRunKind(
                (harness, stop) => Task.Factory
                    .StartNew(() => CheckAsync(harness, round++, stop), stop, default, scheduler)
                    .Unwrap().WaitAsync(stop),
                "--seed", "--secs", "--clients", "--dotnet-driver"),
            words,
            cancellation);
    }

    private static async Task<bool> CheckAsync(HarnessRun harness, int round, CancellationToken cancellation)
    {
        var seed = harness.Options.Number("--seed", 1, 0, int.MaxValue / 2) + round;
        var duration = TimeSpan.FromSeconds(harness.Options.Number("--secs", 60, 1, 600));

        // All processes share one clock, but some report whole milliseconds.
        var history = new History(TimeProvider.System.GetUtcNow)
        {
            ClockTolerance = TimeSpan.FromMilliseconds(2),
        };
        using var network = new FaultyNetwork();
        using var cluster = new ProductionCluster(harness.Schedd, harness.Directory);
        cluster.Nodes.ToList().ForEach(network.Attach);
        await cluster.StartAsync(cancellation);
        var endpoints = string.Join(',', network.Endpoints);
        var launcher = DriverSet.LauncherOf(cluster, harness.Directory);
        await using var database = await LocalPostgreSql.StartAsync()
            ?? throw new UsageException("PostgreSQL is not installed. Run .ci/install, or apt-get install postgresql.");
        using var sdk = new SdkClient(
            "sdk",
            cluster.ClientOptions(cluster.Tokens.Admin) with
            {
                Endpoints = network.Endpoints,
                Namespace = WorkloadRunner.Namespace,
                MaxJobsPerRequest = new SchedClientOptions().MaxJobsPerRequest,
            });
        using var drivers = new DriverSet(
            harness, worker => new HandlerRecorder(history, worker).Record, endpoints, launcher, database);
        using var remote = new RemoteHandlers(history, endpoints, launcher);
        var app = new Application(seed)
        {
            History = history,
            Time = TimeProvider.System,
            Namespace = WorkloadRunner.Namespace,
            Clients = [sdk, new SchedctlClient(harness.Directory, endpoints, launcher), .. drivers.All],
            Outboxes = drivers.WithOutbox,
            HandlerUrl = remote.Url,
        };
        var workload = new Workload(app);
        await workload.PrepareAsync();
        await drivers.StartAsync();
        remote.Start();
        harness.Say($"Seed {seed}: {string.Join(", ", app.Features)}.");

        var until = history.Now() + duration;
        var faults = new FaultInjector(cluster, [.. drivers.All, .. remote.Workers], network, history, seed)
            .RunAsync(until, cancellation);
        var rest = workload.RunRoundAsync(until);
        await await Task.WhenAny(faults, rest);
        await faults;
        harness.Say($"Injected {history.Faults.Count} faults.");
        var unrest = await rest;
        await cluster.FindLeaderAsync(cancellation);
        await Task.WhenAll(drivers.KillAsync(), remote.StopAsync());
        return await CheckFixtureAsync(cluster, seed, cancellation) & Report(harness, seed, history, unrest);
    }

    private static async Task<bool> CheckFixtureAsync(
        ProductionCluster cluster, int seed, CancellationToken cancellation)
    {
        // The workload may have changed the quotas.
        using var admin = cluster.NewClient();
        await Checklist.PutQuotasAsync(admin, WorkloadRunner.Namespace);
        var findings = await cluster.CheckAsync(cancellation);
        Array.ForEach(findings, finding => Console.WriteLine($"seed {seed}: {finding}"));
        return findings.Length == 0;
    }

    private static bool Report(HarnessRun harness, int seed, History history, string? unrest)
    {
        var violations = GuaranteeChecker.Check(history);
        if (violations.Length > 0 || unrest is not null)
        {
            var rules = violations.Select(static each => each.Rule).DefaultIfEmpty("liveness");
            Console.WriteLine($"seed {seed}: processes, FAILED {string.Join('+', rules)}: {unrest}");
            Array.ForEach(violations, Console.WriteLine);
            File.WriteAllLines(
                Path.Combine(harness.Directory, "faults.log"),
                history.Faults.Select(static fault =>
                    $"{fault.From:HH:mm:ss.fff} to {fault.To:HH:mm:ss.fff} {fault.Description}"));
        }

        harness.Print("guarantees", new
        {
            seed,
            Jobs = history.JobIds().Length,
            Calls = history.Calls.Count,
            Transactions = history.Transactions.Count,
            HandlerRuns = history.Runs.CountBy(static run => run.Worker.Name.Split('-')[0]).ToDictionary(),
            Faults = history.Faults.Count,
            Violations = violations.Sum(static each => each.Count),
            unrest,
        });
        return violations.Length == 0 && unrest is null;
    }
}
