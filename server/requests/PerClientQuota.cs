namespace Sched.Server.Requests;

/// <summary>
/// Shares a limited resource among clients. Each client may use a quarter of the total, so that one client cannot
/// starve the rest. The share is this large because many machines behind one NAT address count as one client.
/// </summary>
internal sealed class PerClientQuota(long totalLimit)
{
    private readonly Lock _usageLock = new();
    private readonly UsageCounts _usage = new();

    public long MaxPerClient { get; } = totalLimit / 4;

    /// <summary>Returns false, and reserves nothing, if the per-client or the total limit would be exceeded.</summary>
    public bool TryAcquire(string client, long amount)
    {
        lock (_usageLock)
        {
            if (_usage[client] + amount > MaxPerClient || _usage.Total + amount > totalLimit)
            {
                return false;
            }

            _usage.Add(client, amount);
            return true;
        }
    }

    public void Release(string client, long amount)
    {
        lock (_usageLock)
        {
            _usage.Add(client, -amount);
        }
    }
}
