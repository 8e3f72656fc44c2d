using System.Net;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>Clients that send partial requests or never read responses.</summary>
public sealed class HostileClientTests
{
    private const byte EndStream = 1;
    private const int FrameBytes = 16 * 1024;

    // The size of each partial request in bytes. The node buffers at most 125 MB of such requests per client.
    private const int HalfBytes = 2_000_000;
    private const int HalvesOfClient = (125 << 20) / HalfBytes;

    // Three times the node's timeout for an unread response.
    private static readonly TimeSpan MaxResetDelay = TimeSpan.FromSeconds(30);

    // The checks run concurrently, because each waits for a server timeout.
    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Partial_requests_and_unread_responses_time_out_and_are_limited_per_client()
    {
        using var cluster = await ScheddCluster.StartAsync(1);
        var node = cluster[0];
        await node.Api.SubmitManyAsync(Enumerable.Range(0, 500).Select(static i => new JobSpec
        {
            Id = $"j{i}",
            Type = "t",

            // Use large payloads so that even a partial page from a busy node exceeds the initial flow control window.
            Payload = ByteString.CopyFrom(new byte[2_000]),
        }));

        await Task.WhenAll(
            A_partial_request_times_out(node), An_unread_response_times_out(node), An_unread_watch_times_out(node),
            An_unread_page_times_out(node, "/health/live"), An_unread_page_times_out(node, "/v1/unknown"),
            An_unread_page_times_out(node, "/metrics"), An_unread_reflection_stream_times_out(node),

            // This page also has a timeout of its own, and either may fire first.
            Task.WhenAll(Enumerable.Range(0, 40).Select(_ => An_unread_page_times_out(node, "/v1/openapi.json"))));
        await Too_many_partial_requests_are_rejected(node);

        Assert.Null(await node.SubmitAsync("afterwards"));
        Assert.DoesNotContain(nameof(Exception), node.Process.Text, StringComparison.Ordinal);
    }

    // Each request may yet send at least 1 MiB, so together they exceed both of the client's quotas.
    [Theory]
    [Trait("Category", "Heavy")]
    [InlineData("POST", "/login")]
    [InlineData("GET", "/files/icon.svg")]
    public async Task Too_many_requests_without_a_length_close_the_connection(string verb, string path)
    {
        using var cluster = await ScheddCluster.StartAsync(1);
        using var client = await RawHttp2.ConnectAsync(cluster[0].Address);
        await client.CloseWindowsAsync();

        await Assert.ThrowsAnyAsync<IOException>(async () =>
        {
            for (var stream = 1; stream < 600; stream += 2)
            {
                await client.OpenAsync(
                    stream, verb, path, ("origin", "http://127.0.0.1"),
                    ("content-type", "application/x-www-form-urlencoded"));
            }

            await client.ReadAsync(RawHttp2.Data);
        });

        Assert.Null(await cluster[0].SubmitAsync("afterwards"));
    }

    [Theory]
    [Trait("Category", "Heavy")]
    [InlineData("POST /v1/jobs", "content-length: 9\r\n\r\n{", true)]
    [InlineData("POST /v1/jobs", "transfer-encoding: chunked\r\n\r\nzz\r\n", false)]
    [InlineData("POST /login", "content-length: 9\r\n\r\na=", true)]
    [InlineData("POST /login", "content-length: 9\r\n\r\na=", false)]
    public async Task Aborted_requests_do_not_flood_the_log(string request, string rest, bool isReset)
    {
        const string Head = "host: 127.0.0.1\r\norigin: http://127.0.0.1\r\n"
            + "content-type: application/x-www-form-urlencoded\r\n";
        const int Requests = 20;
        const int BytesEach = 50;
        using var cluster = new ScheddCluster(1) { ServesHttp = true };
        var port = (await cluster.BootstrapAsync()).HttpPort;
        var before = cluster[0].Process.Text.Length;
        for (var i = 0; i < Requests; i++)
        {
            using var client = new TcpClient();
            await client.ConnectAsync(IPAddress.Loopback, port, TestContext.Current.CancellationToken);
            await client.GetStream().WriteAsync(
                Encoding.ASCII.GetBytes($"{request} HTTP/1.1\r\n{Head}{rest}"),
                TestContext.Current.CancellationToken);
            await Eventually.PassesAsync(TimeSpan.FromMilliseconds(20));
            client.LingerState = new LingerOption(isReset, 0);
        }

        await Eventually.NeverHolds(
            () => cluster[0].Process.Text.Length - before > Requests * BytesEach, TimeSpan.FromSeconds(1));
    }

