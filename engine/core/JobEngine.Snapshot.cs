using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Snapshots of the whole state. Each component uses one field list for both reading and writing, and preserves the
/// internal order of its tables, so that a restored engine behaves identically and produces the same snapshot bytes.
/// </summary>
public sealed partial class JobEngine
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
        State.ChunkPool.Pin();
        _pinnedTables = [];
        return new EngineSnapshot(State, _pinnedTables);
    }

    /// <summary>Releases the snapshot. Call only from the apply thread.</summary>
    public void ReleaseSnapshot()
    {
        State.ChunkPool.Unpin();
        _pinnedTables.ForEach(static table => table.Unpin());
    }

    /// <summary>Reads one section into an engine that has applied nothing yet.</summary>
    /// <param name="section">The section to read. All sections must be read, in order.</param>
    /// <param name="nextBlock">Returns the next bytes of the section, and an empty block at its end.</param>
    /// <param name="verifyOnly">
    /// Decodes the section but discards most data, to verify a snapshot with little memory. The engine cannot be used
    /// afterwards.
    /// </param>
    /// <param name="label">The version in the section's header; null for the one that goes with the rules.</param>
    public void ReadSnapshotSection(
        EngineSection section, Func<ReadOnlySpan<byte>> nextBlock, bool verifyOnly = false, ushort? label = null)
    {
        Invariant.Holds(Rules.LabelsSectionVersions || label is null or 1);
        var fields = new SnapshotFields(new SnapshotInput(nextBlock, verifyOnly))
        {
            Version = Rules.LabelsSectionVersions && label is { } stated
                ? stated
                : SectionVersions.GetVersion(section, Rules),
        };
        State.SerializeSection(section, ref fields);
        Invariant.Holds(fields.IsAtEnd);
    }
}
