using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Sched.Sdk;
using Sched.V1;

namespace Sched.ClusterBench.Isolation;

/// <summary>
/// The process that floods the leader. Its input has the leader's URL, an app token and an operate token, and then
/// lines that alternately name an RPC to start and stop it. It retries without any delay, and sends bytes that were
/// encoded once, so that it takes little CPU time from the nodes.
/// </summary>
internal sealed class NoisyTenant(HttpClient http, string appToken, string operateToken)
{
    public const string CommandName = "isolation-flood";
    public const string ReadyReply = "Ready.";
    public const string StartedReply = "Started";
    public const string StoppedReply = "Stopped";

    private const int Callers = 500;
    private const int GrpcHeaderBytes = 5;

    private static readonly TimeSpan DrainTimeout = TimeSpan.FromMinutes(2);

    private static readonly StatusCode[] UnexpectedStatuses =
    [
        StatusCode.InvalidArgument, StatusCode.PermissionDenied, StatusCode.Unauthenticated, StatusCode.Unimplemented,
        StatusCode.Internal,
    ];

    public static async Task<bool> RunAsync(CancellationToken cancellation)
    {
        var (leader, app, operate) = (await ReadLineAsync(), await ReadLineAsync(), await ReadLineAsync());
        using var appClient = Connect(app!);
        using var operatorClient = Connect(operate!);
        var requests = new NoisyRequests(await NoisyState.CreateAsync(appClient.Invoker, operatorClient.Invoker));
        Console.WriteLine(ReadyReply);
        while (await ReadLineAsync() is { } name)
        {
            var method = NoisyRequests.Methods.Single(each => each.Name == name);
            using var handler = new SocketsHttpHandler { UseProxy = false };
            using var client = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
            client.BaseAddress = new Uri(leader!);
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            var tenant = new NoisyTenant(client, app!, operate!);
            var flooding = tenant.FloodAsync(method, requests.Create(name), stop.Token);
            Console.WriteLine($"{StartedReply} {name}.");
            await ReadLineAsync();
            await stop.CancelAsync();
            var statuses = await flooding;
            await DrainAsync(operatorClient, cancellation);
            Console.WriteLine($"{StoppedReply} {name}: {statuses}");
        }

        return true;

        Task<string?> ReadLineAsync() => Task.Factory.StartNew(
            Console.ReadLine, cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        SchedClient Connect(string token) =>
            new(new SchedClientOptions { Endpoints = [leader!], Token = token, Timeout = DrainTimeout });
    }

    /// <summary>Whether the statuses of a flood show an illegal request or an internal error.</summary>
    public static bool HasUnexpectedStatus(string statuses) =>
        Array.Exists(UnexpectedStatuses, code => statuses.Contains($"{code}", StringComparison.Ordinal));

    // Each request waits behind the namespace's remaining submissions or commands, which would disturb the next RPC.
    private static async Task DrainAsync(SchedClient client, CancellationToken cancellation)
    {
        await client.SubmitAsync(new JobRequest { Id = "drain", Type = "noop", Queue = "drain" }, cancellation);
        await client.Queues().ResumeQueueAsync(new() { Name = "drain" }, cancellationToken: cancellation);
    }

    private static byte[] Encode(IMessage message)
    {
        var frame = new byte[GrpcHeaderBytes + message.CalculateSize()];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), frame.Length - GrpcHeaderBytes);
        message.WriteTo(frame.AsSpan(GrpcHeaderBytes));
        return frame;
    }

    // The messages form one stream if the RPC takes a stream. Otherwise they are alternatives, which callers divide.
    private async Task<string> FloodAsync(MethodDescriptor method, IMessage[] messages, CancellationToken stop)
    {
        var frames = Array.ConvertAll(messages, Encode);
        byte[][] bodies = method.IsClientStreaming ? [[.. frames.SelectMany(static frame => frame)]] : frames;
        var counts = new ConcurrentDictionary<StatusCode, int>();
        await Task.WhenAll(Enumerable.Range(0, Callers).Select(caller => Task.Run(
            async () =>
            {
                while (!stop.IsCancellationRequested)
                {
                    var status = await CallAsync(method, bodies[caller % bodies.Length], stop);
                    counts.AddOrUpdate(status, 1, static (_, count) => count + 1);
                }
            },
            CancellationToken.None)));
        return string.Join(", ", counts.OrderBy(static each => each.Key).Select(static it => $"{it.Key} {it.Value}"));
    }

    private async Task<StatusCode> CallAsync(MethodDescriptor method, byte[] body, CancellationToken stop)
    {
        // An application's requests cost more than an operator's, because the node checks who owns each object.
        var path = RpcOptions.PathOf(method);
        var access = RpcOptions.Find(path)!.Access;
        var isForApp = RoleHierarchy.Contains(Role.App, access.RequiredRole)
            || RoleHierarchy.Contains(Role.App, access.OwnerRole);
        using var request = new HttpRequestMessage(HttpMethod.Post, path)
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Headers = { Authorization = new("Bearer", isForApp ? appToken : operateToken) },
            Content = new ByteArrayContent(body) { Headers = { ContentType = new("application/grpc") } },
        };
        try
        {
            using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, stop);
            await response.Content.CopyToAsync(Stream.Null, stop);
            return response.TrailingHeaders.TryGetValues("grpc-status", out var status)
                || response.Headers.TryGetValues("grpc-status", out status)
                ? Enum.Parse<StatusCode>(status.First())
                : StatusCode.Unknown;
        }
        catch (Exception error) when (error is OperationCanceledException or HttpRequestException or IOException)
        {
            return stop.IsCancellationRequested ? StatusCode.Cancelled : StatusCode.Unavailable;
        }
    }
}
