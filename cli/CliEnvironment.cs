using Sched.Cli.Workers;
using Sched.Sdk;

namespace Sched.Cli;

/// <summary>The external dependencies of a command, such as the console and the clock. Tests replace them.</summary>
internal sealed record CliEnvironment
{
    private const int WidthDefault = 80;

    // The path of the admin socket of a node that is started by the systemd unit.
    private const string NodeSocketPath = "/var/lib/sched/admin.sock";

    public required TextWriter Out { get; init; }

    public required TextWriter Error { get; init; }

    public Stream In { get; init; } = Stream.Null;

    /// <summary>Receives the bytes that a worker's commands write to standard output.</summary>
    public Stream RawOut { get; init; } = Stream.Null;

    /// <summary>Receives the bytes that a worker's commands write to standard error.</summary>
    public Stream RawError { get; init; } = Stream.Null;

    /// <summary>Width of the terminal in columns; null if the output goes to a file or a pipe.</summary>
    public int? Width { get; init; }

    public bool IsErrorTerminal { get; init; }

    /// <summary>True if standard input is interactive.</summary>
    public bool IsInputTerminal { get; init; }

    /// <summary>Reads a line from the terminal without showing it.</summary>
    public Func<string> ReadSecret { get; init; } = static () => "";

    /// <summary>
    /// Cancelled by the second Ctrl-C, so that work still in progress stops immediately instead of gracefully.
    /// </summary>
    public CancellationToken ForceStop { get; init; }

    /// <summary>True if the process runs as root.</summary>
    public bool IsRoot { get; init; } = Environment.IsPrivilegedProcess;

    /// <summary>The local node's admin socket; null if there is none or the user lacks permission.</summary>
    public string? OwnNode { get; init; }

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Runs a local process with the given standard input.</summary>
    public Func<IReadOnlyList<string>, ReadOnlyMemory<byte>, Task<ProcessResult>> RunProgram { get; init; } =
        Subprocess.RunAsync;

    public Func<string, string?> Variable { get; init; } = static _ => null;

    public Func<SchedClientOptions, SchedClientOptions> ClientOptions { get; init; } = static options => options;

    public Func<JobWorkerOptions, JobWorkerOptions> WorkerOptions { get; init; } = static options => options;

    public static CliEnvironment OfProcess(CancellationToken forceStop) => new()
    {
        Out = Console.Out,
        Error = Console.Error,
        In = Console.OpenStandardInput(),
        RawOut = Console.OpenStandardOutput(),
        RawError = Console.OpenStandardError(),
        Width = Console.IsOutputRedirected ? null : WidthOfTerminal(),
        IsErrorTerminal = !Console.IsErrorRedirected,
        IsInputTerminal = !Console.IsInputRedirected,
        ReadSecret = SecretPrompt.Read,
        ForceStop = forceStop,
        OwnNode = FindOwnNode(),

        // An empty variable counts as not set.
        Variable = static name => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null,
    };

    // In a container, schedctl inherits the variables that configure the node, and runs as the node's user.
    private static string? FindOwnNode()
    {
        var socket = (Environment.GetEnvironmentVariable("SCHED_SOCKET"),
            Environment.GetEnvironmentVariable("SCHED_DATA_DIR")) switch
        {
            ({ Length: > 0 } path, _) => path,
            (_, { Length: > 0 } directory) => Path.Combine(directory, Path.GetFileName(NodeSocketPath)),
            _ => Environment.IsPrivilegedProcess ? NodeSocketPath : null,
        };
        return File.Exists(socket) ? socket : null;
    }

    // Some terminals report a width of 0.
    private static int WidthOfTerminal() => Console.WindowWidth > 0 ? Console.WindowWidth : WidthDefault;
}
