using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// The dead runs of one queue that share a retention period. They are ordered by finish time, so the runs that expire
/// first are at the head.
/// </summary>
internal sealed class DeadRuns(ChunkPool pool, int hours)
{
    // Each run is packed into two 16-byte tickets.
    private readonly TicketList _packedTicketPairs = new(pool);

    public int RetentionHours => hours;

    public long Count => _packedTicketPairs.Count / 2;

    public void Add(in DeadRun run)
    {
        _packedTicketPairs.Append(new Ticket((ulong)run.Seq, (ulong)run.ExpiresAtMs));
        _packedTicketPairs.Append(new Ticket(
            (ulong)run.OutcomeNumberInQueue,
            ((ulong)run.OutcomeNumberInCluster << 1) | (run.IsOutcomeUnknown ? 1UL : 0)));
    }

    public bool TryPeek(out DeadRun run)
    {
        run = default;
        var tickets = _packedTicketPairs.GetEnumerator();
        return TryReadNext(ref tickets, out run);
    }

    /// <summary>Counts the runs whose cluster-wide outcome sequence number is below the given value.</summary>
    public long CountBeforeOutcome(long number)
    {
        var (low, high) = (0L, Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            var tickets = _packedTicketPairs.EnumerateFrom(2 * middle);
            var exists = TryReadNext(ref tickets, out var run);
            Invariant.Holds(exists);
            (low, high) = run.OutcomeNumberInCluster < number ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    /// <summary>Reads the runs at positions [start, end), oldest first.</summary>
    public void ReadRange(long start, long end, List<DeadRun> into)
    {
        var tickets = _packedTicketPairs.EnumerateFrom(2 * start);
        for (var i = start; i < end && TryReadNext(ref tickets, out var run); i++)
        {
            into.Add(run);
        }
    }

    public void RemoveFirst()
    {
        _packedTicketPairs.RemoveFirst();
        _packedTicketPairs.RemoveFirst();
    }

    public void SerializeFields(ref SnapshotFields fields) => fields.Serialize(_packedTicketPairs);

    private static bool TryReadNext(ref TicketList.Enumerator tickets, out DeadRun run)
    {
        run = default;
        if (!tickets.MoveNext())
        {
            return false;
        }

        var (seq, expiresMs) = tickets.Current;
        var hasSecond = tickets.MoveNext();
        Invariant.Holds(hasSecond);
        var (numberInQueue, numberInCluster) = tickets.Current;
        run = new DeadRun(
            (long)seq, (long)expiresMs, (long)numberInQueue, (long)(numberInCluster >> 1), (numberInCluster & 1) != 0);
        return true;
    }
}

/// <summary>The fields that determine a dead run's retention.</summary>
internal readonly record struct DeadRun(
    long Seq, long ExpiresAtMs, long OutcomeNumberInQueue, long OutcomeNumberInCluster, bool IsOutcomeUnknown);
