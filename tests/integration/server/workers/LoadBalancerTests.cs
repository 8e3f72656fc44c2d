using System.Net;
using System.Threading.Channels;
using Grpc.Core;
using Sched.Sdk;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Sched.Wire.Api;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>
/// Clients and workers that know one address and cannot reach the nodes' own addresses. The proxy always picks the same
/// node, which is the worst that a load balancer can do.
/// </summary>
public sealed class LoadBalancerTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task Clients_and_workers_work_through_a_follower_until_their_token_is_revoked()
    {
        using var cluster = new ScheddCluster(3);
        var token = await StartAsync(cluster);
        await cluster.LeadAsync(cluster[1].Name);
        var address = new IPEndPoint(IPAddress.Loopback, Ports.Hold());
        using var proxy = new Relay(address, IPEndPoint.Parse(cluster[0].Address));
        string[] endpoints = [$"http://{address}"];
        using var client = new SchedClient(
            new SchedClientOptions { Endpoints = endpoints, Token = token, Timeout = TimeSpan.FromMinutes(1) });
        var workerToken = (await client.CreateTokenAsync("worker", V1.Role.Work, "default")).Secret;

        // The client now tries the leader's address first. Even a change that must not be repeated gets through.
        await client.SubmitAsync(new JobRequest { Id = "moved", Type = "t", Delay = TimeSpan.FromDays(1) }, Stop);
        using (var fresh = new SchedClient(new SchedClientOptions { Endpoints = endpoints, Token = token }))
        {
            await fresh.GetAsync("moved", Stop);
            await fresh.RescheduleAsync("moved", TimeSpan.Zero, cancellationToken: Stop);
        }

        var runs = Channel.CreateUnbounded<string>();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var working = new JobWorker(
            new JobWorkerOptions { Endpoints = endpoints, Token = workerToken, Queues = ["default"] },
            (job, _) => ValueTask.FromResult(runs.Writer.TryWrite(job.Id) ? JobResult.Success() : JobResult.Fail("")))
            .RunAsync(stop.Token);
        await ExpectAsync("moved");

        // The relay follows the leader, and ends when the proxied node becomes the leader itself.
        foreach (var leader in (ScheddNode[])[cluster[2], cluster[0], cluster[1]])
        {
            await cluster.LeadAsync(leader.Name);
            await RunAsync($"under-{leader.Name}");
        }

        cluster[1].Process.Kill();
        await cluster.LeadAsync(cluster[2].Name);
        await RunAsync("after-kill");

        await client.RevokeTokensAsync("worker");
        await Eventually.HoldsAsync(
            async () => (await Metrics.Scrape.OfAsync(cluster[2].HttpAddress))
                .Value("sched_worker_connections") == 0,
            "the relayed stream has ended");
        await stop.CancelAsync();
        await working;
        Assert.False(runs.Reader.TryRead(out _));

        async Task RunAsync(string id)
        {
            await client.SubmitAsync(new JobRequest { Id = id, Type = "t" }, Stop);
            await ExpectAsync(id);
        }

        async Task ExpectAsync(string id)
        {
            Assert.Equal(id, await runs.Reader.ReadAsync(Stop).AsTask().WaitAsync(TimeSpan.FromSeconds(90), Stop));
            await Eventually.HoldsAsync(
                async () => (await client.GetAsync(id, Stop)).State == JobState.Succeeded, $"{id} has succeeded");
        }
    }

    [Fact]
    public async Task A_client_leaves_a_node_that_stays_unavailable()
    {
        // The first node belongs to no cluster, so it responds but is unavailable, like a node that is cut off.
        using var stranded = new ScheddCluster(1);
        stranded[0].Start();
        using var healthy = await ScheddCluster.StartAsync(1);
        var address = new IPEndPoint(IPAddress.Loopback, Ports.Hold());
        using var proxy = new Relay(address, IPEndPoint.Parse(stranded[0].Address));
        using var channel = ScheddNode.Open($"http://{address}", new SocketsHttpHandler());
        var api = new Api(channel.CreateCallInvoker());
        await Eventually.HoldsAsync(async () => await ReasonAsync() == "NO_LEADER", "the first node responds");

        proxy.Node = IPEndPoint.Parse(healthy[0].Address);

        await Eventually.HoldsAsync(async () => await ReasonAsync() == "JOB_NOT_FOUND", "the other node responds");

        async Task<string?> ReasonAsync() =>
            ErrorTrailer.Read(await Assert.ThrowsAsync<RpcException>(() => api.GetAsync("none")))?.Reason;
    }

    private static async Task<string> StartAsync(ScheddCluster cluster)
    {
        var (secret, token) = (cluster.MakeSecret("secret"), V1.IssuedToken.NewSecret());
        ScheddCluster.WritePrivate(cluster.PathOf("token"), token);
        foreach (var node in cluster.Nodes)
        {
            node.Token = token;
            node.RequireTokens();
            node.ServeHttp();
            node.Start([
                .. cluster.Members, "--bootstrap", "--secret-file", secret, "--bootstrap-token-file",
                cluster.PathOf("token"), "--advertise-address", $"{node.Name}.invalid:7070",
            ]);
        }

        await cluster.LeaderAsync();
        return token;
    }
}
