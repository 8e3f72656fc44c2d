using Grpc.Core;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Time.Testing;
using Sched.Server.Http;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>When a node asks a client to open a new connection.</summary>
public sealed class ConnectionRotatorTests
{
    [Theory]
    [InlineData(StatusCode.Unavailable, new[] { 0, 1, 3 }, false)]
    [InlineData(StatusCode.Unavailable, new[] { 0, 2, 3 }, true)]
    [InlineData(StatusCode.Unavailable, new[] { 0, 60, 60 }, false)]
    [InlineData(StatusCode.ResourceExhausted, new[] { 0, 5, 5 }, false)]
    public void Only_a_connection_that_stays_unavailable_is_closed(StatusCode code, int[] pauseSeconds, bool isClosed)
    {
        var (time, connection, context) = (new FakeTimeProvider(), new FakeConnection(), new DefaultHttpContext());
        context.Features.Set<IConnectionItemsFeature>(connection);
        context.Features.Set<IConnectionLifetimeNotificationFeature>(connection);
        var rotator = new ConnectionRotator(time);

        Array.ForEach(pauseSeconds, pause =>
        {
            time.Advance(TimeSpan.FromSeconds(pause));
            rotator.RecordRequestResult(context, code);
        });

        Assert.Equal(isClosed, connection.IsClosing);
    }

    private sealed class FakeConnection : IConnectionItemsFeature, IConnectionLifetimeNotificationFeature
    {
        public IDictionary<object, object?> Items { get; set; } = new Dictionary<object, object?>();

        public CancellationToken ConnectionClosedRequested { get; set; }

        public bool IsClosing { get; private set; }

        public void RequestClose() => IsClosing = true;
    }
}
