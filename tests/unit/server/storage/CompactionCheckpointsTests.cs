using Sched.Server.Storage;
using Sched.Store;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>The checkpoints that free compacted data leave the Raft log long enough for a node that restarts.</summary>
public sealed class CompactionCheckpointsTests
{
    private readonly CompactionCheckpoints _checkpoints = new();

    [Theory]
    [InlineData(false, 255, 0, new int[0])]
    [InlineData(false, 256, 255, new[] { 120, 240 })]
    [InlineData(false, 256, 256, new[] { 10, 130 })]
    [InlineData(true, 1, 0, new[] { 10, 40 })]
    public void Two_checkpoints_keep_their_distance_unless_the_space_is_needed_soon(
        bool isDiskLow, long compactedMb, long copiedMb, int[] seconds) =>
        Assert.Equal(seconds, Run(new CompactedRange(compactedMb << 20, copiedMb << 20), isDiskLow, others: []));

    [Theory]
    [InlineData(false, new[] { 200, 320 })]
    [InlineData(true, new[] { 10, 40 })]
    public void Other_checkpoints_delay_them_unless_the_disk_is_low(bool isDiskLow, int[] seconds) =>
        Assert.Equal(seconds, Run(new CompactedRange(256L << 20, 0), isDiskLow, others: [20, 50, 80]));

    [Theory]
    [InlineData(0L, true)]
    [InlineData(null, false)]
    public void A_checkpoint_without_new_entries_is_repeated_at_once_and_a_failed_one_later(long? index, bool isDue)
    {
        _checkpoints.Request();

        _checkpoints.RecordAttempt(index, 0);

        Assert.Equal(isDue, _checkpoints.IsDue(0, isDiskLow: true, 1_000));
        Assert.True(_checkpoints.IsDue(0, isDiskLow: true, 30_000));
    }

    // The node has a checkpoint from second 0, and compacts in second 10. Returns the seconds of the due checkpoints.
    private List<int> Run(CompactedRange range, bool isDiskLow, int[] others)
    {
        var (seconds, latestIndex) = (new List<int>(), 1L);
        Assert.False(_checkpoints.IsDue(latestIndex, isDiskLow, 0));
        _checkpoints.RecordCompaction(range, isDiskLow);
        for (var second = 10; second < 600; second++)
        {
            latestIndex += others.Contains(second) ? 1 : 0;
            if (_checkpoints.IsDue(latestIndex, isDiskLow, second * 1_000))
            {
                _checkpoints.RecordAttempt(++latestIndex, second * 1_000);
                seconds.Add(second);
            }
        }

        Assert.False(_checkpoints.IsPending);
        return seconds;
    }
}
