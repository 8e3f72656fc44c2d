using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Sched.Platform;

namespace Sched.Cli.Workers;

/// <summary>
/// PID 1 in a container must reap orphaned processes, or zombies eventually fill the process table. A worker started as
/// PID 1 therefore runs in a child process, and the parent only reaps.
/// </summary>
internal static class ContainerInit
{
    private const int Interrupt = 2;
    private const int Terminate = 15;

    /// <summary>True if this process is a worker running as PID 1 in a container.</summary>
    public static bool IsNeeded(string[] args) =>
        Environment.ProcessId == 1 && args.Contains("worker") && args.Contains("run");

    /// <summary>Runs the program in a child process. Returns its exit code.</summary>
    public static int Run(string[] args)
    {
        var path = Environment.ProcessPath!;
        string[] host = Path.GetFileNameWithoutExtension(path) == "dotnet" ? [Environment.GetCommandLineArgs()[0]] : [];
        using SafeFileHandle input = new(0, ownsHandle: false), output = new(1, ownsHandle: false),
            error = new(2, ownsHandle: false);
        var child = PosixProcess.Spawn(
            [path, .. host, .. args], new Dictionary<string, string>(), [input, output, error]);
        using var interrupt = PassOn(PosixSignal.SIGINT, Interrupt);
        using var terminate = PassOn(PosixSignal.SIGTERM, Terminate);
        return PosixProcess.AwaitEnd(child, reapsAll: true);

        PosixSignalRegistration PassOn(PosixSignal signal, int number) =>
            PosixSignalRegistration.Create(signal, context =>
        {
            context.Cancel = true;
            PosixProcess.TrySignalGroup(child, number);
        });
    }
}
