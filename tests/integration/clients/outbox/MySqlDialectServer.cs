using MySqlConnector;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Outbox;

public sealed class MariaDbServer() : MySqlDialectServer(
    "/usr/sbin/mariadbd", "mariadb-install-db", "--auth-root-authentication-method=normal", "--skip-test-db");

/// <summary>MySQL, as <c>.ci/install mysql</c> installs it.</summary>
public sealed class MySqlServer() : MySqlDialectServer(Program, Program, "--initialize-insecure")
{
    private const string Program = "/opt/sched-tests/mysql/bin/mysqld";
}

/// <summary>
/// A private server on a Unix socket, shared by all tests of a class. The tests are skipped if it is not installed.
/// </summary>
/// <param name="program">The server.</param>
/// <param name="installer">The program that creates its data directory.</param>
/// <param name="installerOptions">The options for a root account without a password.</param>
public abstract class MySqlDialectServer(string program, string installer, params string[] installerOptions)
    : IAsyncLifetime
{
    private readonly string _directory = Directory.CreateTempSubdirectory("sched-mysql-").FullName;
    private RunningProgram? _server;

    private string Server => $"Server={_directory}/socket;Protocol=unix;User ID=root;";

    public async ValueTask InitializeAsync()
    {
        if (!File.Exists(program))
        {
            return;
        }

        // Use a private tmpdir: on startup, MariaDB deletes all temporary tables there, including those of other
        // servers.
        string[] place =
            ["--no-defaults", $"--datadir={_directory}/data", $"--tmpdir={_directory}",
                $"--user={Environment.UserName}"];
        using (var create = new RunningProgram(installer, [.. place, .. installerOptions]))
        {
            var end = await create.EndAsync();
            Assert.True(end.ExitCode == 0, end.Text);
        }

        _server = new RunningProgram(
            program, [.. place, $"--socket={_directory}/socket", "--skip-networking", "--loose-mysqlx=OFF"]);
        await _server.WaitForOutputAsync("ready for connections");
    }

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
        {
            await MySqlConnection.ClearAllPoolsAsync();
            _server.Signal(UnixSignal.Terminate);
            await _server.EndAsync();
            _server.Dispose();
        }

        Directory.Delete(_directory, recursive: true);
        GC.SuppressFinalize(this);
    }

    /// <summary>Creates a database and returns its connection string.</summary>
    public async Task<string> CreateDatabaseAsync()
    {
        if (_server is null)
        {
            Assert.Skip($"There is no {program}. See .ci/install.");
        }

        var name = $"test_{Guid.NewGuid():N}";
        await using var connection = new MySqlConnection(Server);
        await connection.OpenAsync(TestContext.Current.CancellationToken);
#pragma warning disable CA2100 // The name is generated above.
        await using var command = new MySqlCommand($"CREATE DATABASE {name}", connection);
#pragma warning restore CA2100
        await command.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
        return $"{Server}Database={name}";
    }
}
