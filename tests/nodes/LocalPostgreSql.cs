namespace Sched.Tests.Nodes;

/// <summary>A private PostgreSQL server on a Unix socket.</summary>
internal sealed class LocalPostgreSql : IAsyncDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("sched-pg-").FullName;
    private RunningProgram? _server;

    /// <summary>Creates and starts a server. Returns null if PostgreSQL is not installed.</summary>
    public static async Task<LocalPostgreSql?> StartAsync()
    {
        if (OperatingSystem.IsWindows()
            || InstalledPrograms.Find("initdb") is not { } initdb
            || InstalledPrograms.Find("postgres") is not { } postgres)
        {
            return null;
        }

        var server = new LocalPostgreSql();
        File.SetUnixFileMode(server._directory, (UnixFileMode)0b111_111_111);
        await server.StartAsync(initdb, postgres);
        return server;
    }

    public string ConnectionStringOf(string database) => $"Host={_directory};Username=postgres;Database={database}";

    public async ValueTask DisposeAsync()
    {
        _server!.Signal(UnixSignal.Interrupt);
        await _server.EndAsync();
        _server.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    private async Task StartAsync(string initdb, string postgres)
    {
        var data = Path.Combine(_directory, "data");
        using var create = Start(initdb, "--pgdata", data, "--username", "postgres", "--auth", "trust", "--no-sync");
        if (await create.EndAsync() is { ExitCode: not 0 } failure)
        {
            throw new InvalidOperationException($"initdb failed: {failure.Error}");
        }

        // Each test's database has its own connection pool, which stays open until the class has finished.
        _server = Start(
            postgres, "-D", data, "-k", _directory, "-N", "300", "-c", "listen_addresses=", "-c", "fsync=off");
        await _server.WaitForOutputAsync("ready to accept connections");
    }

    // Starts a program, as the user 'postgres' if the tests run as root, because PostgreSQL refuses to run as root.
    private RunningProgram Start(string program, params string[] arguments) => Environment.IsPrivilegedProcess
        ? new RunningProgram(
            "setpriv", ["--reuid=postgres", "--regid=postgres", "--clear-groups", program, .. arguments], "",
            _directory)
        : new RunningProgram(program, arguments, "", _directory);
}
