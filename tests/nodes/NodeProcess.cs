namespace Sched.Tests.Nodes;

/// <summary>A node and its process. Output goes to a log file next to the data directory.</summary>
internal abstract class NodeProcess(string name, string directory)
    : NodeLocation(name, Path.Combine(directory, name)), IDisposable
{
    private RunningProgram? _process;
    private bool _isKilled;

    /// <summary>Additional schedd flags.</summary>
    public IReadOnlyList<string> Settings { get; set; } = ["--disk-reserve-mb", "64"];

    /// <summary>Additional environment variables, as NAME=value.</summary>
    public IReadOnlyList<string> Environment { get; set; } = [];

    public bool HasExited => _process is { HasExited: true };

    public int ExitCode => _process!.ExitCode;

    public string LogFile => $"{Directory}.log";

    public int ProcessId => _process?.Id ?? throw new InvalidOperationException($"{Name} was never started.");

    public bool IsRunning => _process is { HasExited: false };

    /// <summary>Whether the node exited without being stopped by the harness.</summary>
    public bool HasEndedByItself => _process is { HasExited: true } && !_isKilled;

    public async Task KillAsync()
    {
        if (_process is not null)
        {
            _isKilled = true;
            await _process.KillAsync();
        }
    }

    public void Kill()
    {
        _isKilled = true;
        _process?.Kill();
    }

    /// <summary>Sends SIGTERM and waits for the process to exit.</summary>
    public async Task StopAsync()
    {
        _isKilled = true;
        _process!.Signal(UnixSignal.Terminate);
        await _process.ExitAsync(CancellationToken.None);
    }

    public void Signal(UnixSignal signal) => _process!.Signal(signal);

    public bool HasLogged(LogEvent logEvent) => logEvent.IsIn(File.ReadAllText(LogFile));

    /// <summary>The last lines of the log, for error messages.</summary>
    public string LastLines(int count) =>
        File.Exists(LogFile) ? string.Join('\n', File.ReadLines(LogFile).TakeLast(count)) : "(no log)";

    public void Dispose() => _process?.Dispose();

    /// <summary>Starts the process with these arguments, followed by <see cref="Settings"/>.</summary>
    protected void Launch(string schedd, IEnumerable<string> arguments)
    {
        if (IsRunning)
        {
            throw new InvalidOperationException($"{Name} is already running.");
        }

        _process?.Dispose();
        _isKilled = false;

        // Use env so that the intermediate shell does not inherit these variables.
        _process = RunningProgram.WithLog(LogFile, "/usr/bin/env", [.. Environment, schedd, .. arguments, .. Settings]);
    }
}
