using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Sched.Server.Http;
using Sched.Server.Requests;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>Tests which aborted requests count toward the rapid-reset limit of a connection.</summary>
public sealed class AbortedStreamsTests
{
    [Theory]
    [InlineData(false, 1_000, true)]
    [InlineData(true, 999, true)]
    [InlineData(true, 1_000, false)]
    public async Task Only_waits_of_at_least_a_second_are_exempt(bool isWait, int ageMs, bool isClosed)
    {
        var (time, connection, reset) = (new ManualTime(), new FakeConnection(), new TaskCompletionSource());
        var aborted = new AbortedStreamLimiter(time);
        using var scope = new WaitScope(CancellationToken.None);
        var requests = Task.WhenAll(Enumerable.Range(0, 600).Select(_ =>
        {
            var context = new DefaultHttpContext { RequestAborted = new CancellationToken(canceled: true) };
            context.Features.Set(aborted);
            context.Features.Set<IConnectionLifetimeFeature>(connection);
            context.Features.Set(isWait ? scope : null);
            return AbortedStreamLimiter.TrackRequestAsync(context, _ => reset.Task);
        }));

        time.NowMs = ageMs;
        reset.SetResult();
        await requests;

        Assert.Equal(isClosed, connection.IsClosed);
    }

    private sealed class ManualTime : TimeProvider
    {
        public long NowMs { get; set; }

        public override long TimestampFrequency => 1_000;

        public override long GetTimestamp() => NowMs;
    }

    private sealed class FakeConnection : IConnectionLifetimeFeature
    {
        public bool IsClosed { get; private set; }

        public CancellationToken ConnectionClosed { get; set; }

        public void Abort() => IsClosed = true;
    }
}
