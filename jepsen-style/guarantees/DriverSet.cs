using Sched.Tests.BlackBox;
using Sched.Tests.Nodes;
using Sched.Tests.Production;

namespace Sched.JepsenStyle.Guarantees;

/// <summary>The applications: one in Python, one in Node.js, and two .NET instances that share an outbox.</summary>
internal sealed class DriverSet : IDisposable
{
    // The drivers' worker settings, in handlers per process.
    private const int Slots = 4;
    private const int PythonSlots = 3 * Slots;

    // The .NET driver lowers its request size, and the others keep their default.
    private const int DotnetJobsPerRequest = 3;
    private const int JobsPerRequest = 1_000;

    public DriverSet(
        HarnessRun harness, Func<WorkerProcess, Action<string>> recorderOf, string endpoints, string[] launcher,
        LocalPostgreSql database)
    {
        var directory = harness.Directory;
        Install(harness.Options.Text("--clients") ?? Path.Combine(Checkout.Root, "clients"), directory);
        string[] dotnet =
        [
            harness.Options.Text("--dotnet-driver")
                ?? Checkout.Built("ConformanceDriver", "Sched.Tests.ConformanceDriver"),
            database.ConnectionStringOf("postgres"),
        ];
        WithOutbox =
        [
            New("dotnet1", dotnet, Slots, DotnetJobsPerRequest),
            New("dotnet2", dotnet, Slots, DotnetJobsPerRequest),
        ];
        All =
        [
            .. WithOutbox,
            New("python", ["python3", "driver.py"], PythonSlots, JobsPerRequest),
            New("node", ["node", "driver.mjs"], Slots, JobsPerRequest),
        ];

        DriverClient New(string name, string[] command, int slots, int jobsPerRequest) =>
            new(name, [.. launcher, .. command], directory, endpoints, recorderOf)
            {
                Slots = slots,
                JobsToSplit = jobsPerRequest + 1,
            };
    }

    public DriverClient[] WithOutbox { get; }

    public DriverClient[] All { get; }

    /// <summary>The start of a command line that gives a program its token and the cluster's CA.</summary>
    public static string[] LauncherOf(ProductionCluster cluster, string directory)
    {
        var tokenFile = Path.Combine(directory, "workload.token");
        File.WriteAllText(tokenFile, cluster.Tokens.Workload);
        return ["/usr/bin/env", $"SCHED_TOKEN_FILE={tokenFile}", $"SCHED_CA_FILE={cluster.CaFile}"];
    }

    /// <summary>Starts the drivers, and waits until each responds.</summary>
    public async Task StartAsync()
    {
        foreach (var driver in All)
        {
            driver.Start();
            await driver.WaitUntilReadyAsync();
        }
    }

    public Task KillAsync() => Task.WhenAll(All.Select(static driver => driver.FreezeHistoryAsync()));

    public void Dispose() => Array.ForEach(All, static driver => driver.Dispose());

    // The scripts are copied, because their imports are relative to their location.
    private static void Install(string clients, string directory)
    {
        if (!File.Exists(Path.Combine(clients, "node", "dist", "index.js")))
        {
            throw new UsageException("The Node.js client is not built. Run 'make node-client'.");
        }

        var modules = Directory.CreateDirectory(Path.Combine(directory, "node_modules")).FullName;
        Directory.CreateSymbolicLink(
            Path.Combine(directory, "schedclient"), Path.Combine(clients, "python/src/schedclient"));
        Directory.CreateSymbolicLink(Path.Combine(modules, "schedclient"), Path.Combine(clients, "node"));
        Directory.CreateSymbolicLink(
            Path.Combine(modules, "@opentelemetry"), Path.Combine(clients, "node/node_modules/@opentelemetry"));
        foreach (var script in (string[])["driver.py", "driver.mjs"])
        {
            File.Copy(Path.Combine(Checkout.Root, "tests", "conformance", script), Path.Combine(directory, script));
        }
    }
}
