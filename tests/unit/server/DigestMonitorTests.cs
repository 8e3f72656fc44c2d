using Sched.Engine.Applier;
using Sched.Server.Monitors;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>Compares the nodes' states at the same log index. Only a majority can decide which node is wrong.</summary>
public sealed class DigestMonitorTests
{
    private const int Interval = DigestHistory.EntriesPerDigest;

    [Fact]
    public void A_mark_has_the_digest_after_the_last_entry_up_to_it()
    {
        var marks = new DigestHistory();
        marks.ResetAtIndex(0);
        marks.RecordUpToIndex(1, () => 10);
        marks.RecordUpToIndex(Interval, () => 11);
        marks.RecordUpToIndex(Interval + 1, () => 12);
        marks.RecordUpToIndex((3 * Interval) + 5, () => 13);

        var (first, digests) = marks.RetainedDigests;

        Assert.Equal(0, first);
        Assert.Equal([10, 12, 13, 13], digests);
    }

    [Fact]
    public void Marks_restart_with_a_new_state_and_old_ones_are_dropped()
    {
        var marks = new DigestHistory();
        marks.ResetAtIndex((5 * Interval) + 1);
        for (var i = 6; i < 40; i++)
        {
            marks.RecordUpToIndex((i * Interval) + 1, () => (ulong)i);
        }

        var (first, digests) = marks.RetainedDigests;

        Assert.Equal((24, 16), (first, digests.Length));
        Assert.Equal((24UL, 39UL), (digests[0], digests[^1]));
    }

    [Theory]
    [InlineData(7, 7, nameof(DigestComparison.Equal))]
    [InlineData(7, 8, nameof(DigestComparison.Equal))]
    [InlineData(8, 8, nameof(DigestComparison.DiffersFromMajority))]
    [InlineData(8, 9, nameof(DigestComparison.MismatchWithoutMajority))]
    public void Among_three_nodes_the_one_with_a_different_state_is_wrong(ulong second, ulong third, string expected)
    {
        var (mark, decision) =
            DigestMonitor.CompareLatestDigests((4, [1, 7]), [NewReport(5, second), NewReport(3, 0, 1, third)]);

        Assert.Equal((5, expected), (mark, decision.ToString()));
    }

    [Fact]
    public void Only_states_at_the_same_index_are_compared()
    {
        Assert.Equal(
            (0, DigestComparison.NoCommonDigest),
            DigestMonitor.CompareLatestDigests((4, [1, 7]), [NewReport(9, 3), NewReport(0)]));
        Assert.Equal(
            (4, DigestComparison.MismatchWithoutMajority),
            DigestMonitor.CompareLatestDigests((4, [1, 7]), [NewReport(4, 2)]));
    }

    private static NodeReport NewReport(long first, params ulong[] marks) =>
        new() { FirstMark = first, Marks = { marks } };
}
