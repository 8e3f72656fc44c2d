using Sched.Wire.Format;

namespace Sched.Engine.Applier;

/// <summary>
/// Reads the records of several committed entries at once, so that a node with a cold store does not wait for the disk
/// in every entry. The further it is behind, the more reads overlap. Apply thread only.
/// </summary>
internal sealed class EntryReadAhead(IJobStore store)
{
    // The engine is locked during the reads. At 3,000 reads per second, this many jobs take about 0.1 s.
    private const int MaxItems = 256;
    private const int MaxEntries = 256;

    private long _lastDiskWaitCount;
    private long _lastReadIndex;

    /// <summary>False while the records are cached, because reading ahead would then only double the work.</summary>
    public bool IsUseful(long appliedIndex) =>
        appliedIndex >= _lastReadIndex && store.DiskWaitCount != _lastDiskWaitCount;

    public void Read(JobEngine engine, IEnumerable<(long Index, ReadOnlyMemory<byte> Bytes)> entries, bool isLevel2Rc1)
    {
        _lastDiskWaitCount = store.DiskWaitCount;
        var (commands, items) = (new List<Command>(), 0);
        foreach (var (index, bytes) in entries.Take(MaxEntries))
        {
            _lastReadIndex = index;
            foreach (var command in EntryReader.Read(bytes.ToArray(), isLevel2Rc1).Commands.Where(MayReadOldRecords))
            {
                commands.Add(command);
                items += command.CountItems();
            }

            if (items >= MaxItems)
            {
                break;
            }
        }

        engine.ReadAhead([.. commands]);
    }

    // A block is repeated only by a retry, so its records are recent, like those of leases.
    private static bool MayReadOldRecords(Command command) =>
        command is JobListCommand or CancelByKey or SubmitJobs or BulkStep or ChildStep;
}
