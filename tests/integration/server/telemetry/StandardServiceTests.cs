using Grpc.Core;
using Grpc.Health.V1;
using Grpc.Reflection.V1;
using Sched.Tests.Integration.Access;
using Sched.Tests.Nodes;
using Xunit;
using static Grpc.Health.V1.HealthCheckResponse.Types;

namespace Sched.Tests.Integration.Server;

/// <summary>The standard gRPC services for health checks and reflection, on nodes that require API tokens.</summary>
public sealed class StandardServiceTests : IDisposable
{
    private readonly ScheddCluster _cluster = new(2);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => _cluster.Dispose();

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task Health_follows_readiness_without_a_token_until_the_node_stops()
    {
        var health = new Health.HealthClient(_cluster[0].Invoker);
        var secret = _cluster.MakeSecret("secret");
        Start(_cluster[0], [.. _cluster.Members, "--bootstrap", "--secret-file", secret]);
        await _cluster[0].Process.LogsAsync(LogEvent.WaitingForMembers);
        using var watch = health.Watch(new HealthCheckRequest(), cancellationToken: Stop);
        Assert.Equal(ServingStatus.NotServing, await NextAsync());
        Assert.Equal(ServingStatus.NotServing, await CheckAsync(""));

        Start(_cluster[1], [.. _cluster.Members, "--bootstrap", "--secret-file", secret]);
        Assert.Equal(ServingStatus.Serving, await NextAsync());
        await AuthCluster.FirstTokenAsync(_cluster[0]);
        await Raft.Eventually.HoldsAsync(
            async () => await CheckAsync("sched.v1.JobService") == ServingStatus.Serving, "the service is ready");
        var unknown = await Assert.ThrowsAsync<RpcException>(() => CheckAsync("sched.v1.PeerService"));
        Assert.Equal(StatusCode.NotFound, unknown.StatusCode);

        _cluster[0].Process.Signal(UnixSignal.Terminate);
        var last = await watch.ResponseStream.ReadAllAsync(Stop).LastAsync(Stop);
        Assert.Equal(ServingStatus.NotServing, last.Status);

        async Task<ServingStatus> CheckAsync(string service) =>
            (await health.CheckAsync(new HealthCheckRequest { Service = service }, cancellationToken: Stop)).Status;

        async Task<ServingStatus> NextAsync()
        {
            Assert.True(await watch.ResponseStream.MoveNext(Stop));
            return watch.ResponseStream.Current.Status;
        }
    }

    [Fact]
    public async Task Reflection_requires_a_token_and_lists_only_public_services()
    {
        Start(_cluster[0], ["--bootstrap"]);
        var token = await AuthCluster.FirstTokenAsync(_cluster[0]);

        var rejected = await Assert.ThrowsAsync<RpcException>(() => ListAsync([]));
        var services = await ListAsync(new Metadata { { "authorization", $"Bearer {token}" } });

        Assert.Equal(StatusCode.Unauthenticated, rejected.StatusCode);
        Assert.Contains("sched.v1.JobService", services);
        Assert.DoesNotContain("sched.v1.PeerService", services);
    }

    private static void Start(ScheddNode node, string[] settings)
    {
        node.RequireTokens();
        node.Start(settings);
    }

    // Keeps the request stream open while it waits for the response, as grpcurl does.
    private async Task<string[]> ListAsync(Metadata headers)
    {
        using var call = new ServerReflection.ServerReflectionClient(_cluster[0].Invoker)
            .ServerReflectionInfo(headers, cancellationToken: Stop);
        await call.RequestStream.WriteAsync(new ServerReflectionRequest { ListServices = "" }, Stop);
        Assert.True(await call.ResponseStream.MoveNext(Stop));
        return [.. call.ResponseStream.Current.ListServicesResponse.Service.Select(static service => service.Name)];
    }
}
