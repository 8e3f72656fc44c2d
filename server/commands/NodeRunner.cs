using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Sched.Engine;
using Sched.Platform;
using Sched.Server.Settings;
using Sched.Server.Storage;
using Sched.Server.Telemetry;

namespace Sched.Server.Commands;

/// <summary>Runs a node in this process until a signal stops it or it fails, and returns the exit code.</summary>
internal static class NodeRunner
{
    private const int MaxPortBindAttempts = 5;

    // The smallest block that the engine allocates: one timing wheel slab.
    private const int MinBlockBytesReturnedToOs = 1024 * 1024;

    public static async Task<int> RunAsync(NodeSettings settings, RawSettings raw, CancellationToken parentExited)
    {
        HostSystem.Current.ReleaseFreedBlocks(MinBlockBytesReturnedToOs);

        // By default the thread pool grows by about two threads a second, too slow for a burst of requests. The store's
        // readers and their disk reads can block about 35 threads.
        ThreadPool.SetMinThreads(64, 64);
        using var log = new NodeLog(settings);
        using var traces = OtlpSettings.IsSignalEnabled("TRACES") ? OtlpExport.StartTraceExport(settings) : null;
        await using var config =
            new ConfigFileMonitor(raw, log.SetLevel, log.Loggers.CreateLogger<ConfigFileMonitor>())
                .CreatePeriodicTask();
        if (raw.GetValue(SettingKeys.ConfigFile) is not null)
        {
            config.Start();
        }

        int? code = null;
        for (var portTries = MaxPortBindAttempts; code is null;)
        {
            try
            {
                var isLastTry = !settings.IsDev || --portTries == 0;
                code = await RunUntilRestartAsync(settings, log, isLastTry, parentExited);
            }
            catch (Exception e) when (IsPortInUse(e))
            {
                // Another development node may have bound this port after it was chosen.
                settings = DevSettings.WithRandomPorts(settings, DevSettings.ReadApiEndPoint(raw));
            }
        }

        return code.Value;
    }

    // Returns null if the node must be restarted.
    private static async Task<int?> RunUntilRestartAsync(
        NodeSettings settings, NodeLog log, bool isLastTry, CancellationToken parentExited)
    {
        try
        {
            await using var node = new Node(settings, log.Loggers, (why, code) => ExitImmediately(log, why, code));
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(parentExited);
            using var terminated = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
            using var interrupted = PosixSignalRegistration.Create(PosixSignal.SIGINT, Interrupt);
            using var limited = HostSystem.Current.IgnoreFileSizeSignal();
            try
            {
                await node.StartAsync(stop.Token);
                if (settings.IsDev && !node.HasPlainHttpListener)
                {
                    throw new SocketException((int)SocketError.AddressAlreadyInUse);
                }

                if (settings.IsExposedDev)
                {
                    await Console.Error.WriteLineAsync(
                        FormatExposureWarning(settings.ApiEndPoint, settings.HttpEndPoint));
                }

                if (settings.IsDev)
                {
                    await Console.Out.WriteLineAsync(
                        parentExited.CanBeCanceled ? FormatDevStartupLine(settings) : FormatDevBanner(settings));
                }

                await node.WaitUntilRestartNeededAsync(stop.Token);
                await node.StopAsync();
                return null;
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                // Shutdown was requested, possibly while the node was waiting for the other members.
            }

            await node.StopAsync();
            return 0;

            void Stop(PosixSignalContext signal)
            {
                signal.Cancel = true;
                stop.Cancel();
            }

            // Ignore Ctrl-C when running as a child process: the parent receives it too, and may need this node while
            // it shuts down.
            void Interrupt(PosixSignalContext signal)
            {
                signal.Cancel = true;
                if (!parentExited.CanBeCanceled)
                {
                    stop.Cancel();
                }
            }
        }
        catch (Exception e) when ((isLastTry || !IsPortInUse(e)) && DescribeOperatorFixableError(e) is { } reason)
        {
            log.LogExitAndFlush(reason);
            return e is DataDirectoryException { IsRetired: true } ? NodeExit.RetiredCode : ExitCode.Of(e);
        }
    }

    private static bool IsPortInUse(Exception? error) => error switch
    {
        null => false,
        SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse } => true,
        _ => IsPortInUse(error.InnerException),
    };

    // Returns a one-line message for an error that an operator can fix, or null for any other error, which is a bug and
    // keeps its stack trace.
    private static string? DescribeOperatorFixableError(Exception error) => error switch
    {
        DataDirectoryException or UnsupportedFormatException or InvalidDataException => error.Message,
        SocketException socket => $"Cannot listen on a port: {socket.Message}.",
        IOException or UnauthorizedAccessException => error.Message,
        _ => null,
    };

    // Exits without cleanup, because the disk can no longer be trusted.
    private static void ExitImmediately(NodeLog log, string why, int code)
    {
        log.LogExitAndFlush($"{why} Exiting with code {code}.");
        HostSystem.Current.ExitNow(code);
    }

    private static string FormatExposureWarning(IPEndPoint api, IPEndPoint http) =>
        $"""
        schedd: warning: this node has no authentication, and listens on {api} and {http}.
        Anyone who can reach these ports can read its jobs, and run jobs on its workers.
        In a container, publish them on loopback only, and use the published ports in the URLs below:
          -p 127.0.0.1:{api.Port}:{api.Port} -p 127.0.0.1:{http.Port}:{http.Port}
        Elsewhere, and with --network host, use --api 127.0.0.1:{api.Port} unless you trust the network.

        """;

    /// <summary>
    /// The first line that a development node prints. It is printed only once the node is accepting requests.
    /// </summary>
    private static string FormatDevStartupLine(NodeSettings settings) =>
        $"schedd --dev: one node on {settings.AdvertisedAddress}, data in {settings.DataDirectory}"
        + (settings.IsDataTemporary ? " (removed on exit)." : ".");

    // A command that prints its standard input.
    private static string PrintStdinCommand => OperatingSystem.IsWindows() ? "sort" : "cat";

    // The cluster of an opened backup is paused, so it runs no jobs.
    private static string FormatDevCommands(NodeSettings settings) => settings.IsOpenedBackup
        ? $"""
            schedctl --endpoint http://{settings.AdvertisedAddress} job list
            schedctl --endpoint http://{settings.AdvertisedAddress} schedule list
          """
        : $"""
            schedctl --endpoint http://{settings.AdvertisedAddress} job submit --type hello --payload world
            schedctl --endpoint http://{settings.AdvertisedAddress} worker run --queue default -- {PrintStdinCommand}
          """;

    private static string FormatDevBanner(NodeSettings settings) =>
        $"""
        {FormatDevStartupLine(settings)}

        {FormatDevCommands(settings)}
          schedctl --endpoint http://{settings.AdvertisedAddress} cluster status
          curl {settings.HttpUrl}/metrics

        Press Ctrl-C to stop. To view the dashboard, open {settings.HttpUrl} in a browser.

        """;
}
