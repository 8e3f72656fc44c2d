namespace Sched.Engine;

/// <summary>A sum of bytes, each of which counts until the end of an hour.</summary>
internal sealed class ExpiringBytes
{
    private readonly SortedList<long, long> _bytesByExpiryHour = [];

    public long Count(long steadyMs) =>
        _bytesByExpiryHour.Where(each => each.Key > steadyMs / RetentionPolicy.HourMs).Sum(static each => each.Value);

    /// <summary>Adds bytes for at least this many hours.</summary>
    public void Add(long bytes, long steadyMs, int hours)
    {
        var now = steadyMs / RetentionPolicy.HourMs;
        while (_bytesByExpiryHour.Count > 0 && _bytesByExpiryHour.GetKeyAtIndex(0) <= now)
        {
            _bytesByExpiryHour.RemoveAt(0);
        }

        _bytesByExpiryHour[now + hours + 1] = _bytesByExpiryHour.GetValueOrDefault(now + hours + 1) + bytes;
    }

    public void SerializeFields(ref SnapshotFields fields) => fields.SerializeList(
        _bytesByExpiryHour, default,
        static (ref fields, each) => KeyValuePair.Create(fields.Serialize(each.Key), fields.Serialize(each.Value)),
        each => _bytesByExpiryHour.Add(each.Key, each.Value));
}
