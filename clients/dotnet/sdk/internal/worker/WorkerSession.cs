namespace Sched.Sdk.Internal;

/// <summary>
/// Tracks the worker's session. The worker treats it as valid for 99% of the TTL after sending the last acknowledged
/// keep-alive. The server waits longer than that, so the worker always considers the session expired before the server
/// does.
/// </summary>
internal sealed class WorkerSession : IDisposable
{
    private readonly Queue<(long Sequence, long SentAt)> _unacknowledged = new();
    private readonly CancellationTokenSource _ended = new();
    private readonly TimeProvider _time;
    private long _validFrom;
    private long _sequence;

    /// <param name="validFrom">When the Hello message was sent, as a time provider timestamp.</param>
    public WorkerSession(string id, TimeSpan ttl, long validFrom, TimeProvider time)
    {
        Id = id;
        Ttl = ttl;
        Ended = _ended.Token;
        _validFrom = validFrom;
        _time = time;
    }

    public string Id { get; }

    public TimeSpan Ttl { get; }

    /// <summary>Cancelled when the session ends.</summary>
    public CancellationToken Ended { get; }

    public TimeSpan Remaining => (Ttl * 0.99) - _time.GetElapsedTime(_validFrom);

    public bool HasUnacknowledged => _unacknowledged.Count > 0;

    /// <summary>
    /// Creates a keep-alive message. Its send time is recorded before it is written, so that a delayed write cannot
    /// make the worker overestimate how long the session is valid.
    /// </summary>
    public V1.KeepAlive NewKeepAlive()
    {
        _unacknowledged.Enqueue((++_sequence, _time.GetTimestamp()));
        return new V1.KeepAlive { Sequence = _sequence };
    }

    /// <summary>Extends the session. Returns when the keep-alive was sent; null if it is not pending.</summary>
    public long? Acknowledge(long sequence)
    {
        long? sentAt = null;
        while (_unacknowledged.TryPeek(out var oldest) && oldest.Sequence <= sequence)
        {
            _unacknowledged.Dequeue();
            sentAt = oldest.Sequence == sequence ? oldest.SentAt : null;
        }

        _validFrom = sentAt ?? _validFrom;
        return sentAt;
    }

    /// <summary>Call this when the stream has closed: its pending keep-alives will get no response.</summary>
    public void ForgetUnacknowledged() => _unacknowledged.Clear();

    public void Dispose()
    {
        _ended.Cancel();
        _ended.Dispose();
    }
}
