namespace Sched.Engine.Applier;

/// <summary>
/// The last sixteen state digests, taken every 1,024 log indexes. Nodes compare them to detect divergence.
/// </summary>
public sealed class DigestHistory
{
    public const int Interval = 1_024;
    private const int DigestsMax = 16;

    // Guards the fields below, which the apply thread writes and other threads read.
    private readonly Lock _digestsLock = new();
    private readonly Queue<ulong> _digests = new();
    private long _next;

    /// <summary>The retained digests, oldest first, and the sequence number of the oldest.</summary>
    public (long First, ulong[] Digests) Newest
    {
        get
        {
            lock (_digestsLock)
            {
                return (_next - _digests.Count, [.. _digests]);
            }
        }
    }

    /// <summary>Clears the history after the state was loaded from a snapshot at the given log index.</summary>
    public void Begin(long index)
    {
        lock (_digestsLock)
        {
            _digests.Clear();
            _next = (index + Interval - 1) / Interval;
        }
    }

    /// <summary>
    /// Call before applying an entry. Records the current digest for each interval boundary that the entry crosses.
    /// </summary>
    public void RecordUpTo(long index, Func<ulong> digest)
    {
        if (Volatile.Read(ref _next) * Interval >= index)
        {
            return;
        }

        lock (_digestsLock)
        {
            for (var current = digest(); _next * Interval < index; _next++)
            {
                _digests.Enqueue(current);
                if (_digests.Count > DigestsMax)
                {
                    _digests.Dequeue();
                }
            }
        }
    }
}
