using System.Net;

namespace Sched.Raft;

/// <summary>
/// Limits concurrent handshakes. When all slots are in use, the oldest handshake from the busiest address is evicted,
/// so a client that opens many connections cannot lock out real nodes.
/// </summary>
public sealed class HandshakeLimiter
{
    /// <summary>The handshake timeout.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(2);

    private const int SlotsMax = 64;

    private readonly Lock _slotsLock = new();
    private readonly List<HandshakeSlot> _slots = [];

    /// <summary>Acquires a slot. Dispose the result to release it.</summary>
    /// <param name="from">The connection's source address.</param>
    /// <param name="close">Closes the connection if its slot is evicted.</param>
    public IDisposable Take(EndPoint? from, Action close)
    {
        var slot = new HandshakeSlot(this, ClientNetwork.Of((from as IPEndPoint)?.Address), close);
        HandshakeSlot? oldest = null;
        lock (_slotsLock)
        {
            if (_slots.Count == SlotsMax)
            {
                oldest = _slots.GroupBy(static held => held.From).MaxBy(static group => group.Count())!.First();
                _slots.Remove(oldest);
            }

            _slots.Add(slot);
        }

        oldest?.Close();
        return slot;
    }

    private void Release(HandshakeSlot handshakeSlot)
    {
        lock (_slotsLock)
        {
            _slots.Remove(handshakeSlot);
        }
    }

    private sealed class HandshakeSlot(HandshakeLimiter limiter, IPAddress? from, Action close) : IDisposable
    {
        public IPAddress? From => from;

        public void Close() => close();

        public void Dispose() => limiter.Release(this);
    }
}
