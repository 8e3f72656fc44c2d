using System.Net;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Sched.Server.Http;

/// <summary>
/// Limits client connections and closes excess ones immediately. Peers use a separate port, so clients cannot lock them
/// out.
/// </summary>
internal sealed partial class ConnectionLimiter(ILogger<ConnectionLimiter> logger, TimeProvider time)
{
    // Twice the worker session limit, to leave room for submitting clients. Capped at half the file descriptor limit,
    // because running out of descriptors would crash the process.
    private static readonly int MaxConnections = Math.Min(2 * Engine.Limits.MaxSessions, ReadFileDescriptorLimit() / 2);

    private static readonly TimeSpan MinLogInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(10);

    private readonly PerClientQuota _connectionQuota = new(MaxConnections);
    private long _lastLogTimestamp = long.MinValue;

    public void ApplyToListener(ListenOptions options) => options.Use(next => async connection =>
    {
        var client = CallerHeaders.GetNetworkKey((connection.RemoteEndPoint as IPEndPoint)?.Address);
        if (!_connectionQuota.TryAcquire(client, 1))
        {
            LogRejection(client);
            connection.Abort();
            return;
        }

        connection.Features.Set(new AbortedStreamLimiter(time));
        try
        {
            await next(connection);

            // The web server would keep the socket until the client has read its buffer, which may be never.
            await connection.Transport.Output.CompleteAsync();
            await Task.Delay(CloseTimeout, time, connection.ConnectionClosed)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            connection.Abort();
        }
        finally
        {
            _connectionQuota.Release(client, 1);
        }
    });

    private static int ReadFileDescriptorLimit()
    {
        const string Limits = "/proc/self/limits";
        const string Handles = "Max open files";
        var line = File.Exists(Limits)
            ? File.ReadLines(Limits).FirstOrDefault(static line => line.StartsWith(Handles, StringComparison.Ordinal))
            : null;
        return line is not null
            && int.TryParse(line.AsSpan(Handles.Length).Trim().ToString().Split(' ')[0], out var limit)
                ? limit
                : int.MaxValue;
    }

    private void LogRejection(string client)
    {
        var last = Interlocked.Read(ref _lastLogTimestamp);
        var now = time.GetTimestamp();
        if ((last == long.MinValue || time.GetElapsedTime(last, now) >= MinLogInterval)
            && Interlocked.CompareExchange(ref _lastLogTimestamp, now, last) == last)
        {
            Log.TooMany(logger, client, _connectionQuota.MaxPerClient, MaxConnections);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning,
            "A connection from {Client} was closed: the limit is {PerClient} connections per client and {Max} in "
            + "total. Share one SDK client per application; it needs only one connection.")]
        public static partial void TooMany(ILogger logger, string client, long perClient, int max);
    }
}
