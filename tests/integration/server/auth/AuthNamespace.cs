using Sched.Sdk;
using Sched.Tests.Integration.Server;
using Xunit;

namespace Sched.Tests.Integration.Access;

/// <summary>
/// A test class's own namespace, on the <see cref="AuthCluster"/> of its collection. A class that stops nodes, or
/// depends on all of the cluster's tokens or limits, needs a cluster of its own.
/// </summary>
public sealed class AuthNamespace(AuthCluster cluster) : IAsyncLifetime
{
    private static int _count;

    internal string Name { get; } = $"tenant-{Interlocked.Increment(ref _count)}";

    public async ValueTask InitializeAsync() => await cluster.Admin.PutNamespaceAsync(Name);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    internal SchedClient Connect(string? token, ScheddNode? node = null) => cluster.Connect(token, Name, node);

    /// <summary>Creates a token in this namespace, and returns its secret.</summary>
    internal Task<string> TokenAsync(string name, params V1.Role[] roles) => cluster.TokenInAsync(Name, name, roles);
}

/// <summary>The collection of tests that share one <see cref="AuthCluster"/>.</summary>
[CollectionDefinition(nameof(AuthNamespace))]
public sealed class AuthNamespaceTests : ICollectionFixture<AuthCluster>, IClassFixture<AuthNamespace>;
