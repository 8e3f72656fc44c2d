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
    private List<IPinned> _pinnedTables = [];

    /// <summary>
    /// Takes a copy-on-write snapshot, pinned until <see cref="ReleaseSnapshot"/>. Only one snapshot can exist at a
    /// time. Call only from the apply thread.
    /// </summary>
    public EngineSnapshot TakeSnapshot()
    {
        _chunkPool.Pin();
        _pinnedTables = [];
        return new EngineSnapshot(GetSnapshotPart, _pinnedTables);
    }

    /// <summary>Releases the snapshot. Call only from the apply thread.</summary>
    public void ReleaseSnapshot()
    {
        _chunkPool.Unpin();
        _pinnedTables.ForEach(static table => table.Unpin());
    }

    /// <summary>Reads one section into an engine that has applied nothing yet.</summary>
    /// <param name="section">The section to read. All sections must be read, in order.</param>
    /// <param name="nextBlock">Returns the next bytes of the section, and an empty block at its end.</param>
    /// <param name="verifyOnly">
    /// Decodes the section but discards most data, to verify a snapshot with little memory. The engine cannot be used
    /// afterwards.
    /// </param>
    public void ReadSnapshotSection(EngineSection section, Func<ReadOnlySpan<byte>> nextBlock, bool verifyOnly = false)
    {
        var fields = new SnapshotFields(new SnapshotInput(nextBlock, verifyOnly));
        GetSnapshotPart(section).SerializeFields(ref fields);
        Invariant.Holds(fields.IsAtEnd);
        if (section == EngineSection.Schedules && !verifyOnly)
        {
            _scheduleRuns.RebuildFromSnapshot();
        }
    }

    private ISnapshotPart GetSnapshotPart(EngineSection section) => section switch
    {
        EngineSection.Cluster => this,
        EngineSection.Runs => _runs,
        EngineSection.Queues => _queues,
        EngineSection.Ready => _readyRuns,
        EngineSection.Leases => _leases,
        EngineSection.History => _history,
        EngineSection.Zones => ZoneTable,
        EngineSection.Builds => AppBuildTable,
        EngineSection.Schedules => _schedules,
        EngineSection.Changes => _scheduleChangeLog,
        EngineSection.Rewinds => _clockRewinder,
        EngineSection.BulkOperations => _bulkOperations,
        EngineSection.Audit => _auditLog,
        EngineSection.Alerts => AlertTable,
        EngineSection.Notices => NotificationTable,
        EngineSection.Tokens => TokenTable,
        EngineSection.Settings => ClusterSettings,
        EngineSection.Batches => _batches,
        EngineSection.Versions => _queues.KeyVersions,
        _ => throw new ArgumentOutOfRangeException(nameof(section), section, "Unknown snapshot section."),
    };

    void ISnapshotPart.SerializeFields(ref SnapshotFields fields)
    {
        IsBootstrapped = fields.Serialize(IsBootstrapped);
        EpochUnixMs = fields.Serialize(EpochUnixMs);
        ClusterId = fields.Serialize(ClusterId);
        _applyContext.FeatureLevel = fields.Serialize(_applyContext.FeatureLevel);
        UnsupportedFeatureLevelException.ThrowIfUnsupported(_applyContext.FeatureLevel);
        RequiresApiTokens = fields.Serialize(RequiresApiTokens);
        LastAppliedIndex = fields.Serialize(LastAppliedIndex);
        LastAppliedTerm = fields.Serialize(LastAppliedTerm);
        _applyContext.SerializeFields(ref fields);
    }
}
