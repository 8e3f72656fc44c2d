using System.Net;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Sched.Engine;
using Sched.Server.Membership;
using Sched.Server.Monitors;
using Sched.Server.Peers;
using Sched.Server.Settings;
using Sched.Testing;
using Sched.Tests.Simulation.Alerts;
using Sched.Tests.Simulation.Fakes;
using Sched.Tests.Simulation.Leader;
using Sched.Tests.Simulator.Network;
using Sched.V1;
using Sched.Wire.Api;
using Xunit;

namespace Sched.Tests.Simulation.Membership;

/// <summary>The membership decisions of n1, in a cluster of three whose other nodes have scripted responses.</summary>
public sealed class MemberChangeTests : IDisposable
{
    private readonly FaultFreeLeader _leader = new();
    private readonly MemberLog _log = new();

    // The reports of the running nodes, by name.
    private readonly Dictionary<string, NodeReport> _running = [];
    private readonly FindMemberResponse _found = new();
    private readonly PeerTable _peers;
    private readonly MembershipChanger _changes;
    private readonly AutoReplaceMonitor _monitor;
    private readonly LocalMember _member;
    private bool _isRetired;

    public MemberChangeTests()
    {
        (var self, var status, var node, _peers) = AlertingCluster.NewNode(
            _leader, new MemoryStore(), ["n1"],
            address => new VirtualInvoker(null!, null!, "").Intercept(new ScriptedPeer(this, address.Name)));
        var reports = new NodeReportBuilder(self, node, status, _peers, _log);
        var transfer = new LeadershipTransfer(self, status.Alerts, _peers, _log, reports);
        _changes = new MembershipChanger(self, _leader.Runtime, _peers, _log, reports, transfer);
        _monitor = new AutoReplaceMonitor(node, _peers, _changes, self.Loggers);
        _member = new LocalMember(
            self, node, status, _peers, _log, duplicates: null, static _ => Task.CompletedTask, _ => _isRetired = true);
        _log.Members = [AddressOf("n1").ToMember("1"), AddressOf("n2").ToMember("2"), AddressOf("n3").ToMember("3")];
        _peers.AdoptRaftMembers(_log.Members);
        Start("n2");
        Start("n3");
    }

    private IEnumerable<string> Members => _log.Members.Select(static member => member.Name);

    public void Dispose()
    {
        _ = _changes.DisposeAsync().AsTask();
        _peers.Dispose();
        _leader.Dispose();
    }

    [Theory]
    [InlineData(true, 0, false)]
    [InlineData(false, 10_000, false)]
    [InlineData(false, 0, true)]
    public void A_degraded_member_does_not_count_toward_the_remaining_quorum(bool isFull, int silentMs, bool hasFailed)
    {
        var report = _running["n2"];
        (report.IsOutOfSpace, report.DiskSilentMs, report.FailedEntry) = (isFull, silentMs, hasFailed ? new() : null);
        Assert.Equal("WOULD_LOSE_QUORUM", ReasonOf(() => Remove("n3")));

        Start("n2");
        Remove("n3");
        Assert.Equal(["n1", "n2"], Members);
    }

    [Fact]
    public void A_join_blocks_other_changes_only_while_it_makes_progress()
    {
        var report = StartWaiting("n4");
        report.TotalFetchBytes = 10;
        Add("n4");
        _leader.Rest(TimeSpan.FromMinutes(4));
        report.FetchedBytes++;
        _leader.Rest(TimeSpan.FromMinutes(4));
        Assert.Equal("CHANGE_IN_PROGRESS", ReasonOf(() => Remove("n3")));

        _leader.Rest(TimeSpan.FromMinutes(2));
        Remove("n3");
        Assert.Equal(["n1", "n2"], Members);
    }

    [Fact]
    public void A_node_that_always_fails_does_not_starve_other_automatic_replacements()
    {
        StartWaiting("n4", isAdmitted: true).NewestFeatureLevel = FeatureLevels.MaxSupported - 1;
        StartWaiting("n5", isAdmitted: true);
        for (var check = 0; check < 3; check++)
        {
            Run(() => _monitor.ReplaceNextMemberAsync(CancellationToken.None));
        }

        Assert.Equal(["n1", "n2", "n3", "n5"], Members);
    }

