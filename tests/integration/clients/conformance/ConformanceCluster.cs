using Sched.Sdk;
using Sched.Tests.Integration.Server;
using Xunit;

namespace Sched.Tests.Integration.Conformance;

/// <summary>Three nodes and one driver per client, which all conformance scenarios share.</summary>
public sealed class ConformanceCluster : IAsyncLifetime
{
    private readonly Dictionary<string, Driver> _drivers = [];

    internal ScheddCluster Cluster { get; } = new(3) { ServesHttp = true };

    /// <summary>Reads the cluster's state, independently of the drivers.</summary>
    internal SchedClient Observer { get; private set; } = null!;

    // The long election timeout prevents spurious elections on busy machines. They would fail a reschedule, which
    // clients do not retry.
    internal string[] Settings => [.. Cluster.Members, "--election-timeout-ms", "1500-3000"];

    public async ValueTask InitializeAsync()
    {
        foreach (var node in Cluster.Nodes)
        {
            node.Start([.. Settings, "--bootstrap"]);
        }

        Observer = ClientOf(Cluster);
        await CreateNamespaceAsync(Observer);
    }

    public ValueTask DisposeAsync()
    {
        foreach (var driver in _drivers.Values)
        {
            driver.Dispose();
        }

        Observer?.Dispose();
        Cluster.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>Returns a client whose timeout covers the cluster's startup.</summary>
    internal static SchedClient ClientOf(ScheddCluster cluster) => new(new SchedClientOptions
    {
        Endpoints = [.. cluster.Nodes.Select(static node => $"http://{node.Address}")],
        Namespace = Driver.Namespace,
        Timeout = TimeSpan.FromSeconds(90),
    });

    internal static async Task CreateNamespaceAsync(SchedClient client) =>
        await new V1.QueueService.QueueServiceClient(client.Invoker).PutNamespaceAsync(
            new V1.PutNamespaceRequest { Name = Driver.Namespace },
            cancellationToken: TestContext.Current.CancellationToken);

    /// <summary>Returns a client's driver, and starts it if it is not running.</summary>
    internal Driver DriverOf(string client)
    {
        if (!_drivers.TryGetValue(client, out var driver) || driver.Process.HasExited)
        {
            _drivers.Remove(client);
            driver?.Dispose();
            _drivers[client] = driver = new Driver(client, Cluster);
        }

        return driver;
    }
}
