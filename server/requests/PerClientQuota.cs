namespace Sched.Server.Requests;

/// <summary>
/// Shares a limited resource among clients. Each client may use a quarter of the total, so that one client cannot
/// starve the rest. The share is this large because many machines behind one NAT address count as one client.
/// </summary>
internal sealed class PerClientQuota(long totalLimit)
{
    private readonly Lock _usageLock = new();
    private readonly Dictionary<string, long> _usageByClient = [];
    private long _totalUsage;

    public long MaxPerClient { get; } = totalLimit / 4;

    /// <summary>Returns false, and reserves nothing, if the per-client or the total limit would be exceeded.</summary>
    public bool TryAcquire(string client, long amount)
    {
        lock (_usageLock)
        {
            var taken = _usageByClient.GetValueOrDefault(client) + amount;
            if (taken > MaxPerClient || _totalUsage + amount > totalLimit)
            {
                return false;
            }

            (_usageByClient[client], _totalUsage) = (taken, _totalUsage + amount);
            return true;
        }
    }

    public void Release(string client, long amount)
    {
        lock (_usageLock)
        {
            _totalUsage -= amount;
            if ((_usageByClient[client] -= amount) == 0)
            {
                _usageByClient.Remove(client);
            }
        }
    }
}
