using Sched.Engine;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

public sealed class DrainTests : IDisposable
{
    private readonly FaultFreeLeader _leader = new();

    public void Dispose() => _leader.Dispose();

    [Fact]
    public void A_new_leader_knows_that_a_worker_was_drained()
    {
        var worker = new HoldingWorker(_leader, "mail") { MayBeDrained = true };
        _leader.Run(() => worker.ConnectAsync(slots: 1));
        var session = worker.Session.SessionNumber;
        _leader.Run(() => _leader.Runtime.ProposeAsync("test", new DrainSession(session)));

        _leader.ChangeTerm();
        _leader.Run(() => worker.ConnectAsync(slots: 1));
        _leader.Run(() => _leader.SubmitAsync("default", "mail", jobs: 1));
        _leader.Rest(TimeSpan.FromSeconds(1));

        Assert.Equal((true, 0), (worker.IsDrained, worker.Leases.Count));
    }
}
