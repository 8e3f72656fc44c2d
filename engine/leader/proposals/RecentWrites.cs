namespace Sched.Leader;

/// <summary>
/// The bytes that the leader has recently written to the log for each namespace, including those of rejected commands.
/// The counts fade, because checkpoints truncate the log. Thread-safe.
/// </summary>
internal sealed class RecentWrites(TimeProvider time)
{
    private static readonly TimeSpan HalfLife = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private Dictionary<string, long> _bytesByNamespace = [];
    private long _halvedAt = time.GetTimestamp();

    public void Add(string ns, long bytes)
    {
        lock (_lock)
        {
            Fade();
            _bytesByNamespace[ns] = _bytesByNamespace.GetValueOrDefault(ns) + bytes;
        }
    }

    public long Get(string ns)
    {
        lock (_lock)
        {
            Fade();
            return _bytesByNamespace.GetValueOrDefault(ns);
        }
    }

    private void Fade()
    {
        if ((int)Math.Min(time.GetElapsedTime(_halvedAt) / HalfLife, 63) is > 0 and var halvings)
        {
            _halvedAt = time.GetTimestamp();
            _bytesByNamespace = _bytesByNamespace.Where(each => each.Value >> halvings > 0)
                .ToDictionary(static each => each.Key, each => each.Value >> halvings);
        }
    }
}
