using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Sched.Server.Auth;
using Sched.Server.Requests;
using Sched.Tests.Fakes;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>No caller can lock out other callers or flood the log.</summary>
public sealed class UnauthenticatedLimitTests
{
    [Fact]
    public void Each_client_is_limited_to_a_quarter_of_the_total_quota()
    {
        var shares = new PerClientQuota(8);

        Assert.True(shares.TryAcquire("a", 2));
        Assert.False(shares.TryAcquire("a", 1));
        Assert.All("bcd", client => Assert.True(shares.TryAcquire($"{client}", 2)));
        Assert.False(shares.TryAcquire("e", 1));

        shares.Release("a", 2);
        Assert.True(shares.TryAcquire("e", 1));
    }

    [Fact]
    public void A_flood_of_invalid_tokens_logs_once_a_minute_and_rarely_queries_the_leader()
    {
        var (time, log) = (new FakeTimeProvider(), new LineLog());
        var rejected = new AuthFailureTracker(time, log);
        var asked = 0;
        for (var i = 0; i < 6_100; i++)
        {
            asked += rejected.IsBelowFailureLimit("10.0.0.5") ? 1 : 0;
            rejected.RecordFailure("10.0.0.5");
            time.Advance(TimeSpan.FromMilliseconds(10));
        }

        Assert.Equal(2, log.Events.Count(static e => e.Is(LogLevel.Warning, "Rejected", "Address=10.0.0.5")));
        Assert.InRange(asked, 60, 130);
        Assert.True(rejected.IsBelowFailureLimit("10.0.0.6"));
    }
}
