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
    internal static readonly SectionKind HostSection = new(0x1000, "host", 1);

    private readonly Action _release;
    private readonly byte[] _applied = new byte[HostSectionBytes];
    private readonly EngineSnapshot _engine;

    // The caller holds the engine's lock.
    internal HostSnapshot(Action release, JobEngine engine, long index, long term)
    {
        _release = release;
        BinaryPrimitives.WriteInt64LittleEndian(_applied, index);
        BinaryPrimitives.WriteInt64LittleEndian(_applied.AsSpan(8), term);
        _engine = engine.TakeSnapshot();
    }

    /// <summary>The approximate size in bytes.</summary>
    public long Length => EngineSnapshot.Sections.Sum(_engine.LengthOf);

    /// <summary>The bytes copied so far by copy-on-write for this snapshot.</summary>
    public long CopiedBytes => _engine.CopiedBytes;

    /// <summary>Writes the snapshot. May run on any thread.</summary>
    public void WriteTo(Stream output)
    {
        var writer = new SnapshotWriter(output);
        writer.Write(HostSection, content => content.Write(_applied));
        foreach (var section in EngineSnapshot.Sections)
        {
            writer.Write(KindOf(section), content => _engine.Write(section, content));
        }

        writer.Finish();
    }

    public void Dispose() => _release();

    internal static SectionKind KindOf(EngineSection section) => new((ushort)section, section.ToString(), 1);
}
