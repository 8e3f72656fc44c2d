using System.Buffers;
using Sched.Engine;
using Sched.Tests.Fakes;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>A snapshot of an engine, as bytes per section.</summary>
internal sealed class SnapshotBytes
{
    private readonly List<(EngineSection Section, byte[] Content)> _sections = [];

    public static SnapshotBytes Of(JobEngine engine)
    {
        var write = Begin(engine);
        var snapshot = write();
        engine.ReleaseSnapshot();
        return snapshot;
    }

    /// <summary>
    /// Takes a snapshot of the current state. The returned function can write it repeatedly until <c>EndCut</c>.
    /// </summary>
    public static Func<SnapshotBytes> Begin(JobEngine engine)
    {
        var cut = engine.TakeSnapshot();
        return () =>
        {
            var snapshot = new SnapshotBytes();
            foreach (var section in EngineSnapshot.Sections)
            {
                var output = new ArrayBufferWriter<byte>();
                cut.WriteSection(section, output);
                Assert.Equal(cut.GetSectionLength(section), output.WrittenCount);
                snapshot._sections.Add((section, output.WrittenSpan.ToArray()));
            }

            return snapshot;
        };
    }

    /// <summary>Verifies this snapshot as a checkpoint would, then restores a new engine from it.</summary>
    public JobEngine Restore(IJobStore store)
    {
        using (var check = new JobEngine(store))
        {
            foreach (var (section, content) in _sections)
            {
                check.ReadSnapshotSection(section, Blocks.Of(content), verifyOnly: true);
            }
        }

        var engine = new JobEngine(store);
        foreach (var (section, content) in _sections)
        {
            engine.ReadSnapshotSection(section, Blocks.Of(content));
        }

        return engine;
    }

    /// <summary>The first section with different bytes; null if all are equal.</summary>
    public EngineSection? FirstDifference(SnapshotBytes other)
    {
        foreach (var (mine, theirs) in _sections.Zip(other._sections))
        {
            if (!mine.Content.AsSpan().SequenceEqual(theirs.Content))
            {
                return mine.Section;
            }
        }

        return null;
    }
}
