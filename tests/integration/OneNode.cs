using Sched.Tests.Integration.Server;
using Sched.Tests.Nodes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration;

/// <summary>
/// A single-node cluster without authentication, which serves HTTP too. The tests that share it use their own IDs and
/// queues.
/// </summary>
public sealed class OneNode : IAsyncLifetime
{
    private readonly ScheddCluster _cluster = new(1) { ServesHttp = true };

    public string Endpoint => $"http://{Node.Address}";

    /// <summary>The address of the health checks, the metrics and the dashboard.</summary>
    public string Http => Node.HttpAddress;

    /// <summary>A directory for test files, deleted on disposal.</summary>
    public string Dir => _cluster.PathOf("");

    internal ScheddNode Node => _cluster[0];

    public async ValueTask InitializeAsync() => await _cluster.BootstrapAsync();

    public ValueTask DisposeAsync()
    {
        _cluster.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>Starts schedctl with this node as its endpoint.</summary>
    internal RunningProgram Start(params string[] arguments) => new(Checkout.Schedctl, arguments, Endpoint);

    /// <summary>Runs schedctl against this node and waits for it to exit.</summary>
    internal async Task<ProcessResult> RunAsync(params string[] arguments)
    {
        using var program = Start(arguments);
        return await program.EndAsync();
    }

    /// <summary>Creates the namespace <c>closed</c>, in which queues must be created explicitly.</summary>
    internal Task CreateClosedNamespaceAsync() =>
        Node.Api.PutAsync(new PutNamespaceRequest { Name = "closed", CreateQueues = false });
}

/// <summary>The collection of tests that share <see cref="OneNode"/>.</summary>
[CollectionDefinition(nameof(OneNode))]
public sealed class OneNodeTests : ICollectionFixture<OneNode>;

/// <summary>
/// The tests of HTTP workers and pings share a second <see cref="OneNode"/>, because their sessions outlast the tests.
/// </summary>
[CollectionDefinition(nameof(HttpWorkerNode))]
public sealed class HttpWorkerNode : ICollectionFixture<OneNode>;
