using Sched.Engine;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

public sealed class MissedCancellationTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_worker_that_reconnects_learns_of_a_cancellation_that_it_missed(bool changesLeader)
    {
        using var leader = new FaultFreeLeader();
        var worker = new HoldingWorker(leader, "mail");
        leader.Run(() => leader.SubmitAsync(JobEngine.DefaultNamespace, "mail", jobs: 2));
        leader.Run(() => worker.ConnectAsync(slots: 2));
        var cancel = new CancelJobs(JobEngine.DefaultNamespace, [new JobRef("1"u8.ToArray())], Force: false);
        if (changesLeader)
        {
            leader.ChangeTerm(betweenTerms: cancel);
        }
        else
        {
            worker.Session.OnDisconnected();
            leader.Run(() => leader.Runtime.ProposeAsync("test", cancel));
        }

        leader.Run(() => worker.ConnectAsync(slots: 2));

        var notice = Assert.Single(worker.Notices);
        Assert.Equal((worker.Leases[0].Token, LeaseNoticeKind.Cancelling), (notice.Token, notice.Kind));
    }
}
