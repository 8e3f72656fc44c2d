using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Sched.Tests.Integration.Access;
using Sched.Tests.Integration.Server;
using Sched.Tests.Nodes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Fuzz;

/// <summary>
/// Several callers send related requests to a real node. No request may cause an internal error. Afterwards, and again
/// after a restart, every read RPC, every dashboard page, the metrics and a backup must work.
/// </summary>
public sealed class ApiFuzzTests
{
    private const string Space = RequestGenerator.Namespace;

    private static readonly Dictionary<string, int> Weights = new()
    {
        ["SubmitJob"] = 10,
        ["SubmitJobs"] = 5,
        ["SetJobByUniqueKey"] = 4,
        ["PutSchedules"] = 12,
        ["PollJobs"] = 3,
        ["AckLease"] = 5,
        ["AckLeases"] = 2,
        ["CreateLogin"] = 3,
        ["PutQueue"] = 3,
        ["TriggerSchedule"] = 3,
        ["OpenBatch"] = 2,
    };

    // The cluster's own RPCs are for administrators, and would stop or pause the node.
    private static readonly MethodDescriptor[] Methods =
    [
        .. PublicCalls.All.Where(static method => method is { IsClientStreaming: false, IsServerStreaming: false }
                && (method.Service != ClusterService.Descriptor || method.Name == "ListAudit"))
            .SelectMany(static method => Enumerable.Repeat(method, Weights.GetValueOrDefault(method.Name, 1))),
    ];

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Category", "Heavy")]
    public Task Committed_state_can_be_read() => RunAsync(seed: 1, requests: 1_000);

    [Theory, Trait("Category", "Scheduled")]
    [InlineData(2), InlineData(3), InlineData(4), InlineData(5)]
    public Task Committed_state_can_be_read_after_many_requests(int seed) => RunAsync(seed, requests: 10_000);

    private static async Task RunAsync(int seed, int requests)
    {
        using var cluster = new ScheddCluster(1);
        var node = cluster[0];
        node.RequireTokens();
        node.Start("--bootstrap");
        await node.Process.LogsAsync(LogEvent.Leading);
        node.Token = await AuthCluster.FirstTokenAsync(node);
        await node.Api.PutAsync(new PutNamespaceRequest { Name = Space });

        await SendAsync(node, new RequestGenerator(seed), requests);

        await ReadAllAsync(node);
        node.Start();
        await cluster.LeaderAsync();
        await ReadAllAsync(node);
    }

    private static async Task SendAsync(ScheddNode node, RequestGenerator generator, int requests)
    {
        using var socket = AuthCluster.AtSocket(node);
        var callers = new List<string>();
        foreach (var role in (Role[])[Role.Operate, Role.Operate, Role.Operate, Role.App, Role.App, Role.Submit])
        {
            callers.Add((await socket.CreateTokenAsync($"caller-{callers.Count}", role, Space)).Secret);
        }

        // Random polls rarely get a job, so acks would lack a lease.
        var jobs = new SubmitJobsRequest { Namespace = Space };
        jobs.Jobs.AddRange(Enumerable.Repeat(new JobSpec { Type = "t", Queue = "leased" }, 50));
        await CallAsync(node, Array.Find(Methods, static each => each.Name == "SubmitJobs")!, jobs, callers[0]);
        var poll = new PollJobsRequest { Namespace = Space, Queue = "leased", Max = 50 };
        var workers = new WorkerService.WorkerServiceClient(node.Invoker);
        Note(generator, await workers.PollJobsAsync(
            poll, [new("authorization", $"Bearer {callers[0]}")], cancellationToken: Stop));

        var (accepted, failed) = (new HashSet<string>(), new List<string>());

        // Some RPCs are rarely accepted, so the run continues until each has been.
        for (var i = 0; i < requests || (i < 10 * requests && !accepted.IsSupersetOf(Weights.Keys)); i++)
        {
            var method = generator.Pick(Methods);
            var request = generator.Next(method);
            var secret = method.Name is "CreateToken" or "RevokeTokens" ? node.Token! : generator.Pick(callers);
            try
            {
                Note(generator, await CallAsync(node, method, request, secret));
                accepted.Add(method.Name);
            }
            catch (RpcException e)
            {
                if (e.StatusCode is StatusCode.Internal or StatusCode.Unknown or StatusCode.DataLoss)
                {
                    failed.Add($"{method.Name} {Convert.ToHexString([.. request.ToByteArray().Take(200)])}");
                }
            }
        }

        Assert.True(failed.Count == 0, $"{string.Join('\n', failed)}\n{node.Process.Text}");
        Assert.Empty(Weights.Keys.Except(accepted));
    }

    private static async Task<IMessage> CallAsync(
        ScheddNode node, MethodDescriptor method, IMessage request, string secret)
    {
        // A poll of an empty queue would wait for a second.
        using var limit = new CancellationTokenSource(request is PollJobsRequest ? 250 : 60_000);
        var bytes = Marshallers.Create(static (byte[] sent) => sent, static read => read);
        var call = new Method<byte[], byte[]>(MethodType.Unary, method.Service.FullName, method.Name, bytes, bytes);
        var options = new CallOptions([new("authorization", $"Bearer {secret}")], cancellationToken: limit.Token);
        return method.OutputType.Parser.ParseFrom(
            await node.Invoker.AsyncUnaryCall(call, null, options, request.ToByteArray()));
    }

    private static void Note(RequestGenerator generator, IMessage response)
    {
        if (response is SubmitJobResponse job
            && Engine.JobIds.TryGetSeq(System.Text.Encoding.UTF8.GetBytes(job.Id), out var seq))
        {
            generator.LastSeq = seq;
        }

        generator.LastSeq += response is SubmitJobResponse or ChangeSchedulesResponse ? 1 : 0;
        foreach (var leased in (response as PollJobsResponse)?.Jobs ?? [])
        {
            generator.Leases.Push(leased.Lease);
        }
    }

    private static async Task ReadAllAsync(ScheddNode node)
    {
        using var http = JsonApi.Connect(node);
        var admin = new JsonApi(http, node.Token) { Cookie = JsonApi.CookieOf(node) };
        var jobs = (await admin.MustAsync($"GET /v1/jobs?namespace={Space}&page_size=1000"))["jobs"]!.AsArray();
        string[] names = [.. RequestGenerator.Names, .. jobs.Take(5).Select(static job => (string)job!["id"]!)];
        var routes = Routes.Reads.SelectMany(route => names.Select(name => Routes.Fill(route, name, Space)))
            .Append($"GET /search?namespace={Space}&q=a").Distinct();
        foreach (var route in routes)
        {
            var reply = await admin.SendAsync(route);
            Assert.True(reply.Status is 200 or 400 or 404 or 409, $"{route}: {reply.Status}\n{node.Process.Text}");
        }

        using var socket = AuthCluster.AtSocket(node);
        await socket.Admin.BackupAsync(Stream.Null, Stop);
        Assert.DoesNotContain(
            (await admin.MustAsync("GET /v1/alerts"))["alerts"]!.AsArray(),
            static (JsonNode? alert) =>
                (string?)alert!["kind"] is "INTERNAL_ERROR" or "ALERT_CHECK_FAILED" or "TOKEN_UNREADABLE");
    }
}
