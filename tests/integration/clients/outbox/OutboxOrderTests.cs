using System.Globalization;
using Npgsql;
using Sched.Sdk;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Integration.Server;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Outbox;

/// <summary>
/// Three processes set and cancel the same keys through PostgreSQL, while they and the leader are killed. The variable
/// <c>SCHED_OUTBOX_ROUNDS</c> makes the run longer.
/// </summary>
public sealed class OutboxOrderTests(PostgreSqlServer server, ITestOutputHelper output)
    : IClassFixture<PostgreSqlServer>
{
    private const int OperationsPerStep = 100;

    private static readonly int Rounds =
        int.Parse(Environment.GetEnvironmentVariable("SCHED_OUTBOX_ROUNDS") ?? "1", CultureInfo.InvariantCulture);

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Each_key_ends_in_the_state_of_its_last_committed_operation()
    {
        var connectionString = await server.CreateDatabaseAsync();
        await using var database = NpgsqlDataSource.Create(connectionString);
        await QueryAsync(database, "CREATE TABLE expected (key TEXT PRIMARY KEY, job TEXT, operations INT)");
        using var cluster = await ScheddCluster.StartAsync(3, "--no-auth");
        string[] endpoints = [.. cluster.Nodes.Select(static node => $"http://{node.Address}")];
        RunningProgram Start(params string[] more) => new(
            Checkout.Built("OutboxWriter", "Sched.Tests.OutboxWriter"),
            [connectionString, string.Join(',', endpoints), .. more]);

        RunningProgram[] writers = [Start(), Start(), Start()];
        try
        {
            await Task.WhenAll(writers.Select(static writer => writer.WaitForOutputAsync("writing")));
            for (var round = 0; round < Rounds; round++)
            {
                await DisruptAsync(database, cluster, writers, () => Start());
            }

            Assert.All(writers, static writer => Assert.False(writer.HasExited, writer.Text));
        }
        finally
        {
            Array.ForEach(writers, static writer => writer.Dispose());
        }

        // A killed writer's last commit may still be in progress, so wait for it before the final relay starts.
        await QueryAsync(database, "BEGIN; LOCK expected; COMMIT");
        using var relay = Start("--relay-only");
        await Eventually.HoldsAsync(
            async () => (await QueryAsync(database, "SELECT id FROM sched_outbox")).Count == 0, "the outbox is empty");

        using var client = new SchedClient(new() { Endpoints = endpoints });
        var waiting = await client.ListAsync(new() { States = [JobState.Scheduled] }, cancellationToken: Cancelled)
            .Select(static job => $"{job.UniqueKey} {job.Id}").ToListAsync(Cancelled);
        var expected = await QueryAsync(database, "SELECT key || ' ' || job FROM expected WHERE job <> ''");
        output.WriteLine($"{await CountAsync(database)} operations; {expected.Count} keys have a job.");
        Assert.NotEmpty(expected);
        Assert.Equal(expected.Order(StringComparer.Ordinal), waiting.Order(StringComparer.Ordinal));
    }

    private static async Task DisruptAsync(
        NpgsqlDataSource database, ScheddCluster cluster, RunningProgram[] writers, Func<RunningProgram> start)
    {
        await ProgressAsync(database);
        await ReplaceWriterAsync();
        var leader = await cluster.LeaderAsync();
        await leader.Process.KillAsync();
        await ProgressAsync(database);
        await ReplaceWriterAsync();
        await cluster.LeaderAsync();
        leader.Start([.. cluster.Members, "--no-auth"]);
        await ProgressAsync(database);

        async Task ReplaceWriterAsync()
        {
            var number = Random.Shared.Next(writers.Length);
            Assert.False(writers[number].HasExited, writers[number].Text);
            writers[number].Dispose();
            writers[number] = start();
            await writers[number].WaitForOutputAsync("writing");
        }
    }

    private static async Task ProgressAsync(NpgsqlDataSource database)
    {
        var goal = await CountAsync(database) + OperationsPerStep;
        await Eventually.HoldsAsync(async () => await CountAsync(database) >= goal, "the writers commit");
    }

    private static async Task<int> CountAsync(NpgsqlDataSource database) => int.Parse(
        (await QueryAsync(database, "SELECT COALESCE(SUM(operations), 0)::text FROM expected"))[0],
        CultureInfo.InvariantCulture);

    private static async Task<List<string>> QueryAsync(NpgsqlDataSource database, string sql)
    {
        await using var command = database.CreateCommand(sql);
        await using var reader = await command.ExecuteReaderAsync(Cancelled);
        var rows = new List<string>();
        while (await reader.ReadAsync(Cancelled))
        {
            rows.Add(reader.GetString(0));
        }

        return rows;
    }
}
