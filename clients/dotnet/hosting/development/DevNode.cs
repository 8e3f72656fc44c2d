using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// Ensures that a development node is running. The first application starts it, and others share it. When that
/// application exits, another application restarts the node with the same data.
/// </summary>
internal sealed partial class DevNode(SchedOptions settings, SchedClient client, ILoggerFactory logs)
    : IHostedLifecycleService, IDisposable
{
    // The maximum number of attempts to verify that the process listening on the port is a Sched node. Each attempt
    // takes up to SchedOptions.Timeout.
    private const int MaxNamingTries = 6;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly ILogger _log = logs.CreateLogger<DevNode>();
    private readonly TaskCompletionSource _found = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;

    /// <summary>
    /// Completes when a node is available or cannot be started. Outside Development, it is already complete.
    /// </summary>
    public Task Found { get; private set; } = Task.CompletedTask;

    private string Address => settings.Endpoints[0];

    /// <summary>Starts the node in the background, so that it does not slow down the application's startup.</summary>
    public Task StartingAsync(CancellationToken cancellationToken)
    {
        if (settings.UsesDevNode)
        {
            Found = _found.Task;
            _running = RunAsync(_stop.Token);
        }
        else if (!settings.HasEndpoints)
        {
            Log.NoAddress(_log, Address);
        }

        return Task.CompletedTask;
    }

    /// <summary>Stops the node when all services have stopped, because they may need it until then.</summary>
    public async Task StoppedAsync(CancellationToken cancellationToken)
    {
        try
        {
            await _stop.CancelAsync();
        }
        catch (ObjectDisposedException)
        {
            // A test may dispose the service provider during shutdown, which also stops the node.
        }

        await _running.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>
    /// Must be idempotent: the container calls it twice, because this object is registered as two services.
    /// </summary>
    public void Dispose()
    {
        if (!_stop.IsCancellationRequested)
        {
            _stop.Cancel();
        }

        _stop.Dispose();
    }

    private async Task RunAsync(CancellationToken cancellationToken)
    {
        var (isNamed, failures) = (false, 0);
        for (; ; await Task.Delay(Pause, cancellationToken))
        {
            using var other = await ConnectAsync(cancellationToken);
            if (other is not null)
            {
                _found.TrySetResult();
                if (!isNamed)
                {
                    await NameAsync(cancellationToken);
                }

                (isNamed, failures) = (true, 0);
                await UntilEndAsync(other, cancellationToken);
                continue;
            }

            isNamed = false;
            if (DevProcess.WhyNone() is { } reason)
            {
                Log.None(_log, Address, reason);
                _found.TrySetResult();
                return;
            }

            // Tolerate one failure, because another application may be starting a development node at the same time.
            if (await DevProcess.RunAsync(settings.DevPort, OnOutput, cancellationToken) is { } error
                && ++failures == 2)
            {
                Log.Failed(_log, error.Trim(), DevProcess.DirectoryOf(settings.DevPort));
                _found.TrySetResult();
            }
        }
    }

    private void OnOutput(string line)
    {
        if (line.StartsWith(DevProcess.Greeting, StringComparison.Ordinal))
        {
            Log.Started(_log, Address, DevProcess.DirectoryOf(settings.DevPort));
            _found.TrySetResult();
        }
        else
        {
            Log.Says(_log, line);
        }
    }

    private async Task<Socket?> ConnectAsync(CancellationToken cancellationToken)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(IPAddress.Loopback, settings.DevPort, cancellationToken);
            return socket;
        }
        catch (SocketException)
        {
            socket.Dispose();
            return null;
        }
    }

    private async Task NameAsync(CancellationToken cancellationToken)
    {
        for (var tries = 1; ; tries++)
        {
            try
            {
                await client.Admin.GetClusterAsync(cancellationToken);
                Log.Uses(_log, Address);
                return;
            }
            catch (SchedException) when (tries < MaxNamingTries)
            {
                // Retry: on a busy machine, the node may still be starting.
            }
            catch (SchedException error)
            {
                Log.Foreign(_log, settings.DevPort, error.Message);
                return;
            }
        }
    }

    // Waits until the node closes the connection, discarding any bytes received. The node closes it on exit, or after
    // two idle minutes.
    private static async Task UntilEndAsync(Socket node, CancellationToken cancellationToken)
    {
        try
        {
            var buffer = new byte[64];
            while (await node.ReceiveAsync(buffer, cancellationToken) > 0)
            {
            }
        }
        catch (SocketException)
        {
            // The node was killed.
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Information,
            "A development node is running on {Address} and stops with this application. Its data is in {Folder}.")]
        public static partial void Started(ILogger logger, string address, string folder);

        [LoggerMessage(2, LogLevel.Information, "Using the node that is already running on {Address}.")]
        public static partial void Uses(ILogger logger, string address);

        [LoggerMessage(3, LogLevel.Warning,
            "Port {Port} seems to be used by another process, so the development node cannot start. Set "
            + "Sched:DevPort to a free port. ({Why})")]
        public static partial void Foreign(ILogger logger, int port, string why);

        [LoggerMessage(4, LogLevel.Warning, "There is no node on {Address}. {Reason}")]
        public static partial void None(ILogger logger, string address, string reason);

        [LoggerMessage(5, LogLevel.Error,
            "The development node failed to start: {Why} If its data is the cause, delete {Folder}.")]
        public static partial void Failed(ILogger logger, string why, string folder);

        [LoggerMessage(7, LogLevel.Information,
            "Sched:Endpoints is not set, so the client connects to {Address}. A node is started automatically only in "
            + "the Development environment.")]
        public static partial void NoAddress(ILogger logger, string address);

        [LoggerMessage(6, LogLevel.Warning, "Development node: {Line}")]
        public static partial void Says(ILogger logger, string line);
    }
}
