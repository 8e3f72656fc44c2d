using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Portable;

/// <summary>One scenario's directory, port and processes. Disposing it kills the processes.</summary>
internal sealed class Workspace : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    private readonly CancellationTokenSource _deadline = new(Timeout);
    private readonly List<Process> _processes = [];

    public Workspace()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        Port = ((IPEndPoint)listener.LocalEndpoint).Port;
        Client = new SchedClient(new() { Endpoints = [Url], Timeout = Timeout, PerNodeTimeout = Timeout });
    }

    /// <summary>The dotnet executable that runs this program.</summary>
    public static string Dotnet { get; } = Path.GetFullPath(Path.Combine(
        RuntimeEnvironment.GetRuntimeDirectory(), "../../..", OperatingSystem.IsWindows() ? "dotnet.exe" : "dotnet"));

    /// <summary>The path contains a space and a non-ASCII letter, as many user profiles do.</summary>
    public string Root { get; } = Directory.CreateTempSubdirectory("sched portablé ").FullName;

    public int Port { get; }

    public string Url => $"http://127.0.0.1:{Port}";

    public SchedClient Client { get; }

    public CancellationToken Deadline => _deadline.Token;

    public Process StartSchedd(params string[] arguments) => Start("Server", "schedd.dll", arguments);

    public Process StartSchedctl(params string[] arguments) =>
        Start("Cli", "schedctl.dll", ["--endpoint", Url, .. arguments]);

    /// <summary>Starts a development node, and waits until it accepts requests.</summary>
    public async Task<Process> StartNodeAsync(params string[] arguments)
    {
        var node = StartSchedd([.. arguments, "--dev", "--exit-on-stdin-close", "--api", $"127.0.0.1:{Port}"]);
        while (await node.StandardOutput.ReadLineAsync(Deadline) is { } line)
        {
            if (line.StartsWith("schedd --dev:", StringComparison.Ordinal))
            {
                _ = PrintAsync(node.StandardOutput);
                return node;
            }

            Console.WriteLine(line);
        }

        throw new InvalidOperationException("The node exited before it was ready.");
    }

    /// <summary>Waits for a process to exit with a code.</summary>
    public async Task ExpectExitAsync(int code, Process process)
    {
        await process.WaitForExitAsync(Deadline);
        Assert.Equal(code, process.ExitCode);
    }

    /// <summary>Polls a condition that no event reports.</summary>
    public async Task UntilAsync(Func<Task<bool>> condition)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (!await condition())
        {
            await timer.WaitForNextTickAsync(Deadline);
        }
    }

    public async Task<JobInfo> UntilStateAsync(string id, JobState state)
    {
        await UntilAsync(async () => (await Client.GetAsync(id, Deadline)).State == state);
        return await Client.GetAsync(id, Deadline);
    }

    public void Dispose()
    {
        Client.Dispose();
        foreach (var process in _processes)
        {
            process.Kill(entireProcessTree: true);
            process.WaitForExit();
            process.Dispose();
        }

        _deadline.Dispose();
        Directory.Delete(Root, recursive: true);
    }

    // The processes keep their temporary files in Root.
    private Process Start(string project, string file, string[] arguments)
    {
        var own = new DirectoryInfo(AppContext.BaseDirectory);
        var program = Path.Combine(own.Parent!.Parent!.FullName, project, own.Name, file);
        var process = Process.Start(new ProcessStartInfo(Dotnet, [program, .. arguments])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            Environment = { ["TMPDIR"] = Root, ["TMP"] = Root, ["DOTNET_EnableDiagnostics"] = "0" },
        })!;
        _processes.Add(process);
        return process;
    }

    private static async Task PrintAsync(StreamReader output)
    {
        while (await output.ReadLineAsync() is { } line)
        {
            Console.WriteLine(line);
        }
    }
}
