using System.Diagnostics.CodeAnalysis;
using Sched.V1;

namespace Sched.Server.Http;

/// <summary>
/// The results of a multicall that wait to be sent. They share a message, but none waits long for a slower call,
/// and small ones go first. Any thread may add results, and one task takes them.
/// </summary>
/// <param name="count">The number of calls.</param>
/// <param name="reserve">Charges this many unsent bytes to the client's quota. Returns an error if it is full.</param>
/// <param name="time">Times the wait for slower calls.</param>
internal sealed class MulticallResults(int count, Func<MemoryReservation, long, ApiError?> reserve, TimeProvider time)
    : IDisposable
{
    /// <summary>How long a result waits for the others. Most calls take less, even if they wait for a commit.</summary>
    public static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(5);

    // A message can exceed this by one result, so it is not much larger than a lone call's response.
    private const int MaxMessageBytes = 256 * 1024;

    // Guards the fields below.
    private readonly Lock _lock = new();
    private readonly PriorityQueue<(MulticallResult Result, MemoryReservation? Held), int> _ready = new();
    private TaskCompletionSource _added = new();
    private int _takenCount;
    private long _unreservedBytes;

    /// <summary>
    /// A short request can have megabytes of results. One that exceeds the client's quota is replaced by a transient
    /// error if its call only reads, because that error means "not applied". The other calls have small responses.
    /// </summary>
    [SuppressMessage("Reliability", "CA2000", Justification = "The queue owns the reservation.")]
    public void Add(MulticallResult result, bool isReadOnly)
    {
        TaskCompletionSource added;
        lock (_lock)
        {
            MemoryReservation? held = null;
            if ((_unreservedBytes += result.CalculateSize()) > RequestMemoryGuard.MaxSmallRequestBytes)
            {
                held = new MemoryReservation();
                if (reserve(held, _unreservedBytes) is { } error && isReadOnly)
                {
                    result.Error = error.ToItemError();
                }

                _unreservedBytes = 0;
            }

            _ready.Enqueue((result, held), result.CalculateSize());
            added = _added;
        }

        added.TrySetResult();
    }

    /// <summary>Returns the next message; null after the last.</summary>
    /// <param name="allCalls">Completes when no more results will be added.</param>
    public async Task<MulticallResponse?> TakeAsync(Task allCalls)
    {
        if (_takenCount == count)
        {
            return null;
        }

        await Task.WhenAny(_added.Task, allCalls);
        await allCalls.WaitAsync(MaxDelay, time)
            .ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
        return TakeReady() is { Results.Count: > 0 } message ? message : null;
    }

    public void Dispose()
    {
        foreach (var ((_, held), _) in _ready.UnorderedItems)
        {
            held?.Dispose();
        }
    }

    // From here on, the response's writer charges the message.
    private MulticallResponse TakeReady()
    {
        var message = new MulticallResponse();
        lock (_lock)
        {
            for (var bytes = 0; bytes < MaxMessageBytes && _ready.TryDequeue(out var next, out var size); bytes += size)
            {
                message.Results.Add(next.Result);
                next.Held?.Dispose();
                _takenCount++;
            }

            if (_ready.Count == 0)
            {
                _added = new TaskCompletionSource();
            }
        }

        return message;
    }
}
