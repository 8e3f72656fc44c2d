using System.Diagnostics.CodeAnalysis;
using Npgsql;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Outbox;

/// <summary>A new database, and the <c>schedctl outbox</c> commands for it.</summary>
internal sealed class RelayDatabase(string connectionString)
{
    public string ConnectionString => connectionString;

    public string Url
    {
        get
        {
            var settings = new NpgsqlConnectionStringBuilder(connectionString);
            return $"postgresql://postgres@/{settings.Database}?host={settings.Host}";
        }
    }

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public RunningProgram Start(string command, string endpoints = "", params string[] more) => new(
        Checkout.Schedctl, ["outbox", command, .. more], endpoints, environment: ("SCHED_OUTBOX_DATABASE", Url));

    public async Task<ProcessResult> RunAsync(string command, params string[] more)
    {
        using var program = Start(command, "", more);
        return await program.EndAsync();
    }

    public async Task InstallAsync()
    {
        var end = await RunAsync("install");
        Assert.True(end.ExitCode == 0, end.Text);
    }

    /// <summary>Calls <c>sched_outbox_add</c> in a transaction of its own, and returns its warning.</summary>
    public async Task<string> AddAsync(string operations, string space = "default") =>
        (await QueryAsync("SELECT sched_outbox_add($1::json, $2, true)", operations, space))[0];

    public Task DrainedAsync() => Eventually.HoldsAsync(
        async () => (await QueryAsync("SELECT id FROM sched_outbox WHERE rejected IS NULL LIMIT 1")).Count == 0,
        "the outbox is empty");

    /// <summary>Returns the first column of each row, as text.</summary>
    [SuppressMessage("Security", "CA2100", Justification = "The statements come from the tests.")]
    public async Task<List<string>> QueryAsync(string sql, params string[] values)
    {
        await using var connection = new NpgsqlConnection(connectionString);
        await connection.OpenAsync(Cancelled);
        await using var command = new NpgsqlCommand(sql, connection);
        command.Parameters.AddRange(Array.ConvertAll(values, static value => new NpgsqlParameter { Value = value }));
        await using var reader = await command.ExecuteReaderAsync(Cancelled);
        var rows = new List<string>();
        while (await reader.ReadAsync(Cancelled))
        {
            rows.Add($"{reader[0]}");
        }

        return rows;
    }
}
