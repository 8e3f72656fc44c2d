using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Sched.Sdk;
using Sched.Tests.Integration.Programs;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Integration.Server;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Outbox;

/// <summary>
/// A Python and a Node.js application commit and roll back transactions, while they, their two relays and the leader
/// are killed. Their own tables say what was committed. The variable <c>SCHED_OUTBOX_ROUNDS</c> makes the run longer.
/// </summary>
public sealed class OutboxKillTests(PostgreSqlServer server, ITestOutputHelper output) : IClassFixture<PostgreSqlServer>
{
    private const int CommitsPerStep = 30;

    private static readonly int Rounds =
        int.Parse(Environment.GetEnvironmentVariable("SCHED_OUTBOX_ROUNDS") ?? "1", CultureInfo.InvariantCulture);

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task The_cluster_ends_with_exactly_the_committed_operations_in_commit_order()
    {
        var database = new RelayDatabase(await server.CreateDatabaseAsync());
        await database.InstallAsync();
        await database.QueryAsync("""
            CREATE TABLE orders (id TEXT, client TEXT, is_signalled BOOL);
            CREATE TABLE subjects (name TEXT PRIMARY KEY, number INT, is_set BOOL)
            """);
        using var cluster = await ScheddCluster.StartAsync(3, "--no-auth");
        string[] endpoints = [.. cluster.Nodes.Select(static node => $"http://{node.Address}")];
        var directory = InstallApplications(cluster.PathOf("applications"));
        RunningProgram StartRelay() => database.Start("relay", string.Join(',', endpoints));

        await DisruptAsync(database, cluster, [
            () => new("python3", ["app.py", database.Url], directory: directory),
            () => new("node", ["app.mjs", database.Url], directory: directory),
            StartRelay,
            StartRelay,
        ]);

        // A killed application's last commit may still be in progress.
        await database.QueryAsync("BEGIN; LOCK orders; COMMIT");
        using var relay = StartRelay();
        await database.DrainedAsync();
        Assert.Empty(await database.QueryAsync("SELECT id || ' ' || rejected FROM sched_outbox"));

        using var client = new SchedClient(new() { Endpoints = endpoints });
        await CheckOrdersAsync(database, client);
        await CheckLastOperationsAsync(database, client);
        await CheckOrderedKeysAsync(database, client, endpoints);
        output.WriteLine($"Commits: {string.Join(", ", await database.QueryAsync(
            "SELECT client || ' ' || COUNT(*) FROM orders GROUP BY client"))}.");
    }

    // The scripts are copied, because their imports are relative to their location.
    private static string InstallApplications(string directory)
    {
        Directory.CreateDirectory(directory);
        PythonPackage.LinkInto(directory);
        NodePackage.LinkInto(directory);
        Directory.CreateSymbolicLink(
            Path.Combine(directory, "node_modules", "pg"), Path.Combine(Checkout.Root, "clients/node/node_modules/pg"));
        foreach (var script in Directory.GetFiles(Path.Combine(Checkout.Root, "tests/programs/outbox-apps")))
        {
            File.Copy(script, Path.Combine(directory, Path.GetFileName(script)));
        }

        return directory;
    }

    // Each round kills the leader, and each program once while the leader is down and once while all nodes run.
    private static async Task DisruptAsync(RelayDatabase database, ScheddCluster cluster, Func<RunningProgram>[] starts)
    {
        var programs = Array.ConvertAll(starts, static start => start());
        try
        {
            for (var round = 0; round < Rounds; round++)
            {
                await KillEachAsync();
                var leader = await cluster.LeaderAsync();
                await leader.Process.KillAsync();
                await KillEachAsync();
                await cluster.LeaderAsync();
                leader.Start([.. cluster.Members, "--no-auth"]);
            }
        }
        finally
        {
            Array.ForEach(programs, static program => program.Dispose());
        }

        async Task KillEachAsync()
        {
            foreach (var (number, start) in starts.Index())
            {
                await ProgressAsync(database, programs);
                programs[number].Dispose();
                programs[number] = start();
            }

            await ProgressAsync(database, programs);
        }
    }

    // Waits until both applications have committed, and the relays have sent what was committed before.
    private static async Task ProgressAsync(RelayDatabase database, RunningProgram[] programs)
    {
        const string Counts = """
            SELECT COUNT(orders.id) FROM (VALUES ('node'), ('python')) AS clients (client)
            LEFT JOIN orders USING (client) GROUP BY client ORDER BY client
            """;
        async Task<int[]> CountAsync() =>
            [.. (await database.QueryAsync(Counts)).Select(static n => int.Parse(n, CultureInfo.InvariantCulture))];

        var before = await CountAsync();
        var last = (await database.QueryAsync("SELECT COALESCE(MAX(position), 0) FROM sched_outbox"))[0];
        await Eventually.HoldsAsync(
            async () =>
            {
                Assert.All(programs, static program => Assert.False(program.HasExited, program.Text));
                return (await CountAsync()).Zip(before).All(static each => each.First >= each.Second + CommitsPerStep)
                    && await database.QueryAsync("SELECT id FROM sched_outbox WHERE position <= $1::int", last) is [];
            },
            "the applications commit, and the relays send");
    }

    private static async Task CheckOrdersAsync(RelayDatabase database, SchedClient client)
    {
        var jobs = await client.ListAsync(new() { Queue = "orders" }, cancellationToken: Cancelled)
            .Select(static job => job.Id).ToListAsync(Cancelled);
        AssertSame(await database.QueryAsync("SELECT id FROM orders"), jobs);

        var api = new V1.JobService.JobServiceClient(client.Invoker);
        foreach (var id in await database.QueryAsync("SELECT id FROM orders WHERE is_signalled"))
        {
            Assert.Single((await api.GetJobAsync(new() { Id = id }, cancellationToken: Cancelled)).Signals);
        }
    }

    private static async Task CheckLastOperationsAsync(RelayDatabase database, SchedClient client)
    {
        const string Set = "SELECT name || ' ' || number FROM subjects WHERE is_set AND name NOT LIKE 'ordered-%'";
        var jobs = await client
            .ListAsync(new() { Queue = "keys", States = [JobState.Scheduled] }, cancellationToken: Cancelled)
            .Select(static job => $"{job.UniqueKey} {job.Labels["number"]}").ToListAsync(Cancelled);
        var schedules = await client.Schedules.ListAsync(filter: null, Cancelled)
            .Select(static each => $"{each.Name} {each.Request.Labels!["number"]}").ToListAsync(Cancelled);

        AssertSame(await database.QueryAsync(Set), [.. jobs, .. schedules]);
    }

    private static async Task CheckOrderedKeysAsync(RelayDatabase database, SchedClient client, string[] endpoints)
    {
        var expected = await database.QueryAsync("""
            SELECT name || ' ' || step FROM subjects, generate_series(1, number) AS step
            WHERE name LIKE 'ordered-%' ORDER BY name, step
            """);
        var submitted = client.ListAsync(new() { Queue = "ordered" }, cancellationToken: Cancelled);
        Assert.Equal(expected.Count, await submitted.CountAsync(Cancelled));

        var runs = new ConcurrentQueue<(string Key, string Number)>();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancelled);
        var worker = new JobWorker(new() { Endpoints = endpoints, Queues = ["ordered"] }).On("t", (job, _) =>
        {
            runs.Enqueue((job.Key!, Encoding.UTF8.GetString(job.Payload.Span)));
            return ValueTask.FromResult(JobResult.Success());
        }).RunAsync(stop.Token);
        await Eventually.Holds(() => runs.Distinct().Count() == expected.Count, "the ordered jobs run");
        await stop.CancelAsync();
        await worker;

        // The sort is stable, so it keeps each key's order.
        Assert.Equal(
            expected,
            runs.Distinct().OrderBy(static run => run.Key, StringComparer.Ordinal)
                .Select(static run => $"{run.Key} {run.Number}"));
    }

    private static void AssertSame(List<string> expected, List<string> actual)
    {
        Assert.NotEmpty(expected);
        Assert.Equal(expected.Order(StringComparer.Ordinal), actual.Order(StringComparer.Ordinal));
    }
}
