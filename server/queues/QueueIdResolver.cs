using Sched.Engine;
using Sched.Server.Membership;

namespace Sched.Server.Queues;

/// <summary>Resolves namespace and queue names to the engine's internal IDs.</summary>
internal static class QueueIdResolver
{
    /// <summary>Returns the queue's ID; null if there is no such namespace or queue.</summary>
    public static uint? Find(JobEngine engine, string ns, string queue) =>
        engine.Namespaces.TryGetNumber(ns, out var space) && engine.Queues.TryGetNumber(space, queue, out var number)
            ? number
            : null;

    /// <summary>Returns the namespace and queue IDs. The queue ID is 0 if no queue name is given.</summary>
    /// <exception cref="Grpc.Core.RpcException">There is no such namespace or queue.</exception>
    public static (uint Space, uint Queue) Resolve(Replica node, string ns, string queue)
    {
        var (code, spaceNumber, queueNumber) = node.Host.Read(engine =>
        {
            var number = 0U;
            var result = !engine.Namespaces.TryGetNumber(ns, out var found) ? ResultCode.NamespaceNotFound
                : queue.Length > 0 && !engine.Queues.TryGetNumber(found, queue, out number) ? ResultCode.QueueNotFound
                : ResultCode.Done;
            return (result, found, number);
        });
        ApiErrors.ThrowIf(ApiErrors.FromResultCode(code, code == ResultCode.NamespaceNotFound ? ns : queue));
        return (spaceNumber, queueNumber);
    }
}
