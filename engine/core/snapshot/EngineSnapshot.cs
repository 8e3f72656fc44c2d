using System.Buffers;
using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// The engine's state between two log entries, which can be written while the engine keeps running. It can be written
/// from any thread, more than once, until <see cref="JobEngine.ReleaseSnapshot"/>.
/// </summary>
public sealed class EngineSnapshot
{
    private readonly List<IPinned> _pinnedTables;
    private readonly SnapshotPieces[] _piecesBySection;
    private readonly Rules _rules;

    /// <param name="state">The state to capture.</param>
    /// <param name="pinned">Receives the tables that must be unpinned after the last use of the snapshot.</param>
    internal EngineSnapshot(EngineState state, List<IPinned> pinned)
    {
        (_pinnedTables, _rules) = (pinned, state.Context.Rules);
        _piecesBySection = Array.ConvertAll(Sections, section =>
        {
            var pieces = new SnapshotPieces();
            var fields = new SnapshotFields(pieces, pinned) { Version = SectionVersions.GetVersion(section, _rules) };
            state.SerializeSection(section, ref fields);
            return pieces;
        });
    }

    /// <summary>All sections, in their order.</summary>
    public static EngineSection[] Sections { get; } = Enum.GetValues<EngineSection>();

    /// <summary>Bytes that the engine has copied so far to preserve this snapshot.</summary>
    public long CopyOnWriteBytes => _pinnedTables.Sum(static table => table.CopiedBytes);

    /// <summary>Whether every node that may read the snapshot knows references to extents.</summary>
    public bool MayReferToExtents => _rules.SharesCheckpointFiles;

    /// <summary>The version to write into a section's header.</summary>
    public ushort GetSectionLabel(EngineSection section) => SectionVersions.GetLabel(section, _rules);

    public long GetSectionLength(EngineSection section) => GetSectionPieces(section).Length;

    /// <param name="section">The section to write.</param>
    /// <param name="output">Receives its bytes.</param>
    /// <param name="writeExtent">If given, receives the extents instead: see <see cref="ExtentOutput"/>.</param>
    public void WriteSection(
        EngineSection section, IBufferWriter<byte> output, Action<ReadOnlySpan<byte>>? writeExtent = null) =>
        GetSectionPieces(section).WriteTo(writeExtent is null ? output : new ExtentOutput(output, writeExtent));

    private SnapshotPieces GetSectionPieces(EngineSection section) =>
        _piecesBySection[Array.IndexOf(Sections, section)];
}
