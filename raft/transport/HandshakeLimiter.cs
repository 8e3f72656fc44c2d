using System.Net;

namespace Sched.Raft;

/// <summary>
/// Limits concurrent handshakes. When all slots are in use, the oldest handshake from the busiest address is evicted,
/// so a client that opens many connections cannot lock out real nodes.
/// </summary>
public sealed class HandshakeLimiter
{
    /// <summary>The handshake timeout.</summary>
    public static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(2);

    private const int MaxConcurrentHandshakes = 64;

    private readonly Lock _slotsLock = new();
    private readonly List<HandshakeSlot> _slots = [];

    /// <summary>Acquires a slot. Dispose the result to release it.</summary>
    /// <param name="source">The connection's source address.</param>
    /// <param name="close">Closes the connection if its slot is evicted.</param>
    public IDisposable AcquireSlot(EndPoint? source, Action close)
    {
        var slot = new HandshakeSlot(this, ClientNetwork.FromAddress((source as IPEndPoint)?.Address), close);
        HandshakeSlot? oldest = null;
        lock (_slotsLock)
        {
            if (_slots.Count == MaxConcurrentHandshakes)
            {
                oldest = _slots.GroupBy(static held => held.SourceAddress).MaxBy(static group => group.Count())!
                    .First();
                _slots.Remove(oldest);
            }

            _slots.Add(slot);
        }

        oldest?.CloseConnection();
        return slot;
    }

    private void ReleaseSlot(HandshakeSlot handshakeSlot)
    {
        lock (_slotsLock)
        {
            _slots.Remove(handshakeSlot);
        }
    }

    private sealed class HandshakeSlot(HandshakeLimiter limiter, IPAddress? from, Action close) : IDisposable
    {
        public IPAddress? SourceAddress => from;

        public void CloseConnection() => close();

        public void Dispose() => limiter.ReleaseSlot(this);
    }
}
