using System.Runtime.CompilerServices;

namespace Sched.Raft;

/// <summary>
/// Limits how often a snapshot is offered to a peer: four times a second. The Raft library would offer it with every
/// heartbeat, each time over a new connection.
/// </summary>
internal sealed class SnapshotOfferLimiter(TimeProvider time)
{
    private static readonly TimeSpan MinOfferInterval = TimeSpan.FromMilliseconds(250);

    private readonly ConditionalWeakTable<object, StrongBox<long>> _lastOfferAtByPeer = [];

    public bool TryRecordOffer(object peer)
    {
        var now = time.GetTimestamp();
        if (_lastOfferAtByPeer.TryGetValue(peer, out var last)
            && time.GetElapsedTime(last.Value, now) < MinOfferInterval)
        {
            return false;
        }

        _lastOfferAtByPeer.AddOrUpdate(peer, new StrongBox<long>(now));
        return true;
    }
}
