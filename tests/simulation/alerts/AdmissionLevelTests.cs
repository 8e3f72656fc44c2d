using System.Net;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Sched.Engine;
using Sched.Server.Membership;
using Sched.Server.Monitors;
using Sched.Server.Settings;
using Sched.Tests.Simulation.Fakes;
using Sched.Tests.Simulation.Leader;
using Sched.Tests.Simulator.Network;
using Sched.V1;
using Sched.Wire.Api;
using Xunit;

namespace Sched.Tests.Simulation.Alerts;

/// <summary>A node becomes a member only if its version supports the cluster's feature level.</summary>
public sealed class AdmissionLevelTests : IDisposable
{
    private static readonly IPEndPoint Address = new(IPAddress.Loopback, 2);
    private static readonly MemberAddress NewMember = new("n2", Address, Address);

    private readonly FaultFreeLeader _leader = new();
    private readonly MemberLog _log = new();
    private readonly NodeReport _report = new() { NodeId = "2", NewestFeatureLevel = FeatureLevels.MaxSupported };
    private readonly FeatureLevelMonitor _levels;
    private readonly MembershipChanger _changes;

    public AdmissionLevelTests()
    {
        var peer = new VirtualInvoker(null!, null!, "").Intercept(new FixedResponse(_report));
        (_levels, _changes, _) = AlertingCluster.NewLevelMonitor(_leader, _log, ["n1"], _ => peer);
    }

    public void Dispose() => _leader.Dispose();

    [Fact]
    public void A_node_with_an_older_feature_level_is_rejected_until_it_is_upgraded()
    {
        _report.NewestFeatureLevel = FeatureLevels.MaxSupported - 1;
        Add();
        Assert.Empty(_log.Members);
        Assert.Equal("CANNOT_JOIN", ReasonOf(Add));

        _report.NewestFeatureLevel = FeatureLevels.MaxSupported;
        Add();
        Assert.Equal("n2", Assert.Single(_log.Members).Name);
    }

    [Fact]
    public void The_level_is_not_raised_while_a_node_is_being_added()
    {
        _report.TotalFetchBytes = 1;
        Add();
        Assert.Equal("CHANGE_IN_PROGRESS", ReasonOf(() => _leader.Run(() => _levels.FinalizeUpgradeAsync("test"))));
    }

    private static string? ReasonOf(Action call) => ErrorTrailer.Read(Assert.Throws<RpcException>(call))?.Reason;

    private void Add() => _leader.Run(async () =>
    {
        await _changes.AddMemberAsync(NewMember, replaces: "", "test", CancellationToken.None);
        await _leader.PauseAsync(TimeSpan.FromSeconds(1));
    });

    private sealed class FixedResponse(object response) : Interceptor
    {
        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            TRequest request,
            ClientInterceptorContext<TRequest, TResponse> context,
            AsyncUnaryCallContinuation<TRequest, TResponse> continuation) => new(
            Task.FromResult((TResponse)response), Task.FromResult(new Metadata()), static () => Status.DefaultSuccess,
            static () => [], static () => { });
    }
}
