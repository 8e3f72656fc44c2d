using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Sched.Testing;

namespace Sched.Tests.Server;

/// <summary>An in-memory node that the tests of one class share.</summary>
public sealed class InProcessNode : IAsyncDisposable
{
    private readonly TestNode _node = new(
        new TestClock(new DateTimeOffset(2026, 3, 24, 20, 0, 0, TimeSpan.Zero)), NullLoggerFactory.Instance);

    public CallInvoker Invoker => _node.Connect();

    public ValueTask DisposeAsync() => _node.DisposeAsync();
}
