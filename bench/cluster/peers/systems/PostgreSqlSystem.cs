using System.Globalization;
using System.Text.RegularExpressions;
using Sched.Tests.Nodes;

namespace Sched.ClusterBench.Peers.Systems;

/// <summary>A PostgreSQL table, benchmarked with pgbench. Also the database for Hangfire and Quartz.NET.</summary>
internal sealed partial class PostgreSqlSystem(string directory) : ISystemUnderTest
{
    private const int Consumers = 4;
    private const int RowsPerTake = 1_000;

    private const string Table = """
        CREATE TABLE jobs (
            id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, due timestamptz NOT NULL, payload text NOT NULL);
        CREATE INDEX ON jobs (due);
        """;

    private const string InsertOne = "INSERT INTO jobs (due, payload) VALUES (now(), :payload);";

    private const string InsertMany = "INSERT INTO jobs (due, payload) SELECT now(), unnest(:payload::text[]);";

    private static readonly string Take = $"""
        WITH taken AS (
            DELETE FROM jobs WHERE id = ANY (ARRAY(
                SELECT id FROM jobs WHERE due <= now() ORDER BY due LIMIT {RowsPerTake} FOR UPDATE SKIP LOCKED))
            RETURNING payload)
        SELECT array_agg(payload) FROM taken;
        """;

    // Durability keeps its defaults (fsync and synchronous_commit on). The data fits into the shared buffers, and no
    // checkpoint interrupts a run. Autovacuum runs every second instead of every minute: tables that start empty
    // would otherwise have no planner statistics during the whole run.
    private static readonly string[] Settings =
    [
        "--listen_addresses=127.0.0.1", "--unix_socket_directories=", "--max_connections=200",
        "--shared_buffers=1GB", "--max_wal_size=8GB", "--autovacuum_naptime=1s",
    ];

    // A command prefix that switches to the postgres user when needed, because PostgreSQL refuses to run as root.
    private static readonly string[] AsOrdinaryUser =
        Environment.IsPrivilegedProcess ? ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"] : [];

    private PeerProgram? _server;

    public static SystemProfile Profile => new(
        "postgresql",
        "PostgreSQL",
        """
        one node. A request is an `INSERT`. The spike is drained by transactions that lock 1,000 rows
        (`FOR UPDATE SKIP LOCKED`), read them and delete them.
        """,
        static directory => new PostgreSqlSystem(directory))
    {
        IsReference = true,
        SpikeJobs = 200_000,
        Requires = ["postgres", "initdb", "psql", "pgbench"],
        InstallCommand = "apt-get install postgresql",
        NotApplicable = SystemProfile.DataStoreGaps(
            ("failover", "The server has one node here."), ("latency", SystemProfile.ExternalLoadGenerator)),
    };

    public string Port { get; } = $"{Ports.Hold()}";

    private string[] Connection => ["-h", "127.0.0.1", "-p", Port, "-U", "postgres"];

    public async Task<string> StartAsync(CancellationToken cancellation)
    {
        var data = Path.Combine(directory, "postgresql");
        await PeerProgram.RunAsync(directory, ["chmod", "a+rwx", directory], cancellation);
        await PeerProgram.RunAsync(
            directory,
            [.. AsOrdinaryUser, "initdb", "-D", data, "-U", "postgres", "--auth=trust", "-E", "UTF8", "--no-locale"],
            cancellation);
        _server = PeerProgram.Start(directory, [.. AsOrdinaryUser, "postgres", "-D", data, "-p", Port, .. Settings]);
        await _server.WaitForOutputAsync("ready to accept connections", cancellation);
        await QueryAsync(Table, cancellation);
        return await PeerProgram.VersionOfAsync("postgres", cancellation);
    }

    public async Task<int> SubmitAsync(Submission load, CancellationToken cancellation)
    {
        var payloads = string.Join(',', Enumerable.Repeat(new string('x', Submission.PayloadBytes), load.BatchSize));
        var (script, payload) = load.BatchSize == 1 ? (InsertOne, payloads) : (InsertMany, $"{{{payloads}}}");
        var limit = load.MaxJobs < int.MaxValue
            ? $"--transactions={load.MaxJobs / load.BatchSize / load.Callers}"
            : $"--time={Math.Ceiling(load.MaxSeconds)}";
        return load.BatchSize * await LoadAsync(load.Callers, script, [limit, $"-Dpayload={payload}"], cancellation);
    }

    public async Task<long> CountUnfinishedAsync(CancellationToken cancellation) =>
        long.Parse(await QueryAsync("SELECT count(*) FROM jobs", cancellation), CultureInfo.InvariantCulture);

    public Task ConsumeAsync(int jobs, CancellationToken cancellation) => LoadAsync(
        Consumers, Take, [$"--transactions={Math.Ceiling((double)jobs / RowsPerTake / Consumers)}"], cancellation);

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
        {
            // An immediate shutdown: the server stops its child processes and skips the final checkpoint.
            await _server.StopAsync(UnixSignal.Quit);
        }
    }

    [GeneratedRegex(@"(?<=transactions actually processed: )\d+")]
    private static partial Regex Transactions();

    private Task<string> QueryAsync(string sql, CancellationToken cancellation) =>
        PeerProgram.RunAsync(directory, ["psql", .. Connection, "-XAt", "-c", sql], cancellation);

    // Runs a pgbench script and returns the number of committed transactions.
    private async Task<int> LoadAsync(int callers, string script, string[] options, CancellationToken cancellation)
    {
        var file = Path.Combine(directory, "script.sql");
        await File.WriteAllTextAsync(file, script, cancellation);
        var output = await PeerProgram.RunAsync(
            directory,
            [
                "pgbench", .. Connection, "--no-vacuum", "--protocol=prepared", $"--client={callers}", .. options,
                $"--file={file}", "postgres",
            ],
            cancellation);
        return int.Parse(Transactions().Match(output).Value, CultureInfo.InvariantCulture);
    }
}
