using System.Buffers;
using System.Diagnostics;
using Sched.Engine;
using Sched.Tests.Fakes;
using Sched.Tests.Model;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>
/// Snapshots with invalid contents but correct checksums are rejected by checkpoint verification and at startup.
/// </summary>
public sealed class SnapshotCheckTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_list_with_an_impossible_length_is_rejected(bool verifyOnly)
    {
        Read(EngineSection.Settings, BitConverter.GetBytes(0), verifyOnly);
        foreach (var length in new[] { -1, 1, int.MaxValue })
        {
            Assert.Throws<UnreachableException>(
                () => Read(EngineSection.Settings, BitConverter.GetBytes(length), verifyOnly));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_section_with_bytes_left_or_missing_is_rejected(bool verifyOnly)
    {
        var group = WriteGroup();
        Read(EngineSection.Cluster, group, verifyOnly);
        Assert.Throws<UnreachableException>(() => Read(EngineSection.Cluster, [.. group, 0], verifyOnly));
        Assert.Throws<UnreachableException>(() => Read(EngineSection.Cluster, group[..^1], verifyOnly));
        Assert.Throws<UnreachableException>(() => Read(EngineSection.Cluster, [2, .. group[1..]], verifyOnly));
    }

    private static byte[] WriteGroup()
    {
        using var engine = new JobEngine(new InMemoryJobStore());
        var output = new ArrayBufferWriter<byte>();
        engine.TakeSnapshot().WriteSection(EngineSection.Cluster, output);
        engine.ReleaseSnapshot();
        return output.WrittenSpan.ToArray();
    }

    private static void Read(EngineSection section, byte[] content, bool verifyOnly)
    {
        using var engine = new JobEngine(new InMemoryJobStore());
        engine.ReadSnapshotSection(section, Blocks.Of(content), verifyOnly);
    }
}
