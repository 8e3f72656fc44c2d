using Sched.Server.Settings;

namespace Sched.Server.Peers;

/// <summary>
/// The nodes that have recently reported that they are waiting to become members. An entry is only a hint: the leader
/// checks the node at that address before it changes anything.
/// </summary>
internal sealed class WaitingNodes(TimeProvider time)
{
    // A waiting node reports every second, but an unresponsive member can delay its next report by five seconds.
    private static readonly TimeSpan EntryLifetime = TimeSpan.FromSeconds(15);

    // Guards the entries, which have one node per name.
    private readonly Lock _lock = new();
    private readonly List<(Entry Node, long SeenAt)> _entries = [];

    /// <param name="Address">The node's name, ID and current addresses.</param>
    /// <param name="IsAdmitted">True if a leader has already begun to add the node.</param>
    internal sealed record Entry(MemberAddress Address, bool IsAdmitted);

    public IReadOnlyList<Entry> RecentEntries
    {
        get
        {
            lock (_lock)
            {
                return [.. _entries.Where(entry => IsRecent(entry.SeenAt)).Select(static entry => entry.Node)];
            }
        }
    }

    public void RecordWaitingNode(MemberAddress address, bool isAdmitted)
    {
        lock (_lock)
        {
            _entries.RemoveAll(entry => entry.Node.Address.Name == address.Name || !IsRecent(entry.SeenAt));
            _entries.Add((new Entry(address, isAdmitted), time.GetTimestamp()));
        }
    }

    private bool IsRecent(long seenAt) => time.GetElapsedTime(seenAt) < EntryLifetime;
}
