namespace Sched.ClusterBench.Peers.Systems;

/// <summary>Quartz.NET on PostgreSQL. Its settings are in bench/drivers/QuartzDriver.cs.</summary>
internal sealed class QuartzSystem(string directory) : DriverSystem
{
    private readonly PostgreSqlSystem _database = new(directory);

    public static SystemProfile Profile => new(
        "quartz",
        "Quartz.NET",
        "the clustered job store on one PostgreSQL node. One scheduler with 50 slots.",
        static directory => new QuartzSystem(directory))
    {
        SpikeJobs = 3_000,
        Requires = [.. PostgreSqlSystem.Profile.Requires, DotnetDriver],
        InstallCommand = "apt-get install postgresql && make build",
        NotApplicable = { ["rpc"] = NoCoalescing, ["failover"] = NoFailover },
    };

    protected override async Task<string[]> StartServersAsync(CancellationToken cancellation)
    {
        await _database.StartAsync(cancellation);
        return [DotnetDriver, "quartz", _database.Port];
    }

    protected override Task StopServersAsync() => _database.DisposeAsync().AsTask();
}
