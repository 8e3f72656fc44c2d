using System.Net;
using System.Net.Sockets;

namespace Sched.Raft;

/// <summary>
/// Finds out whether a process has exited, by connecting to its port until a connection is refused. No other result
/// proves that the process is alive: an exiting process closes its sockets one by one, so its port may still accept a
/// connection or reset it, and on a busy machine an attempt may time out.
/// </summary>
internal static class PortProbe
{
    /// <summary>
    /// The number of connection attempts. The pause between them doubles, so they span 200 ms, or 550 ms if all of them
    /// time out: long enough for a slow exit, and shorter than the default election timeout.
    /// </summary>
    public const int MaxAttempts = 7;

    private const int FirstPauseMs = 3;
    private static readonly TimeSpan AttemptTimeout = TimeSpan.FromMilliseconds(50);

    public static Task<bool> IsClosedAsync(IPEndPoint port, CancellationToken token) => IsClosedAsync(
        async timeout =>
        {
            using var socket = new Socket(port.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(port, timeout).ConfigureAwait(false);
        },
        token);

    /// <param name="connect">Makes one connection attempt, and throws if it fails.</param>
    public static async Task<bool> IsClosedAsync(Func<CancellationToken, Task> connect, CancellationToken token)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            if (attempt > 0)
            {
                await Task.Delay(FirstPauseMs << (attempt - 1), token).ConfigureAwait(false);
            }

            if (await IsRefusedAsync(connect).ConfigureAwait(false))
            {
                return true;
            }
        }

        return false;
    }

    private static async Task<bool> IsRefusedAsync(Func<CancellationToken, Task> connect)
    {
        try
        {
            using var deadline = new CancellationTokenSource(AttemptTimeout);
            await connect(deadline.Token).ConfigureAwait(false);
            return false;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode == SocketError.ConnectionRefused;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }
}
