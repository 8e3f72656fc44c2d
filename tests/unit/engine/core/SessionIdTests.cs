using Sched.Engine;
using Sched.Tests.Model;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>Polling workers choose their own session IDs and reuse them.</summary>
public sealed class SessionIdTests
{
    private static readonly SessionId Id = new(7, 7);

    [Fact]
    public void A_reused_id_survives_the_cleanup_of_its_first_session()
    {
        using var cluster = new NearLimitEngine();
        var first = (uint)Open(cluster).ReturnValue;
        cluster.Apply(new ExpireSession(first, []));
        cluster.ClockMs += Limits.ClosedSessionRetentionMs;
        var second = (uint)Open(cluster).ReturnValue;

        // Expiring any session triggers the cleanup of old IDs.
        var other = cluster.Apply(new OpenSession(new SessionId(8, 8), "default", ["q"], 15_000, "worker"));
        cluster.Apply(new ExpireSession((uint)other.ReturnValue, []));

        Assert.True(cluster.Engine.Sessions.TryFindNumber(Id, out var found));
        Assert.Equal(second, found);
        cluster.Apply(new ExpireSession(second, []));
        using var restored = SnapshotBytes.Of(cluster.Engine).Restore(new InMemoryJobStore());
        Assert.True(restored.Sessions.TryFindNumber(Id, out found));
        Assert.Equal(second, found);
    }

    private static Result Open(NearLimitEngine cluster) =>
        cluster.Apply(new OpenSession(Id, "default", ["q"], 15_000, "worker"));
}
