using Grpc.Net.Client;
using Sched.Sdk;

namespace Sched.ClusterBench;

/// <summary>
/// Opens gRPC channels for load generators that bypass the SDK. Set SCHED_TOKEN if the target cluster requires an API
/// token.
/// </summary>
internal static class RawChannel
{
    private const int MaxTries = 100;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly string? Token = Environment.GetEnvironmentVariable("SCHED_TOKEN");

    /// <summary>Opens a channel that never has more than one connection.</summary>
    public static GrpcChannel Open(string address)
    {
        var handler = new SocketsHttpHandler { EnableMultipleHttp2Connections = false, UseProxy = false };
        var http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
        http.DefaultRequestHeaders.Authorization = Token is null ? null : new("Bearer", Token);
        return GrpcChannel.ForAddress(address, new GrpcChannelOptions { HttpClient = http, DisposeHttpClient = true });
    }

    /// <summary>Finds the leader, retrying because a node that just started may not know it yet.</summary>
    public static async Task<string> FindLeaderAsync(string[] endpoints, CancellationToken cancellation)
    {
        using var client = new SchedClient(new SchedClientOptions { Endpoints = endpoints, Token = Token });
        for (var triesLeft = MaxTries; triesLeft > 0; triesLeft--)
        {
            var cluster = await client.ReadClusterAsync(cancellation);
            if (cluster.Members.FirstOrDefault(member => member.Name == cluster.Leader) is { } leader)
            {
                return $"http://{leader.ApiAddress}";
            }

            await Task.Delay(Pause, cancellation);
        }

        throw new InvalidOperationException($"{string.Join(", ", endpoints)} have no leader.");
    }
}
