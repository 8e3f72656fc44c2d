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
    private readonly string _directory = Directory.CreateTempSubdirectory("sched-pg-").FullName;
    private RunningProgram? _server;

    public async ValueTask InitializeAsync()
    {
        if (OperatingSystem.IsWindows()
            || InstalledPrograms.Find("initdb") is not { } initdb
            || InstalledPrograms.Find("postgres") is not { } postgres)
        {
            return;
        }

        File.SetUnixFileMode(_directory, (UnixFileMode)0b111_111_111);
        var data = Path.Combine(_directory, "data");
        using (var create = Start(initdb, "--pgdata", data, "--username", "postgres", "--auth", "trust", "--no-sync"))
        {
            var end = await create.EndAsync();
            Assert.True(end.ExitCode == 0, end.Error);
        }

        // Each test's database has its own connection pool, which stays open until the class has finished.
        _server = Start(
            postgres, "-D", data, "-k", _directory, "-N", "300", "-c", "listen_addresses=", "-c", "fsync=off");
        await _server.WaitForOutputAsync("ready to accept connections");
    }

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
        {
            NpgsqlConnection.ClearAllPools();
            _server.Signal(UnixSignal.Interrupt);
            await _server.EndAsync();
            _server.Dispose();
        }

        Directory.Delete(_directory, recursive: true);
    }

    /// <summary>Creates a database and returns its connection string.</summary>
    public async Task<string> CreateDatabaseAsync()
    {
        if (_server is null)
        {
            Assert.Skip("There is no 'initdb' of PostgreSQL on the PATH or in /usr/lib/postgresql.");
        }

        var name = $"test_{Guid.NewGuid():N}";
        var server = $"Host={_directory};Username=postgres;Database=";
        await using var connection = new NpgsqlConnection($"{server}postgres");
        await connection.OpenAsync(TestContext.Current.CancellationToken);
#pragma warning disable CA2100 // The name is generated above.
        await using var command = new NpgsqlCommand($"CREATE DATABASE {name}", connection);
#pragma warning restore CA2100
        await command.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
        return server + name;
    }

    // Starts a program, as the user 'postgres' if the tests run as root, because PostgreSQL refuses to run as root.
    private RunningProgram Start(string program, params string[] arguments) => Environment.IsPrivilegedProcess
        ? new RunningProgram(
            "setpriv", ["--reuid=postgres", "--regid=postgres", "--clear-groups", program, .. arguments], "",
            _directory)
        : new RunningProgram(program, arguments, "", _directory);
}
