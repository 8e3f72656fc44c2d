using Sched.Engine;
using Sched.Wire.Format;

namespace Sched.Store;

/// <summary>
/// Reads success outcomes that were stored in batched records. Each group of 256 consecutive run sequence numbers has a
/// success index that points to those records. Not thread-safe.
/// </summary>
internal sealed class SuccessReader(RecordBlock block)
{
    private const int GroupRuns = 256;

    // Outcomes are batched only if they average at least this many runs per group. Below that, the success indexes
    // would take more space than individual outcome records.
    private const int RunsPerGroupMin = 16;

    // The number of success indexes cached in memory.
    private const int IndexesMax = 4_096;

    private readonly Dictionary<long, SuccessIndex> _indexes = [];
    private readonly SuccessIndex[] _indexBuffer = new SuccessIndex[1];
    private readonly SuccessRecord[] _records = new SuccessRecord[SuccessIndex.RecordsMax];

    /// <summary>
    /// Returns the runs' groups if their outcomes can be stored in one batch record; null if each outcome needs its own
    /// record.
    /// </summary>
    public List<long>? GroupsFor(ReadOnlySpan<long> runs)
    {
        var groups = new List<long>();
        foreach (var run in runs)
        {
            var group = run / GroupRuns;
            if ((groups.Count == 0 || groups[^1] != group) && !groups.Contains(group))
            {
                groups.Add(group);
                if (groups.Count * RunsPerGroupMin > runs.Length)
                {
                    return null;
                }
            }
        }

        return groups.TrueForAll(group => GetIndex(group).Count < SuccessIndex.RecordsMax) ? groups : null;
    }

    /// <summary>Adds a record to a group's success index and returns the index.</summary>
    public SuccessIndex Add(long group, long id)
    {
        var index = GetIndex(group);
        Invariant.Holds(index.Count < SuccessIndex.RecordsMax);
        return _indexes[group] = index.With(id);
    }

    /// <summary>Fills in the missing outcomes from batched success records.</summary>
    public void Fill(ReadOnlySpan<long> runs, Span<OutcomeRecord> found)
    {
        var (last, count) = (-1L, 0);
        for (var i = 0; i < runs.Length; i++)
        {
            if (found[i].Seq != 0 || runs[i] <= 0)
            {
                continue;
            }

            if (runs[i] / GroupRuns != last)
            {
                last = runs[i] / GroupRuns;
                count = ReadRecords(ReadIndex(last));
            }

            found[i] = Find(runs[i], _records.AsSpan(0, count));
        }
    }

    /// <summary>Whether any of these records still exists.</summary>
    public bool HasAny(ReadOnlySpan<long> ids)
    {
        block.Read(ids, _records, RecordKey.OfSuccesses, SuccessRecordLayout.TryRead);
        return _records.AsSpan(0, ids.Length).ContainsAnyExcept(default(SuccessRecord));
    }

    private static OutcomeRecord Find(long run, ReadOnlySpan<SuccessRecord> records)
    {
        foreach (ref readonly var record in records)
        {
            if (record.Runs.Span.IndexOf(run) is >= 0 and var at)
            {
                return record.OutcomeAt(at);
            }
        }

        return default;
    }

    private SuccessIndex GetIndex(long group)
    {
        if (!_indexes.TryGetValue(group, out var index))
        {
            if (_indexes.Count == IndexesMax)
            {
                _indexes.Clear();
            }

            index = ReadIndex(group);
            _indexes.Add(group, index);
        }

        return index;
    }

    private SuccessIndex ReadIndex(long group)
    {
        block.Read<long, SuccessIndex>([group], _indexBuffer, RecordKey.OfSuccessPlace, SuccessIndexLayout.TryRead);
        return _indexBuffer[0];
    }

    private int ReadRecords(in SuccessIndex index)
    {
        block.Read(index.Ids, _records, RecordKey.OfSuccesses, SuccessRecordLayout.TryRead);
        return index.Count;
    }
}
