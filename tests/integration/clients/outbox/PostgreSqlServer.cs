using Npgsql;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Outbox;

/// <summary>
/// A private PostgreSQL server on a Unix socket, shared by all tests of a class. The tests are skipped if PostgreSQL is
/// not installed.
/// </summary>
public sealed class PostgreSqlServer : IAsyncLifetime
{
    private LocalPostgreSql? _server;

    public async ValueTask InitializeAsync() => _server = await LocalPostgreSql.StartAsync();

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
        {
            NpgsqlConnection.ClearAllPools();
            await _server.DisposeAsync();
        }
    }

    /// <summary>Creates a database and returns its connection string.</summary>
    public async Task<string> CreateDatabaseAsync()
    {
        if (_server is null)
        {
            Assert.Skip("There is no 'initdb' of PostgreSQL on the PATH or in /usr/lib/postgresql.");
        }

        var name = $"test_{Guid.NewGuid():N}";
        await using var connection = new NpgsqlConnection(_server.ConnectionStringOf("postgres"));
        await connection.OpenAsync(TestContext.Current.CancellationToken);
#pragma warning disable CA2100 // The name is generated above.
        await using var command = new NpgsqlCommand($"CREATE DATABASE {name}", connection);
#pragma warning restore CA2100
        await command.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
        return _server.ConnectionStringOf(name);
    }
}
