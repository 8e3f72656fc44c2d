using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Sched.Tests.Nodes;

namespace Sched.ClusterBench.Peers.Systems;

/// <summary>
/// Three etcd nodes. Debian ships no load generator for etcd, so this class sends the gRPC requests and encodes their
/// few protobuf fields itself.
/// </summary>
internal sealed class EtcdSystem(string directory) : ISystemUnderTest
{
    private const int Nodes = 3;
    private const int Connections = 4;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private static readonly Marshaller<byte[]> Bytes =
        Marshallers.Create<byte[]>(static bytes => bytes, static bytes => bytes);

    private readonly Dictionary<string, PeerProgram> _nodes = [];
    private GrpcChannel[] _channels = [];
    private string? _leader;

    public static SystemProfile Profile => new(
        "etcd",
        "etcd",
        """
        three nodes; two have a write on disk before the response. A job is a put, and a request of several jobs is a
        transaction.
        """,
        static directory => new EtcdSystem(directory))
    {
        IsReference = true,
        Requires = ["etcd"],
        InstallCommand = "apt-get install etcd-server",
        NotApplicable = SystemProfile.DataStoreGaps(("spike", "etcd has no queue operations.")),
    };

    public async Task<string> StartAsync(CancellationToken cancellation)
    {
        string[] urls = [.. Ports.Hold(2 * Nodes).Select(static port => $"http://127.0.0.1:{port}")];
        var (clients, peers) = (urls[..Nodes], urls[Nodes..]);
        for (var i = 0; i < Nodes; i++)
        {
            _nodes[clients[i]] = PeerProgram.Start(
                directory,
                [
                    "etcd", "--name", $"e{i}", "--data-dir", Path.Combine(directory, $"e{i}"), "--max-txn-ops", "1000",
                    "--listen-client-urls", clients[i], "--advertise-client-urls", clients[i],
                    "--listen-peer-urls", peers[i], "--initial-advertise-peer-urls", peers[i],
                    "--initial-cluster", string.Join(',', peers.Select(static (peer, number) => $"e{number}={peer}")),
                ]);
        }

        await ConnectToLeaderAsync(cancellation);
        return await PeerProgram.VersionOfAsync("etcd", cancellation);
    }

    public async Task<int> SubmitAsync(Submission load, CancellationToken cancellation)
    {
        await ConnectToLeaderAsync(cancellation);
        var (start, jobs) = (TimeProvider.System.GetTimestamp(), 0);
        await Task.WhenAll(Enumerable.Range(0, load.Callers).Select(async caller =>
        {
            while (jobs < load.MaxJobs && TimeProvider.System.GetElapsedTime(start).TotalSeconds < load.MaxSeconds)
            {
                await (load.BatchSize == 1
                    ? CallAsync(caller, "Put", NewPut(), cancellation)
                    : CallAsync(caller, "Txn", NewTransaction(load.BatchSize), cancellation));
                Interlocked.Add(ref jobs, load.BatchSize);
            }
        }));
        return jobs;
    }

    public Task<SubmitStats> TimeSubmitsAsync(Submission load, CancellationToken cancellation) =>
        SubmitTimer.RunAsync(load.MaxSeconds, _ => CallAsync(0, "Put", NewPut(), cancellation));

    public async Task<long> CountUnfinishedAsync(CancellationToken cancellation)
    {
        // Build a RangeRequest manually. Setting key (field 1) and range_end (field 2) to "\0" selects all keys, and
        // field 9 is count_only. The count is in field 4 of the RangeResponse.
        byte[] request = [.. Field(1, [0]), .. Field(2, [0]), 9 << 3, 1];
        using var response = new CodedInputStream(await CallAsync(0, "Range", request, cancellation));
        while (response.ReadTag() is not 0 and var tag)
        {
            if (WireFormat.GetTagFieldNumber(tag) == 4)
            {
                return response.ReadInt64();
            }

            response.SkipLastField();
        }

        return 0;
    }

    public async Task KillLeaderAsync(CancellationToken cancellation)
    {
        _nodes.Remove(_leader!, out var leader);
        _leader = null;
        await leader!.StopAsync(UnixSignal.Kill);
    }

    public async ValueTask DisposeAsync()
    {
        Array.ForEach(_channels, static channel => channel.Dispose());
        foreach (var node in _nodes.Values)
        {
            await node.StopAsync(UnixSignal.Kill);
        }
    }

    // Encodes a PutRequest with a unique key (field 1) and a value (field 2).
    private static byte[] NewPut() =>
    [
        .. Field(1, Guid.CreateVersion7().ToByteArray(bigEndian: true)),
        .. Field(2, new byte[Submission.PayloadBytes]),
    ];

    // Encodes a TxnRequest. Each put is a RequestOp in the repeated field success (2), with its PutRequest in the field
    // request_put (2).
    private static byte[] NewTransaction(int puts) =>
        [.. Enumerable.Range(0, puts).SelectMany(static _ => Field(2, Field(2, NewPut())))];

    // A length-delimited field. All values here are shorter than 128 bytes, so their length takes one byte.
    private static byte[] Field(int number, byte[] value) => [(byte)((number << 3) | 2), (byte)value.Length, .. value];

    private static async Task<bool> IsLeaderAsync(HttpClient http, string url, CancellationToken cancellation)
    {
        try
        {
            var metrics = await http.GetStringAsync(new Uri($"{url}/metrics"), cancellation);
            return metrics.Contains("\netcd_server_is_leader 1\n", StringComparison.Ordinal);
        }
        catch (HttpRequestException)
        {
            return false; // The node is starting.
        }
    }

    private Task<byte[]> CallAsync(int caller, string method, byte[] request, CancellationToken cancellation) =>
        _channels[caller % Connections].CreateCallInvoker().AsyncUnaryCall(
            new Method<byte[], byte[]>(MethodType.Unary, "etcdserverpb.KV", method, Bytes, Bytes),
            host: null,
            new CallOptions(cancellationToken: cancellation),
            request).ResponseAsync;

    private async Task ConnectToLeaderAsync(CancellationToken cancellation)
    {
        using var http = new HttpClient();
        for (var i = 0; _leader is null; i++)
        {
            await Task.Delay(PollInterval, cancellation);
            var url = _nodes.Keys.ElementAt(i % _nodes.Count);
            if (await IsLeaderAsync(http, url, cancellation))
            {
                Array.ForEach(_channels, static channel => channel.Dispose());
                _channels = [.. Enumerable.Range(0, Connections).Select(_ => RawChannel.Open(url))];
                _leader = url;
            }
        }
    }
}
