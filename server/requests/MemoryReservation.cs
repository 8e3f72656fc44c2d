namespace Sched.Server.Requests;

/// <summary>The memory that one request holds on this node, charged to its client's quota.</summary>
internal sealed class MemoryReservation : IDisposable
{
    private PerClientQuota? _quota;
    private string _clientKey = "";
    private long _reservedBytes;

    /// <summary>Sets the reserved size. Returns false if the client would exceed its quota.</summary>
    public bool TryReserve(PerClientQuota quota, string client, long bytes)
    {
        Dispose();
        if (bytes > 0 && !quota.TryAcquire(client, bytes))
        {
            return false;
        }

        (_quota, _clientKey, _reservedBytes) = (bytes > 0 ? quota : null, client, bytes);
        return true;
    }

    /// <summary>Releases the reservation. The instance can be reused.</summary>
    public void Dispose()
    {
        _quota?.Release(_clientKey, _reservedBytes);
        _quota = null;
    }
}
