using Sched.Server.Membership;
using Sched.Server.Monitors;
using Sched.Server.Peers;
using Sched.Testing;
using Sched.Tests.Simulation.Alerts;
using Sched.Tests.Simulation.Fakes;
using Sched.Tests.Simulation.Leader;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Simulation.Membership;

/// <summary>A node that has won an election but does not serve is no leader, and steps down.</summary>
public sealed class ServingLeaderTests : IDisposable
{
    private readonly FaultFreeLeader _leader = new();
    private readonly MemberLog _log = new();
    private readonly PeerTable _peers;
    private readonly LeaderRouter _route;
    private readonly ReadinessCheck _readiness;
    private readonly StalledLeaderMonitor _monitor;

    public ServingLeaderTests()
    {
        (var self, var status, var node, _peers) = AlertingCluster.NewNode(_leader, new MemoryStore(), ["n1"]);
        var reports = new NodeReportBuilder(self, node, status, _peers, _log);
        _log.Members = [_peers.Members[0].ToMember(self.NodeId)];
        _route = new LeaderRouter(node, status, _peers, _log);
        _readiness = new ReadinessCheck(self, node, status, _route, _log);
        _monitor = new StalledLeaderMonitor(
            node, _peers, _log, new LeadershipTransfer(self, status.Alerts, _peers, _log, reports), self.Loggers);
    }

    public void Dispose()
    {
        _route.Dispose();
        _peers.Dispose();
        _leader.Dispose();
    }

    [Fact]
    public void A_leader_that_serves_stays()
    {
        Check(20);

        Assert.Equal((1, "n1", null), (_log.LeaderTerm, _route.ServingLeaderName, _readiness.GetNotReadyReason()));
    }

    [Fact]
    public void A_leader_that_does_not_serve_is_not_reported_and_steps_down()
    {
        StopServing();

        Check(5);
        Assert.Equal((1, "n1", null), (_log.LeaderTerm, _route.LeaderName, _route.ServingLeaderName));
        Assert.NotNull(_readiness.GetNotReadyReason());

        Check(1);
        Assert.Equal(2, _log.LeaderTerm);
    }

    [Fact]
    public void A_leader_that_is_still_applying_entries_stays()
    {
        StopServing();

        for (; _log.AppliedIndex < 5; _log.AppliedIndex++)
        {
            Check(4);
        }

        Assert.Equal(1, _log.LeaderTerm);
    }

    /// <param name="isLeader">Whether the leader's last report says that it serves.</param>
    /// <param name="reportLag">How many entries the follower has applied beyond that report.</param>
    /// <param name="newTerms">How many terms have begun since the report and the follower's last command.</param>
    /// <param name="isServing">The expected result.</param>
    [Theory]
    [InlineData(true, 0, 0, true)]
    [InlineData(false, 0, 0, false)]
    [InlineData(false, 1, 0, true)]
    [InlineData(true, 1, 1, false)]
    public void A_follower_is_ready_only_if_the_latest_evidence_shows_that_its_leader_serves(
        bool isLeader, int reportLag, int newTerms, bool isServing)
    {
        StopServing();
        var (term, index) = (_leader.Host.AppliedTerm, _leader.Host.AppliedIndex);
        _peers.ReplaceMembers([_peers.Members[0], _peers.Members[0] with { Name = "n2" }]);
        _peers.PeerLinks[0].RecordReport(new NodeReport { IsLeader = true, Term = term });
        (_log.LeaderName, _log.LeaderTerm, _log.Term) = ("n2", -1, term);
        Assert.Null(_readiness.GetNotReadyReason());

        _peers.PeerLinks[0].RecordReport(
            new NodeReport { IsLeader = isLeader, Term = term, AppliedIndex = index - reportLag });
        _log.Term += newTerms;

        Assert.Equal(
            (isServing, isServing), (_route.ServingLeaderName == "n2", _readiness.GetNotReadyReason() is null));
    }

    // Ends the term for the leader runtime only. The member log still reports this node as elected.
    private void StopServing()
    {
        _leader.Log.Depose();
        while (_leader.Runtime.IsLeading)
        {
            _leader.RunEvents(1);
        }
    }

    private void Check(int times)
    {
        for (var i = 0; i < times; i++)
        {
            _leader.Run(() => _monitor.StepDownIfStalledAsync(CancellationToken.None));
        }
    }
}
