using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Sdk.Relay;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Outbox;

/// <summary>Tests <c>schedctl outbox</c> and the SQL function that it installs, with a real node.</summary>
public sealed class RelayCommandTests(OneNode node, PostgreSqlServer server)
    : IClassFixture<OneNode>, IClassFixture<PostgreSqlServer>
{
    private readonly string _name = $"t{Guid.NewGuid():N}";

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_function_and_the_dotnet_outbox_share_an_existing_table_and_its_versions()
    {
        var database = new RelayDatabase(await server.CreateDatabaseAsync());
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Configuration["Sched:Endpoints"] = node.Endpoint;
        builder.AddSched(
            new JobCatalog(), sched => sched.Outbox = _ => new NpgsqlConnection(database.ConnectionString));
        using var host = builder.Build();
        var jobs = host.Services.GetRequiredService<IJobClient>();
        await using var connection = new NpgsqlConnection(database.ConnectionString);
        await connection.OpenAsync(Cancelled);
        async Task<string> SetInDotNetAsync(string key)
        {
            await using var transaction = await connection.BeginTransactionAsync(Cancelled);
            var options = new JobOptions { Delay = TimeSpan.FromHours(1) };
            var job = await jobs.In(transaction).SetByUniqueKeyAsync(key, new Reminder(1), options, Cancelled);
            await transaction.CommitAsync(Cancelled);
            return job.Id;
        }

        var (kept, _) = (await SetInDotNetAsync($"{_name}-a"), await SetInDotNetAsync($"{_name}-ü"));
        await database.InstallAsync();
        await database.InstallAsync();
        await database.AddAsync($"[{Set($"{_name}-ü", $"{_name}-1")}, {Set($"{_name}-c", $"{_name}-2")}]");
        var last = await SetInDotNetAsync($"{_name}-c");
        string[] expected = [kept, $"{_name}-1", last];
        Assert.Equal(expected, await database.QueryAsync("SELECT id FROM sched_outbox ORDER BY position"));

        await RelayAsync(database);
        using var client = new SchedClient(new() { Endpoints = [node.Endpoint] });
        foreach (var id in expected)
        {
            Assert.Equal(JobState.Scheduled, (await client.GetAsync(id, Cancelled)).State);
        }
    }

    [Fact]
    public async Task The_function_hashes_keys_and_schedules_as_the_dotnet_outbox_does()
    {
        var database = await InstallAsync();

        await database.AddAsync("""
            [{"submit": {"id": "a", "type": "t", "key": "zoë"}}, {"signal": {"id": "a", "name": "n"}},
            {"delete_schedule": {"names": "s"}}, {"submit": {"id": "b", "type": "t", "unique": {"key": "ü"}}}]
            """, "shop");

        Assert.Equal(
            [
                OutboxHash.Of("shop", "order", "default\0zoë"), OutboxHash.Of("shop", "signal", "a\nn"),
                OutboxHash.Of("shop", "schedule", "s"), OutboxHash.OfUnversionedJob("shop", "ü"),
            ],
            await database.QueryAsync("SELECT COALESCE(key_hash, order_hash) FROM sched_outbox ORDER BY position"));
    }

    [Fact]
    public async Task A_delay_counts_from_the_call_even_if_a_relay_sends_the_row_again()
    {
        var database = await InstallAsync();
        await database.AddAsync(Set(_name, _name, "replace"));
        var recorded = DateTimeOffset.UtcNow;

        // This is the table after a relay was killed between its request and its commit.
        await database.QueryAsync("CREATE TABLE sent AS TABLE sched_outbox");
        await RelayAsync(database);
        await database.QueryAsync("INSERT INTO sched_outbox OVERRIDING SYSTEM VALUE TABLE sent");
        await RelayAsync(database);

        Assert.Empty(await database.QueryAsync("SELECT rejected FROM sched_outbox"));
        using var client = new SchedClient(new() { Endpoints = [node.Endpoint] });
        var due = (await client.GetAsync(_name, Cancelled)).DueAt;
        Assert.InRange(due!.Value, recorded.AddMinutes(59), recorded.AddHours(1));
    }

    [Fact]
    public async Task A_rejected_put_leaves_the_schedule_of_an_undelivered_put()
    {
        var database = await InstallAsync();
        foreach (var cron in new[] { "7 * * * *", "8 * * * *", "61 * * * *" })
        {
            await database.AddAsync(
                $$"""{"put_schedule": {"name": "{{_name}}", "cron": "{{cron}}", "job": {"type": "t"} } }""");
        }

        await RelayAsync(database);

        using var client = new SchedClient(new() { Endpoints = [node.Endpoint] });
        var schedule = await client.Schedules.GetAsync(_name, Cancelled);
        Assert.Equal("8 * * * *", Assert.Single(schedule.Proto.Spec.Times.Cron));
        MessageAssert.Has(Assert.Single(await database.QueryAsync("SELECT rejected FROM sched_outbox")), "61");
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_later_delete_keeps_the_cancel_of_a_running_job()
    {
        var database = await InstallAsync();
        await database.AddAsync($$"""
            {"put_schedule": {"name": "{{_name}}", "manual": true, "job": {"type": "t", "queue": "{{_name}}"} } }
            """);
        await RelayAsync(database);
        await node.RunAsync("schedule", "trigger", _name);
        using var http = new HttpClient();
        using var poll = await http.PostAsJsonAsync(
            $"{node.Endpoint}/v1/queues/{_name}:poll", new { wait = "30s" }, Cancelled);
        var id = (string)(await poll.Content.ReadFromJsonAsync<JsonNode>(Cancelled))!["jobs"]![0]!["id"]!;

        await database.AddAsync($$"""
            [{"delete_schedule": {"names": ["{{_name}}"], "cancel_running": true} },
            {"delete_schedule": {"names": ["{{_name}}"]} }]
            """);
        await RelayAsync(database);

        using var client = new SchedClient(new() { Endpoints = [node.Endpoint] });
        Assert.True((await client.GetAsync(id, Cancelled)).IsCancelling);
    }

    [Fact]
    public async Task A_rejected_or_late_row_is_reported_and_does_not_block_others()
    {
        var database = await InstallAsync();
        await database.AddAsync("""{"submit": {"id": "misspelled", "type": "t", "priorty": 1}}""");
        await database.AddAsync("""{"put_schedule": {"name": "never", "cron": "61 * * * *", "job": {"type": "t"}}}""");
        Assert.Equal("", await database.AddAsync(Set(_name, _name)));
        Assert.Equal(0, (await database.RunAsync("status")).ExitCode);

        await RelayAsync(database);
        var reasons = await database.QueryAsync("SELECT rejected FROM sched_outbox ORDER BY position");
        Assert.Collection(
            reasons,
            static reason => MessageAssert.Has(reason, "INVALID_FIELD", "priorty", "priority"),
            static reason => MessageAssert.Has(reason, "INVALID_FIELD", "61"));
        MessageAssert.Has(await database.AddAsync("[]"), "rejected", "INVALID_FIELD");

        await database.AddAsync(Set(_name, "elsewhere"), "other");
        await database.QueryAsync("UPDATE sched_outbox SET created_at = now() - INTERVAL '3 hours'");
        var status = await database.RunAsync("status", "--output", "json");
        Assert.Equal(6, status.ExitCode);
        Assert.Equal(
            [("default", 0, 2, 0), ("other", 1, 0, 3)],
            status.Out.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => JsonNode.Parse(line)!)
                .Select(static row => ((string)row["namespace"]!, (int)row["waiting"]!, (int)row["rejected"]!,
                    (int)((double)row["oldest_age_seconds"]! / 3_600))));
        using var relay = database.Start("relay", node.Endpoint);
        await relay.PrintsAsync("'other'", "3h");
    }

    [Fact]
    public async Task The_function_rejects_an_operation_that_the_outbox_cannot_keep()
    {
        var database = await InstallAsync();
        var (name, payload) = (new string('a', 129), new string('a', 262_145));
        (string Operation, string Mention)[] cases =
        [
            ("""{"cancel": {}}""", "cancel_by_unique_key"),
            ("""["submit"]""", "must be an object"),
            ("""{"submit": {"id": "a", "type": "t"}, "signal": {"id": "a", "name": "n"}}""", "one of"),
            ("""{"submit": {"type": "t"}}""", "id is missing"),
            ($$$"""{"submit": {"id": "{{{name}}}", "type": "t"}}""", "128"),
            ($$$"""{"submit": {"id": "a", "type": "t", "payload": "{{{payload}}}"}}""", "262145"),
            ("""{"submit": {"id": "a", "type": "t", "batch": "b"}}""", "batch"),
            ("""{"submit": {"id": "a", "type": "t", "unique": {"key": "k", "version": 1}}}""", "version"),
            ("""{"put_schedule": {"name": "s", "etag": "none"}}""", "etag"),
            ("""{"delete_schedule": {"names": ["a", "b"]}}""", "names"),
            ("""{"signal": {"name": "n"}}""", "id is missing"),
        ];

        foreach (var (operation, mention) in cases)
        {
            var error = await Assert.ThrowsAsync<PostgresException>(() => database.AddAsync(operation));
            Assert.Equal(PostgresErrorCodes.InvalidParameterValue, error.SqlState);
            MessageAssert.Has(error.MessageText, mention);
        }
    }

    [Fact]
    public async Task The_printed_SQL_installs_the_function_of_the_guide_in_any_schema()
    {
        var database = new RelayDatabase(await server.CreateDatabaseAsync());
        var missing = await database.RunAsync("relay");
        Assert.Equal(2, missing.ExitCode);
        MessageAssert.Has(missing.Error, "schedctl outbox install");
        var example = new MarkdownPage("docs/develop/outbox.md").Code("sql").First();

        var install = (await database.RunAsync("install", "--print")).Out;
        await database.QueryAsync($"CREATE SCHEMA jobs; SET LOCAL search_path = jobs; {install}");
        await database.QueryAsync(example.Replace("sched_outbox", "jobs.sched_outbox", StringComparison.Ordinal));

        Assert.Single(await database.QueryAsync("SELECT id FROM jobs.sched_outbox"));
    }

    [Fact]
    public async Task A_relay_continues_after_it_has_lost_its_connections()
    {
        var database = await InstallAsync();
        using var relay = database.Start("relay", node.Endpoint);
        await relay.WaitForOutputAsync("Relaying");

        await database.QueryAsync("""
            SELECT pg_terminate_backend(pid) FROM pg_stat_activity
            WHERE application_name = 'schedctl outbox' AND datname = current_database()
            """);
        await database.AddAsync(Set(_name, _name));

        await database.DrainedAsync();
    }

    private static string Set(string key, string id, string mode = "LATEST") => new JsonObject
    {
        ["submit"] = new JsonObject
        {
            ["id"] = id,
            ["type"] = "t",
            ["delay"] = "1h",
            ["unique"] = new JsonObject { ["key"] = key, ["on_conflict"] = mode },
        },
    }.ToJsonString();

    private async Task<RelayDatabase> InstallAsync()
    {
        var database = new RelayDatabase(await server.CreateDatabaseAsync());
        await database.InstallAsync();
        return database;
    }

    private async Task RelayAsync(RelayDatabase database)
    {
        using var relay = database.Start("relay", node.Endpoint);
        await database.DrainedAsync();
        relay.Signal(UnixSignal.Terminate);
        Assert.Equal(0, (await relay.EndAsync()).ExitCode);
    }

    private sealed record Reminder(int User);
}
