using System.Buffers;
using System.Buffers.Binary;
using Sched.Wire.Format;

namespace Sched.Engine.Applier;

/// <summary>
/// A snapshot of the whole state as of one log entry, which can be written while later entries are applied. Dispose it
/// promptly, because until then the engine must copy each memory page before modifying it.
/// </summary>
public sealed class HostSnapshot : IDisposable
{
    private const int HostSectionBytes = 16;
    internal static readonly SectionKind HostSectionKind = new(0x1000, "host", 1);

    private readonly Action _releaseSnapshot;
    private readonly byte[] _indexAndTermBytes = new byte[HostSectionBytes];
    private readonly EngineSnapshot _engineSnapshot;

    // The caller holds the engine's lock.
    internal HostSnapshot(Action release, JobEngine engine, long index, long term)
    {
        _releaseSnapshot = release;
        BinaryPrimitives.WriteInt64LittleEndian(_indexAndTermBytes, index);
        BinaryPrimitives.WriteInt64LittleEndian(_indexAndTermBytes.AsSpan(8), term);
        _engineSnapshot = engine.TakeSnapshot();
    }

    /// <summary>The approximate size in bytes.</summary>
    public long SizeBytes => EngineSnapshot.Sections.Sum(_engineSnapshot.GetSectionLength);

    /// <summary>The bytes copied so far by copy-on-write for this snapshot.</summary>
    public long CopyOnWriteBytes => _engineSnapshot.CopyOnWriteBytes;

    /// <inheritdoc cref="EngineSnapshot.MayReferToExtents"/>
    public bool MayReferToExtents => _engineSnapshot.MayReferToExtents;

    /// <summary>Writes the snapshot. May run on any thread.</summary>
    /// <param name="output">Receives the snapshot.</param>
    /// <param name="storeExtent">If given, it stores tickets and rows elsewhere, and the output refers to them.</param>
    public void WriteTo(Stream output, Func<ReadOnlySpan<byte>, ExtentReference>? storeExtent = null)
    {
        var writer = new SnapshotWriter(output);
        writer.Write(HostSectionKind, content => content.Write(_indexAndTermBytes));
        foreach (var section in EngineSnapshot.Sections)
        {
            var kind = GetSectionKind(section) with { Version = _engineSnapshot.GetSectionLabel(section) };

            // An older build must be able to read the feature level, which is in the cluster's section.
            Action<ReadOnlySpan<byte>>? writeExtent = storeExtent is null || section == EngineSection.Cluster
                ? null
                : extent => writer.WriteReference(storeExtent(extent));
            writer.Write(
                kind, content => _engineSnapshot.WriteSection(section, content, writeExtent), writeExtent is not null);
        }

        writer.Finish();
    }

    public void Dispose() => _releaseSnapshot();

    internal static SectionKind GetSectionKind(EngineSection section) =>
        new((ushort)section, section.ToString(), SectionVersions.GetNewest(section));
}
