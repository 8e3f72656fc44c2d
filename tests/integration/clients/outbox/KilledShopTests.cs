using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Microsoft.Data.Sqlite;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Integration.Store;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Outbox;

/// <summary>
/// Kills the EF Core and SQLite sample app at each step from placing an order to completing the order's job.
/// </summary>
public sealed class KilledShopTests(OneNode node) : IClassFixture<OneNode>, IDisposable
{
    private const string NoNode = "http://127.0.0.1:1";
    private static readonly Uri Orders = new("/orders", UriKind.Relative);

    private readonly TestDirectory _directory = new();

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    private string File => Path.Combine(_directory.Path, "shop.db");

    public void Dispose() => _directory.Dispose();

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task The_job_runs_once_despite_kills_after_the_commit_and_after_the_submit()
    {
        string id;
        using (var shop = Start(NoNode))
        using (var client =
            new HttpClient { BaseAddress = new(await shop.WaitForOutputAfterAsync("Now listening on: ")) })
        {
            using var answer = await client.PostAsJsonAsync(Orders, new { mail = "anna@example.org" }, Cancelled);
            id = await answer.Content.ReadAsStringAsync(Cancelled);
        }

        await using (var writer = Open())
        {
            // While this transaction is open, the restarted shop can read and submit the job, but cannot delete its
            // outbox row.
            Run(writer, "BEGIN IMMEDIATE");
            using var shop = Start(node.Endpoint);
            await shop.WaitForOutputAsync("To anna@example.org: Thank you for order");
            Assert.Equal(("SUCCEEDED", 1), await EndOfAsync(id));
        }

        await using var reader = Open();
        Assert.Equal(id, Run(reader, "SELECT id FROM sched_outbox"));
        using (var shop = Start(node.Endpoint))
        {
            await Eventually.Holds(
                () => Run(reader, "SELECT COUNT(*) FROM sched_outbox") is 0L, "the job was submitted again");
            shop.Signal(UnixSignal.Terminate);
            Assert.DoesNotContain("To anna", (await shop.EndAsync()).Out, StringComparison.Ordinal);
        }

        Assert.Equal(("SUCCEEDED", 1), await EndOfAsync(id));
    }

    // Disposing a RunningProgram sends SIGKILL.
    private RunningProgram Start(string endpoint) => new(
        Programs.Programs.Orders,
        ["--urls", "http://127.0.0.1:0", "--Sched:Endpoints", endpoint, "--Database", File]);

    private async Task<(string? State, int Attempts)> EndOfAsync(string id)
    {
        var job = JsonNode.Parse((await node.RunAsync("job", "get", id, "--wait", "--output", "json")).Out)!;
        return ((string?)job["state"], (int)job["attempts"]!);
    }

    private SqliteConnection Open()
    {
        var connection = new SqliteConnection($"Data Source={File};Pooling=False");
        connection.Open();
        return connection;
    }

#pragma warning disable CA2100 // The SQL is a test constant.
    private static object? Run(SqliteConnection connection, string sql)
    {
        using var command = new SqliteCommand(sql, connection);
        return command.ExecuteScalar();
    }
#pragma warning restore CA2100
}
