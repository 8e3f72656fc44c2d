using System.Net.Sockets;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Sched.Server.Settings;

namespace Sched.Server.Http;

/// <summary>
/// Opens the plain HTTP/1.1 socket. If several nodes share a machine, only the first gets the default port and the rest
/// run without this listener. The socket is bound here and handed to the web server, because probing first and binding
/// later would race with other starting nodes.
/// </summary>
internal static partial class PlainListener
{
    /// <summary>
    /// Marks this listener's connections. The port alone is not enough, because another listener may use it on another
    /// address.
    /// </summary>
    internal sealed class ConnectionTag;

    public static void ConfigureListener(ListenOptions options)
    {
        options.Protocols = HttpProtocols.Http1;
        options.Use(next => connection =>
        {
            connection.Features.Set(new ConnectionTag());
            return next(connection);
        });
    }

    /// <summary>Returns the bound socket; null when the default port is in use.</summary>
    /// <exception cref="SocketException">An explicitly configured port is in use.</exception>
    public static Socket? Bind(LocalNode node)
    {
        var at = node.Settings.HttpEndPoint;
        var socket = new Socket(at.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            // Listen immediately to detect a conflict: two sockets can bind the same port, but only one can listen.
            socket.Bind(at);
            socket.Listen();
            return socket;
        }
        catch (SocketException) when (!node.Settings.IsHttpRequired)
        {
            socket.Dispose();
            Log.DoesWithout(node.Loggers.CreateLogger(typeof(PlainListener).FullName!), at);
            return null;
        }
        catch (SocketException)
        {
            socket.Dispose();
            throw;
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Information,
            "{At} is in use, so this node cannot serve health checks or metrics over HTTP. Set another port "
            + "with --http.")]
        public static partial void DoesWithout(ILogger logger, System.Net.IPEndPoint at);
    }
}
