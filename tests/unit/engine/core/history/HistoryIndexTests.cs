using FsCheck.Xunit;
using Sched.Engine;
using Xunit;

namespace Sched.Tests.Unit.Engine;

/// <summary>The layouts with which a search finds the finished jobs of a key or a parent.</summary>
public sealed class HistoryIndexTests
{
    [Theory]
    [InlineData(KeyTags.None, 0L)]
    [InlineData((1 << 22) - 1, (1L << 28) - 1)]
    [InlineData(0x2AAAAA, 5L)]
    public void A_key_tag_changes_no_other_field_of_an_outcome(int tag, long distance)
    {
        var plain = new OutcomeRef((1L << 48) - 1, RunState.Unknown, 0xFFFFFF, distance, isKeptLonger: true);

        var tagged = plain.WithKeyTag(tag);

        Assert.Equal((null, tag), (plain.KeyTag, tagged.KeyTag));
        Assert.Equal(
            (plain.RunSeq, RunState.Unknown, plain.QueueNumber, distance, true),
            (tagged.RunSeq, tagged.State, tagged.QueueNumber, tagged.PreviousOutcomeDistance,
                tagged.HasExtendedRetention));
    }

    [Fact]
    public void An_outcome_with_a_long_distance_gets_no_key_tag()
    {
        var plain = new OutcomeRef(1, RunState.Succeeded, 1, 1L << 28);

        Assert.Equal(plain, plain.WithKeyTag(7));
    }

    [Property]
    public bool A_key_has_a_tag_of_22_bits(int seed) =>
        KeyTags.FromHash(JobIds.ComputeKeyHash(default, (uint)seed, "acme"u8)) is > KeyTags.None and < 1 << 22;

    [Fact]
    public void A_summary_of_children_has_a_fixed_layout()
    {
        const string Hex = "01" + "02000000C3A4" + "0700000000000000" + "0900000000000000"
            + "010000000200000003000000040000000500000006000000";
        var group = new GroupSummary("ä", 7, 9, new ChildCounts(1, 2, 3, 4, 5, 6));

        var read = ChildrenSummary.FromBytes(Convert.FromHexString(Hex));

        Assert.Equal(Hex, Convert.ToHexString(new ChildrenSummary(true, [group]).ToBytes().Span));
        Assert.Equal((true, group), (read.HasStartedOver, Assert.Single(read.Groups)));
    }
}
