namespace Sched.Leader;

/// <summary>
/// The bytes of leased jobs that the leader is reading or has yet to write to their workers. A worker's credit does not
/// bound them, because a worker can end a lease without reading it, and a namespace can have thousands of workers.
/// </summary>
/// <param name="onRoom">Called when the backlog of a full session or namespace shrinks.</param>
internal sealed class DeliveryBacklog(Action onRoom)
{
    /// <summary>It is small, so that a few frozen workers cannot fill their namespace's backlog.</summary>
    public const long MaxBytesPerSession = 4 << 20;

    public const long MaxBytesPerNamespace = 64 << 20;

    private readonly Dictionary<uint, long> _bytesByNamespace = [];

    /// <summary>Whether a session must wait for earlier jobs to be written before it gets more.</summary>
    public bool IsFull(LiveSession session) =>
        session.UndeliveredBytes >= MaxBytesPerSession || IsNamespaceFull(session);

    public bool IsNamespaceFull(LiveSession session) =>
        _bytesByNamespace.GetValueOrDefault(session.NamespaceId) >= MaxBytesPerNamespace;

    /// <summary>Adds bytes, or removes them if the number is negative.</summary>
    public void Adjust(LiveSession session, long bytes)
    {
        var (ns, hadRoom) = (session.NamespaceId, !IsFull(session));
        session.UndeliveredBytes += bytes;
        if ((_bytesByNamespace[ns] = _bytesByNamespace.GetValueOrDefault(ns) + bytes) == 0)
        {
            _bytesByNamespace.Remove(ns);
        }

        if (!hadRoom && bytes < 0)
        {
            onRoom();
        }
    }
}
