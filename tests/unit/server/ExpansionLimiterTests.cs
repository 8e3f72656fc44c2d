using Grpc.Core;
using Sched.Server.Membership;
using Sched.Server.Platform;
using Sched.Server.Requests;
using Xunit;

namespace Sched.Tests.Server;

public sealed class ExpansionLimiterTests
{
    [Theory]
    [InlineData(64)]
    [InlineData(100_000)]
    public void On_a_small_node_a_namespace_expands_one_large_request_at_a_time(int items)
    {
        var limiter = new ExpansionLimiter(new MemoryBudget(512L << 20));
        using MemoryReservation first = new(), second = new(), other = new();
        limiter.Reserve(first, "a", jobs: 1_000, items, bytes: 1_000);

        var rejected =
            Assert.Throws<RpcException>(() => limiter.Reserve(second, "a", jobs: 1_000, items, bytes: 1_000));

        Assert.Equal(StatusCode.ResourceExhausted, rejected.StatusCode);
        limiter.Reserve(other, "b", jobs: 1_000, items, bytes: 1_000);
        first.Dispose();
        limiter.Reserve(second, "a", jobs: 1_000, items, bytes: 1_000);
    }
}