    [Fact]
    public async Task The_peer_service_is_served_only_on_the_peer_port()
    {
        using var cluster = await ScheddCluster.StartAsync(1);

        var rejected = await Assert.ThrowsAsync<RpcException>(
            () => new PeerService.PeerServiceClient(cluster[0].Invoker)
            .IdentifyAsync(new(), cancellationToken: TestContext.Current.CancellationToken).ResponseAsync);

        Assert.Equal(StatusCode.Unimplemented, rejected.StatusCode);
    }

    private static async Task A_partial_request_times_out(ScheddNode node)
    {
        using var client = await RawHttp2.ConnectAsync(node.Address);
        await client.CallAsync(1, "JobService/SubmitJob");
        await client.WriteAsync(RawHttp2.Data, 0, 1, [0, 0, 0, 0, 9, 1]);

        var answer = Encoding.ASCII.GetString(await client.ReadAsync(RawHttp2.Headers));
        MessageAssert.Has(Uri.UnescapeDataString(answer), "10 s");
    }

    private static async Task An_unread_response_times_out(ScheddNode node)
    {
        using var client = await RawHttp2.ConnectAsync(node.Address);
        await client.CallAsync(1, "JobService/ListJobs");
        await client.WriteAsync(RawHttp2.Data, EndStream, 1, [0, 0, 0, 0, 3, 0x20, 0xE8, 0x07]);

        await client.ReadAsync(RawHttp2.Data);
        await client.ReadAsync(RawHttp2.Reset);
    }

    private static async Task An_unread_watch_times_out(ScheddNode node)
    {
        using var http = JsonApi.Connect(node);
        var api = new JsonApi(http, null);
        await api.MustAsync("POST /v1/jobs", "{'id': 'watched', 'type': 't', 'queue': 'watched'}");
        var lease = (await api.MustAsync("POST /v1/queues/watched:poll", "{}"))["jobs"]![0]!["lease"];

        // Once it is escaped, the result exceeds the web server's buffer.
        var result = string.Concat(Enumerable.Repeat(@"\\", 4_096));
        await api.MustAsync($"POST /v1/leases/{lease}", $"{{'success': '{result}'}}");
        using var client = await RawHttp2.ConnectAsync(node.Address);
        await client.CloseWindowsAsync();
        await client.GetAsync(1, "/v1/jobs/watched:watch");

        await client.ReadAsync(RawHttp2.Reset);
    }

    private static async Task An_unread_page_times_out(ScheddNode node, string path)
    {
        using var client = await RawHttp2.ConnectAsync(node.Address);
        await client.CloseWindowsAsync();
        await client.GetAsync(1, path);

        await client.ReadAsync(RawHttp2.Reset).WaitAsync(MaxResetDelay, TestContext.Current.CancellationToken);
    }

    private static async Task An_unread_reflection_stream_times_out(ScheddNode node)
    {
        using var client = await RawHttp2.ConnectAsync(node.Address);
        await client.CloseWindowsAsync();
        await client.OpenAsync(
            1, "POST", "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
            ("content-type", "application/grpc"), ("te", "trailers"));

        // The field 'file_containing_symbol'.
        var symbol = Encoding.ASCII.GetBytes(JobService.Descriptor.FullName);
        await client.SendAsync(1, [0x22, (byte)symbol.Length, .. symbol]);

        await client.ReadAsync(RawHttp2.Reset).WaitAsync(MaxResetDelay, TestContext.Current.CancellationToken);
    }

    private static async Task Too_many_partial_requests_are_rejected(ScheddNode node)
    {
        var clients = new List<RawHttp2>();
        try
        {
            var answers = new List<Task<byte[]>>();
            for (var i = 0; i <= HalvesOfClient; i++)
            {
                clients.Add(await RawHttp2.ConnectAsync(node.Address));
                await clients[i].CallAsync(1, "JobService/SubmitJobs");
                await clients[i].WriteAsync(RawHttp2.Data, 0, 1, [0, 0, 0x50, 0, 0]);
                for (var sent = 0; sent < HalfBytes; sent += FrameBytes)
                {
                    await clients[i].WriteAsync(RawHttp2.Data, 0, 1, new byte[FrameBytes]);
                }

                answers.Add(clients[i].ReadAsync(RawHttp2.Headers));
            }

            Assert.Contains(
                (await Task.WhenAll(answers)).Select(Encoding.ASCII.GetString),
                static answer => MessageData.Has(Uri.UnescapeDataString(answer), "125 MB"));
        }
        finally
        {
            clients.ForEach(static client => client.Dispose());
        }
    }
}