    [Fact]
    public void Adding_a_member_succeeds_only_while_it_is_running()
    {
        Assert.True(Add("n3"));
        _running.Remove("n3");
        Assert.Equal("MEMBER_NOT_FOUND", ReasonOf(() => Add("n3")));
    }

    [Fact]
    public void A_member_is_accepted_as_a_replacement_only_in_a_repeat_of_the_request_that_added_it()
    {
        Assert.Equal("MEMBER_EXISTS", ReasonOf(() => Add("n3", replaces: "n2")));
        Assert.Equal("MEMBER_EXISTS", ReasonOf(
            () => Run(() => _changes.AddMemberAsync(AddressOf("n3"), replaces: "n2", "test", CancellationToken.None))));

        StartWaiting("n4");
        Assert.False(Add("n4", replaces: "n2"));
        Assert.True(Add("n4", replaces: "n2"));
        Assert.Equal("MEMBER_EXISTS", ReasonOf(() => Add("n4", replaces: "n3")));
        Remove("n2");
        Assert.True(Add("n4", replaces: "n2"));
    }

    [Theory]
    [InlineData(true, true, true)]
    [InlineData(true, false, false)]
    [InlineData(false, true, false)]
    public void A_node_learns_of_its_removal_at_a_configured_address(bool isOwnCluster, bool isSettled, bool retires)
    {
        _running.Clear();
        Start("n7");
        _found.ClusterId = isOwnCluster ? Guid.Empty.ToString() : Guid.AllBitsSet.ToString();
        _found.IsListSettled = isSettled;

        Run(() => _member.RetireIfRemovedAsync([AddressOf("n6"), AddressOf("n7")]));

        Assert.Equal(retires, _isRetired);
    }

    private static MemberAddress AddressOf(string name) =>
        new(name, new IPEndPoint(IPAddress.Loopback, name[1]), new IPEndPoint(IPAddress.Loopback, 100 + name[1]));

    private static string? ReasonOf(Action call) => ErrorTrailer.Read(Assert.Throws<RpcException>(call))?.Reason;

    private NodeReport Start(string name) =>
        _running[name] =
            new NodeReport { Name = name, NodeId = name[1..], NewestFeatureLevel = FeatureLevels.MaxSupported };

    private NodeReport StartWaiting(string name, bool isAdmitted = false)
    {
        _peers.RecordWaitingNode(AddressOf(name) with { NodeId = name[1..] }, isAdmitted);
        return Start(name);
    }

    // Returns whether the change was done.
    private bool Add(string name, string replaces = "")
    {
        var isDone = false;
        Run(async () =>
            isDone = (await _changes.AddWaitingNodeAsync(name, replaces, "test", CancellationToken.None)).IsDone);
        return isDone;
    }

    private void Remove(string name) => Run(() => _changes.RemoveMemberAsync(name, "test", CancellationToken.None));

    // Runs a request and then the work that it has started in the background.
    private void Run(Func<Task> request)
    {
        _leader.Run(request);
        _leader.Rest(TimeSpan.FromSeconds(1));
        _peers.AdoptRaftMembers(_log.Members);
    }

    private object? Respond(string name, Type response) => _running.GetValueOrDefault(name) switch
    {
        null => null,
        var report when response == typeof(NodeReport) => report,
        var report when response == typeof(NodeIdentity) => new NodeIdentity { NodeId = report.NodeId },
        _ when response == typeof(FindMemberResponse) => _found,
        _ => new NotifyRemovedResponse(),
    };

    private sealed class ScriptedPeer(MemberChangeTests test, string name) : Interceptor
    {
        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            TRequest request,
            ClientInterceptorContext<TRequest, TResponse> context,
            AsyncUnaryCallContinuation<TRequest, TResponse> continuation) => new(
            test.Respond(name, typeof(TResponse)) is TResponse response
                ? Task.FromResult(response)
                : Task.FromException<TResponse>(new RpcException(new Status(StatusCode.Unavailable, name))),
            Task.FromResult(new Metadata()), static () => Status.DefaultSuccess, static () => [], static () => { });
    }
}
