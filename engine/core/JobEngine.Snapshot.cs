using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Snapshots of the whole state. Each component uses one field list for both reading and writing, and preserves the
/// internal order of its tables, so that a restored engine behaves identically and produces the same snapshot bytes.
/// </summary>
public sealed partial class JobEngine : ISnapshotPart
{
    // The tables pinned by the current snapshot. Another thread may read this list, so each snapshot allocates a new
    // list.
    private List<IPinned> _pinned = [];

    /// <summary>
    /// Takes a copy-on-write snapshot, pinned until <see cref="ReleaseSnapshot"/>. Only one snapshot can exist at a
    /// time. Call only from the apply thread.
    /// </summary>
    public EngineSnapshot TakeSnapshot()
    {
        _pool.Pin();
        _pinned = [];
        return new EngineSnapshot(PartOf, _pinned);
    }

    /// <summary>Releases the snapshot. Call only from the apply thread.</summary>
    public void ReleaseSnapshot()
    {
        _pool.Unpin();
        _pinned.ForEach(static table => table.Unpin());
    }

    /// <summary>Reads one section into an engine that has applied nothing yet.</summary>
    /// <param name="section">The section to read. All sections must be read, in order.</param>
    /// <param name="nextBlock">Returns the next bytes of the section, and an empty block at its end.</param>
    /// <param name="verifyOnly">
    /// Decodes the section but discards most data, to verify a snapshot with little memory. The engine cannot be used
    /// afterwards.
    /// </param>
    public void ReadSection(EngineSection section, Func<ReadOnlySpan<byte>> nextBlock, bool verifyOnly = false)
    {
        var fields = new SnapshotFields(new SnapshotInput(nextBlock, verifyOnly));
        PartOf(section).SerializeFields(ref fields);
        Invariant.Holds(fields.IsAtEnd);
        if (section == EngineSection.Schedules && !verifyOnly)
        {
            _scheduleRuns.Restore();
        }
    }

    private ISnapshotPart PartOf(EngineSection section) => section switch
    {
        EngineSection.Cluster => this,
        EngineSection.Runs => _runs,
        EngineSection.Queues => _queues,
        EngineSection.Ready => _ready,
        EngineSection.Leases => _leases,
        EngineSection.History => _history,
        EngineSection.Zones => ZoneTable,
        EngineSection.Builds => AppBuildTable,
        EngineSection.Schedules => _schedules,
        EngineSection.Changes => _changes,
        EngineSection.Rewinds => _clockRewinder,
        EngineSection.BulkOperations => _bulk,
        EngineSection.Audit => _audit,
        EngineSection.Alerts => AlertTable,
        EngineSection.Notices => NotificationTable,
        EngineSection.Tokens => TokenTable,
        EngineSection.Settings => ClusterSettings,
        EngineSection.Batches => _batches,
        EngineSection.Versions => _queues.Versions,
        _ => throw new ArgumentOutOfRangeException(nameof(section), section, "Unknown snapshot section."),
    };

    void ISnapshotPart.SerializeFields(ref SnapshotFields fields)
    {
        IsBootstrapped = fields.Serialize(IsBootstrapped);
        EpochUnixMs = fields.Serialize(EpochUnixMs);
        ClusterId = fields.Serialize(ClusterId);
        _entry.Level = fields.Serialize(_entry.Level);
        UnsupportedFeatureLevelException.ThrowIfUnknown(_entry.Level);
        NeedsTokens = fields.Serialize(NeedsTokens);
        LastIndex = fields.Serialize(LastIndex);
        LastTerm = fields.Serialize(LastTerm);
        _entry.SerializeFields(ref fields);
    }
}
