using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;

namespace Sched.Hosting;

/// <summary>Runs the bundled <c>schedd --dev</c> as a child process that exits with this process.</summary>
internal static class DevProcess
{
    /// <summary>The prefix of the line that schedd prints when it is ready.</summary>
    public const string Greeting = "schedd --dev:";

    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);

    // A file that contains the path of schedd. The build writes it, but published applications do not include it.
    private static readonly string PathFile = Path.Combine(AppContext.BaseDirectory, "schedd.path");

    /// <summary>Why this application cannot start a node; null if it can.</summary>
    public static string? WhyNone() => File.Exists(PathFile)
        ? null
        : "A published application does not start a node. Set Sched:Endpoints to your cluster's nodes.";

    /// <summary>The data directory of the node on this port.</summary>
    public static string DirectoryOf(int port) => Path.Combine(
        Environment.GetFolderPath(
            Environment.SpecialFolder.LocalApplicationData, Environment.SpecialFolderOption.DoNotVerify),
        "sched",
        $"dev-{port}");

    /// <summary>Runs the node until it exits. Returns null after a clean exit, otherwise the error.</summary>
    /// <param name="port">The port that the node listens on.</param>
    /// <param name="hear">Receives each line that the node prints.</param>
    /// <param name="cancellationToken">Stops the node.</param>
    public static async Task<string?> RunAsync(int port, Action<string> hear, CancellationToken cancellationToken)
    {
        try
        {
            using var node = Process.Start(NewStart(port))!;
            try
            {
                var errors = node.StandardError.ReadToEndAsync(CancellationToken.None);
                while (await node.StandardOutput.ReadLineAsync(cancellationToken) is { } line)
                {
                    hear(line);
                }

                await node.WaitForExitAsync(cancellationToken);
                return node.ExitCode == 0 ? null : await errors;
            }
            finally
            {
                await EndAsync(node);
            }
        }
        catch (Exception error) when (error is Win32Exception or IOException)
        {
            return error.Message;
        }
    }

    // Stops the node by closing its stdin, and kills it if it does not exit in time.
    private static async Task EndAsync(Process node)
    {
        node.StandardInput.Close();
        using var timeout = new CancellationTokenSource(StopTimeout);
        await node.WaitForExitAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!node.HasExited)
        {
            node.Kill();
        }
    }

    private static ProcessStartInfo NewStart(int port)
    {
        string[] arguments =
        [
            File.ReadAllText(PathFile).Trim(),
            "--dev", "--exit-on-stdin-close", "--api", $"127.0.0.1:{port}", "--data-dir", DirectoryOf(port),
        ];
        var start = new ProcessStartInfo(FindDotnet(), arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardOutputEncoding = Encoding.UTF8,
            StandardErrorEncoding = Encoding.UTF8,
        };

        // Do not pass these variables to the node: debuggers and 'dotnet watch' use them to inject code, and
        // the node would export telemetry under the application's service name.
        string[] meantForUs = ["DOTNET_", "ASPNETCORE_", "CORECLR_", "OTEL_"];

        // These variables describe the machine. Emulators such as Wine need the second one.
        string[] kept = ["DOTNET_ROOT", "DOTNET_EnableWriteXorExecute"];
        foreach (var name in start.Environment.Keys
            .Where(name => meantForUs.Any(name.StartsWith) && !kept.Any(name.StartsWith)).ToArray())
        {
            start.Environment.Remove(name);
        }

        return start;
    }

    // Finds the dotnet executable three levels above the runtime directory (shared/Microsoft.NETCore.App/VERSION).
    // Falls back to PATH if it is not there, as in a self-contained application.
    private static string FindDotnet()
    {
        var name = OperatingSystem.IsWindows() ? "dotnet.exe" : "dotnet";
        var dotnet = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", "..", name));
        return File.Exists(dotnet) ? dotnet : name;
    }
}
