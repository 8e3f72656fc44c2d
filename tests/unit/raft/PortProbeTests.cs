using System.Net.Sockets;
using Sched.Raft;
using Xunit;

namespace Sched.Tests.Raft;

public sealed class PortProbeTests
{
    [Theory]
    [InlineData(SocketError.Success, 1)]
    [InlineData(SocketError.Success, PortProbe.MaxAttempts - 1)]
    [InlineData(SocketError.ConnectionReset, 1)]
    [InlineData(SocketError.TimedOut, 1)]
    public async Task A_port_that_refuses_a_later_attempt_is_closed(SocketError earlier, int earlierAttempts)
    {
        var attempts = 0;

        var isClosed = await PortProbe.IsClosedAsync(
            timeout => ConnectAsync(attempts++ < earlierAttempts ? earlier : SocketError.ConnectionRefused, timeout),
            TestContext.Current.CancellationToken);

        Assert.Equal((true, earlierAttempts + 1), (isClosed, attempts));
    }

    [Theory]
    [InlineData(SocketError.Success)]
    [InlineData(SocketError.ConnectionReset)]
    [InlineData(SocketError.HostUnreachable)]
    [InlineData(SocketError.TimedOut)]
    public async Task A_port_that_never_refuses_is_not_closed(SocketError result)
    {
        var attempts = 0;

        var isClosed = await PortProbe.IsClosedAsync(
            timeout =>
            {
                attempts++;
                return ConnectAsync(result, timeout);
            },
            TestContext.Current.CancellationToken);

        Assert.Equal((false, PortProbe.MaxAttempts), (isClosed, attempts));
    }

    // An attempt that times out gets no response, so it ends only when the probe cancels it.
    private static Task ConnectAsync(SocketError result, CancellationToken cancellation) => result switch
    {
        SocketError.Success => Task.CompletedTask,
        SocketError.TimedOut => new TaskCompletionSource().Task.WaitAsync(cancellation),
        _ => Task.FromException(new SocketException((int)result)),
    };
}
