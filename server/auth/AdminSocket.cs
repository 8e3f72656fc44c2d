using System.Net.Sockets;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Sched.Server.Auth;

/// <summary>
/// The node's administrative Unix socket. Any user who can open it is an administrator, which is how the first API
/// token is created. The socket is usable even when the cluster has no leader.
/// </summary>
internal static partial class AdminSocket
{
    private const UnixFileMode OwnerOnlyFileMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Marks admin socket connections.</summary>
    internal sealed class ConnectionTag;

    /// <summary>
    /// Opens the socket. The caller holds the data directory lock, so an existing socket file is stale.
    /// </summary>
    /// <returns>Null if the path is too long for a socket, in which case the node runs without one.</returns>
    public static Socket? Bind(string path, ILogger logger)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            var at = new UnixDomainSocketEndPoint(path);
            File.Delete(path);
            socket.Bind(at);

            // Setting the mode after binding is safe, because the socket is not listening yet.
            if (!OperatingSystem.IsWindows())
            {
                File.SetUnixFileMode(path, OwnerOnlyFileMode);
            }

            return socket;
        }
        catch (ArgumentOutOfRangeException)
        {
            socket.Dispose();
            Log.TooLong(logger, path);
            return null;
        }
    }

    public static void ConfigureListener(ListenOptions options)
    {
        options.Protocols = HttpProtocols.Http2;
        options.Use(next => connection =>
        {
            connection.Features.Set(new ConnectionTag());
            return next(connection);
        });
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning,
            "The path {Path} is too long for a socket, so administrators cannot reach this node through it. Choose a "
            + "shorter one: --socket PATH.")]
        public static partial void TooLong(ILogger logger, string path);
    }
}
