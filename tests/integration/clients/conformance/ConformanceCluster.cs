using Sched.Sdk;
using Sched.Tests.Integration.Server;
using Xunit;

namespace Sched.Tests.Integration.Conformance;

/// <summary>Three nodes and one driver per client, which all conformance scenarios share.</summary>
/// <remarks>
/// With <c>SCHED_TEST_PROXY=nginx</c>, the clients can reach the nodes only through nginx. With
/// <c>SCHED_TEST_CODEC=aes-gcm</c>, they encrypt.
/// </remarks>
public sealed class ConformanceCluster : IAsyncLifetime
{
    private static readonly string CodecKey = Convert.ToBase64String(new byte[32]);

    private readonly Dictionary<string, Driver> _drivers = [];
    private Nginx? _nginx;

    internal ScheddCluster Cluster { get; } = new(3) { ServesHttp = true };

    internal bool HasCodec { get; init; } = Environment.GetEnvironmentVariable("SCHED_TEST_CODEC") == "aes-gcm";

    internal bool EncodesErrors { get; init; }

    internal IPayloadCodec? Codec =>
        HasCodec ? new AesGcmCodec(new Dictionary<string, string?> { ["a"] = CodecKey }, "a", CodecKey) : null;

    /// <summary>The start of a command that gives a driver the codec.</summary>
    internal string[] CodecCommand =>
        HasCodec ? ["env", $"CODEC_KEY={CodecKey}", .. EncodesErrors ? ["CODEC_ERRORS=1"] : (string[])[]] : [];

    /// <summary>Reads the cluster's state, independently of the drivers.</summary>
    internal SchedClient Observer { get; private set; } = null!;

    // The long election timeout prevents spurious elections on busy machines. They would fail a reschedule, which
    // clients do not retry.
    internal string[] Settings =>
    [
        .. Cluster.Members, "--election-timeout-ms", "1500-3000",
        .. _nginx is null ? (string[])[] : ["--advertise-address", "unreachable.invalid:7070"],
    ];

    public async ValueTask InitializeAsync()
    {
        _nginx = Environment.GetEnvironmentVariable("SCHED_TEST_PROXY") == "nginx" ? new Nginx(Cluster) : null;
        foreach (var node in Cluster.Nodes)
        {
            node.Start([.. Settings, "--bootstrap"]);
        }

        Observer = ClientOf(Cluster, Codec);
        await CreateNamespaceAsync(Observer);
    }

    public ValueTask DisposeAsync()
    {
        foreach (var driver in _drivers.Values)
        {
            driver.Dispose();
        }

        Observer?.Dispose();
        _nginx?.Dispose();
        Cluster.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>Returns a client whose timeout covers the cluster's startup.</summary>
    internal static SchedClient ClientOf(ScheddCluster cluster, IPayloadCodec? codec = null) => new(new()
    {
        Codec = codec,
        Endpoints = [.. cluster.Nodes.Select(static node => $"http://{node.Address}")],
        Namespace = Driver.Namespace,
        Timeout = TimeSpan.FromSeconds(90),
    });

    internal static async Task CreateNamespaceAsync(SchedClient client) =>
        await new V1.QueueService.QueueServiceClient(client.Invoker).PutNamespaceAsync(
            new V1.PutNamespaceRequest { Name = Driver.Namespace },
            cancellationToken: TestContext.Current.CancellationToken);

    /// <summary>Returns the address at which a client, or <c>schedctl</c>, reaches a node.</summary>
    internal string AddressOf(ScheddNode node, string client)
    {
        var address = client is "python" or "node" ? node.HttpAddress : node.Address;
        return _nginx?.InFrontOf(address) ?? address;
    }

    /// <summary>Returns a client's driver, and starts it if it is not running.</summary>
    internal Driver DriverOf(string client)
    {
        if (!_drivers.TryGetValue(client, out var driver) || driver.Process.HasExited)
        {
            _drivers.Remove(client);
            driver?.Dispose();
            _drivers[client] = driver = new Driver(client, this);
        }

        return driver;
    }
}
