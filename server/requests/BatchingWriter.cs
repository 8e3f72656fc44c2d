using Google.Protobuf;
using Grpc.Core;

namespace Sched.Server.Requests;

/// <summary>
/// Batches writes to a stream: items added while one write is in progress are sent together in the next. Not
/// thread-safe; use it on a single scheduler.
/// </summary>
internal sealed class BatchingWriter<T>(Func<IReadOnlyList<T>, Task> writeAsync)
    where T : IMessage
{
    // The soft limit on a batch's size. It leaves room for one more item within the node's message size limit.
    private const int MaxBatchBytes = 1 << 20;

    private readonly Queue<T> _pendingItems = new();
    private bool _isWriting;

    public void Add(T item)
    {
        _pendingItems.Enqueue(item);
        if (!_isWriting)
        {
            _isWriting = true;
            _ = WriteAllAsync();
        }
    }

    private async Task WriteAllAsync()
    {
        // Let other ready tasks add their items first.
        await Task.Yield();
        try
        {
            while (_pendingItems.Count > 0)
            {
                await writeAsync(DequeueBatch());
            }

            _isWriting = false;
        }
        catch (Exception e) when (e is RpcException or IOException or InvalidOperationException
            or OperationCanceledException)
        {
            // The stream is broken. The code that reads from it gets an error too and handles the cleanup.
        }
    }

    private List<T> DequeueBatch()
    {
        var group = new List<T>();
        for (var bytes = 0;
            bytes < MaxBatchBytes && _pendingItems.TryDequeue(out var item);
            bytes += item.CalculateSize())
        {
            group.Add(item);
        }

        return group;
    }
}
