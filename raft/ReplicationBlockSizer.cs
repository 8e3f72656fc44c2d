using System.Runtime.CompilerServices;

namespace Sched.Raft;

/// <summary>
/// Chooses how many bytes of log entries to send to each peer in one request (a block). A request that times out is
/// lost entirely, so a peer on a slow link is sent only as much as can arrive in time. The size doubles after a fast
/// response and halves after a timeout.
/// </summary>
/// <param name="requestTimeout">The request timeout.</param>
internal sealed class ReplicationBlockSizer(TimeSpan requestTimeout)
{
    /// <summary>The maximum block size. A fast link transfers it in a few milliseconds.</summary>
    public const int MaxBlockBytes = 4 << 20;

    // The initial block size, which transfers in 0.2 s on a 10 Mbit/s link.
    private const int InitialBlockBytes = 256 << 10;
    private const int MinBlockBytes = 16 << 10;

    // The current block size of each peer, keyed by the object that the Raft library creates for that peer in each
    // term.
    private readonly ConditionalWeakTable<object, StrongBox<int>> _blockBytesByPeer = [];

    public int GetBlockBytes(object peer) =>
        _blockBytesByPeer.TryGetValue(peer, out var size) ? size.Value : InitialBlockBytes;

    /// <summary>Call this when the peer has responded to a block.</summary>
    public void RecordResponse(object peer, long bytes, TimeSpan elapsed)
    {
        // Grow only if the response took less than a third of the timeout, so that a block of twice the size still
        // arrives in time.
        var size = GetBlockBytes(peer);
        if (bytes > size / 2 && elapsed < requestTimeout / 3)
        {
            SetBlockBytes(peer, Math.Min(size * 2, MaxBlockBytes));
        }
    }

    /// <summary>
    /// Call this when a block got no response. The block size is halved only if the failure was slow, because an
    /// immediate failure means that the peer is down, not that its link is slow.
    /// </summary>
    public void RecordFailure(object peer, TimeSpan elapsed)
    {
        if (elapsed > requestTimeout / 2)
        {
            SetBlockBytes(peer, Math.Max(GetBlockBytes(peer) / 2, MinBlockBytes));
        }
    }

    private void SetBlockBytes(object peer, int size) => _blockBytesByPeer.AddOrUpdate(peer, new StrongBox<int>(size));
}
