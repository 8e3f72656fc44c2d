namespace Sched.ClusterBench.Peers.Systems;

/// <summary>Hangfire on PostgreSQL. Its settings are in bench/drivers/HangfireDriver.cs.</summary>
internal sealed class HangfireSystem(string directory) : DriverSystem
{
    private readonly PostgreSqlSystem _database = new(directory);

    public static SystemProfile Profile => new(
        "hangfire",
        "Hangfire",
        "Hangfire.PostgreSql on one PostgreSQL node. One server with 20 workers.",
        static directory => new HangfireSystem(directory))
    {
        SpikeJobs = 1_000,
        Requires = [.. PostgreSqlSystem.Profile.Requires, DotnetDriver],
        InstallCommand = "apt-get install postgresql && make build",
        NotApplicable =
        {
            ["rpc"] = NoCoalescing,
            ["batch"] = "Batch creation is a feature of the commercial Hangfire.Pro.",
            ["failover"] = NoFailover,
        },
    };

    protected override async Task<string[]> StartServersAsync(CancellationToken cancellation)
    {
        await _database.StartAsync(cancellation);
        return [DotnetDriver, "hangfire", _database.Port];
    }

    protected override Task StopServersAsync() => _database.DisposeAsync().AsTask();
}
