using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// The dead runs of one queue that share a retention period. They are ordered by finish time, so the runs that expire
/// first are at the head.
/// </summary>
internal sealed class DeadRuns(ChunkPool pool, int hours)
{
    // Each run is packed into two 16-byte tickets.
    private readonly TicketList _halves = new(pool);

    public int Hours => hours;

    public long Count => _halves.Count / 2;

    public void Add(in DeadRun run)
    {
        _halves.Append(new Ticket((ulong)run.Seq, (ulong)run.ExpiresMs));
        _halves.Append(new Ticket(
            (ulong)run.NumberInQueue, ((ulong)run.NumberInCluster << 1) | (run.IsUnknown ? 1UL : 0)));
    }

    public bool TryPeek(out DeadRun run)
    {
        run = default;
        var halves = _halves.GetEnumerator();
        return TryReadNext(ref halves, out run);
    }

    /// <summary>Counts the runs whose cluster-wide outcome sequence number is below the given value.</summary>
    public long CountBefore(long number)
    {
        var (low, high) = (0L, Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            var halves = _halves.EnumerateFrom(2 * middle);
            var exists = TryReadNext(ref halves, out var run);
            Invariant.Holds(exists);
            (low, high) = run.NumberInCluster < number ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    /// <summary>Reads the runs at positions [start, end), oldest first.</summary>
    public void Read(long start, long end, List<DeadRun> into)
    {
        var halves = _halves.EnumerateFrom(2 * start);
        for (var i = start; i < end && TryReadNext(ref halves, out var run); i++)
        {
            into.Add(run);
        }
    }

    public void RemoveFirst()
    {
        _halves.RemoveFirst();
        _halves.RemoveFirst();
    }

    public void SerializeFields(ref SnapshotFields fields) => fields.Serialize(_halves);

    private static bool TryReadNext(ref TicketList.Enumerator halves, out DeadRun run)
    {
        run = default;
        if (!halves.MoveNext())
        {
            return false;
        }

        var (seq, expiresMs) = halves.Current;
        var hasSecond = halves.MoveNext();
        Invariant.Holds(hasSecond);
        var (numberInQueue, numberInCluster) = halves.Current;
        run = new DeadRun(
            (long)seq, (long)expiresMs, (long)numberInQueue, (long)(numberInCluster >> 1), (numberInCluster & 1) != 0);
        return true;
    }
}

/// <summary>The fields that determine a dead run's retention.</summary>
internal readonly record struct DeadRun(
    long Seq, long ExpiresMs, long NumberInQueue, long NumberInCluster, bool IsUnknown);
