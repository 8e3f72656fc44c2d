using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>Each empty poll opens and closes a session, but must not add a session record to the store.</summary>
public sealed class SessionRecordTests : IDisposable
{
    private readonly NearLimitEngine _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void Empty_polls_store_one_record_per_minute()
    {
        var sessions = new List<uint>();
        for (; _cluster.ClockMs < 180_000; _cluster.ClockMs += 1_000)
        {
            sessions.Add(Poll());
        }

        Assert.Equal(3, _cluster.Store.SessionsCount);
        Assert.Equal(sessions[120], _cluster.Engine.Queues.GetView(2).LastSessionNumber);
    }

    [Fact]
    public void Every_session_that_had_a_lease_is_stored()
    {
        for (var i = 0; i < 3; i++)
        {
            _cluster.Apply(new SubmitJobs("default", ["polled"], [default]));
            Poll();
        }

        Assert.Equal(3, _cluster.Store.SessionsCount);
    }

    private uint Poll()
    {
        var id = new SessionId(2, (ulong)_cluster.Engine.LastAppliedIndex);
        var session = (uint)_cluster.Apply(new OpenSession(id, "default", ["polled"], 60_000, "poller")).ReturnValue;
        _cluster.Apply(new GrantLeases(session, 1, 1, long.MaxValue), new ExpireSession(session, []));
        return session;
    }
}
